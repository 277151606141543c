// The Host and Origin checks of every HTTP port. A browser sends requests to any address
// on behalf of any page, 127.0.0.1 included, and a site that points its own DNS name at
// that address (DNS rebinding) can also read the response.
//
// Source: RFC 6454; W3C, "Fetch Metadata Request Headers".

import { addressBits, isLoopback } from "../base/ip_network.ts";

interface GuardedRequest {
  readonly method: string;
  readonly path: string;
  /** Looks up a header by its lower-case name. */
  header(name: string): string | null;
}

export interface Site {
  /** The host that the server listens on. */
  readonly host: string;
  /** Further names of the server. */
  readonly names: readonly string[];
  /** With TLS the browser checks the name against the certificate. */
  readonly usesTls: boolean;
}

/** Health probes reveal nothing, and orchestrators send them under any name. */
const PROBES = ["/livez", "/readyz", "/healthcheck"];
/** Names that cannot be registered in the public DNS, such as those of containers. */
const PRIVATE_NAME = /^[^.]+$|\.(local|internal|svc|localdomain)$/;

/** The host name in a Host header; `null` if it is malformed. */
function hostName(header: string): string | null {
  const parts = /^(?:\[([\da-f:.]+)\]|([\w.-]+))(?::\d+)?$/
    .exec(header.toLowerCase());
  return parts && (parts[1] ?? parts[2]);
}

/** Whether a Host header is an IP address, localhost or one of `names`. */
export function isOwnHost(
  header: string | null,
  names: readonly string[],
): boolean {
  // Browsers always send one.
  if (header === null) return true;
  const name = hostName(header);
  return name !== null &&
    (name === "localhost" || addressBits(name) !== null ||
      names.some((own) => own.toLowerCase() === name));
}

/** Why a request is rejected with status 403; `null` if it may be served. */
export function siteViolation(
  { method, path, header }: GuardedRequest,
  site: Site,
): string | null {
  if (PROBES.includes(path)) return null;
  const host = header("host");
  const origin = header("origin");
  const isLink = method === "GET" && header("sec-fetch-dest") === "document";
  if (
    (origin !== null && origin.replace(/^https?:\/\//, "") !== host) ||
    (header("sec-fetch-site")?.endsWith("-site") && !isLink)
  ) return "Cross-origin requests are not allowed.";
  if (site.usesTls || isOwnHost(host, [site.host, ...site.names])) return null;
  // A port on the network is scraped and called under service names that it cannot know.
  const isServiceName = path === "/metrics" ||
    PRIVATE_NAME.test(hostName(host!) ?? ".");
  return isServiceName && !isLoopback(site.host)
    ? null
    : "The Host header is not a name of this server. Use its IP address, or add the name to http.host.names (--host-name for commands).";
}
