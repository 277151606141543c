// Chooses a proxy by the variables `https_proxy`, `http_proxy` and `no_proxy`.

import { encodeBase64, encodeUtf8 } from "../base/bytes.ts";
import { HostError, type HttpProxy } from "../host/host.ts";

/**
 * `null` for a direct connection, which loopback addresses always get.
 *
 * @throws {HostError} `untrusted` if the variable is not an HTTP URL.
 */
export function proxyFor(
  { protocol, hostname, port }: URL,
  env: (name: string) => string | undefined,
): HttpProxy | null {
  const variable = (name: string) => env(name) || env(name.toUpperCase());
  const name = protocol === "https:" ? "https_proxy" : "http_proxy",
    text = variable(name);
  if (!text || /^(127\.[\d.]+|localhost|\[::1\])$/.test(hostname)) return null;
  const targets = [
    hostname,
    `${hostname}:${port || (protocol === "https:" ? 443 : 80)}`,
  ];
  const isExempt = (variable("no_proxy") ?? "").toLowerCase().split(/[\s,]+/)
    .some((entry) =>
      entry === "*" ||
      entry !== "" && targets.some((target) =>
          `.${target}`.endsWith(`.${entry.replace(/^\*?\./, "")}`)
        )
    );
  if (isExempt) return null;
  const url = URL.parse(text.includes("://") ? text : `http://${text}`);
  if (url?.protocol !== "http:") {
    throw new HostError(
      "untrusted",
      `${name} must be http://[USER:PASSWORD@]HOST[:PORT]`,
    );
  }
  const user = [url.username, url.password].map(percentDecoded).join(":");
  return {
    host: url.hostname.replace(/^\[(.*)\]$/, "$1"),
    port: Number(url.port) || 80,
    authorization: user === ":"
      ? null
      : `Basic ${encodeBase64(encodeUtf8(user))}`,
  };
}

/** A password may have a `%` that starts no escape. */
function percentDecoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
