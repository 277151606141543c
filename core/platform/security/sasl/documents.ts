// Loads documents that a setting names by URL: `file:` URLs are read locally, others
// are fetched over HTTP. URLs come only from a server's or client's own configuration
// file.

import { ConfigError } from "../../config/config_error.ts";
import { type ClientHost, type ClientNet, HostError } from "../../host/host.ts";
import { adminConfig } from "../../config/client/client_config.ts";
import { readConfig } from "../../config/table.ts";
import { tlsClientOf } from "../tls/client_tls.ts";
import { concatBytes, decodeUtf8 } from "../../base/bytes.ts";
import { MIB } from "../../base/units.ts";
import { httpClient } from "../../http/http_client.ts";
import type { AskHttp } from "../../host/http.ts";
import { proxyFor } from "../../http/proxy.ts";
import { fromUrlPath } from "../../host/paths.ts";

const DOCUMENT_MAX_BYTES = MIB;
const REASON_SHOWN_MAX = 300;
const TIMEOUT_MS = 10_000;

/** The server responded with a status other than 200. */
export class HttpStatusError extends HostError {
  constructor(readonly status: number, name: string, reason = "") {
    super("other", `${name} answered with status ${status}${reason}`);
  }
}

export interface DocumentRequest {
  /** Sent with POST; without a form the request is a GET. */
  readonly form?: URLSearchParams;
  readonly headers?: { readonly [name: string]: string };
  /**
   * Its `ssl.*` options set the trusted CAs and the client certificate; without any, the
   * well-known CAs are trusted.
   */
  readonly options: ReadonlyMap<string, string>;
}

/**
 * Returns a function that reloads the document on each call.
 *
 * @param key The setting that names it, for errors.
 * @throws {ConfigError} If the URL is invalid.
 */
export function documentAt(
  host: ClientHost,
  key: string,
  address: string,
  { options, ...request }: DocumentRequest,
): () => Promise<Uint8Array> {
  let url: URL;
  try {
    url = new URL(address);
  } catch {
    throw new ConfigError(`${key}: expected an address, got "${address}"`, {
      key,
    });
  }
  if (url.protocol === "file:") {
    const path = fromUrlPath(decodeURIComponent(url.pathname));
    // In a promise, so that a missing file is reported like any other failure.
    return () => Promise.resolve().then(() => host.readFile(path));
  }
  const ssl = readConfig(adminConfig, options);
  return async () => {
    const tls = await tlsClientOf(ssl, host);
    const fetchOver = (net: ClientNet): Promise<Uint8Array> =>
      download(host, httpClient(net, tls), url, request);
    try {
      const proxy = url.protocol === "https:" &&
        proxyFor(url, (name) => host.env?.(name));
      if (proxy) {
        return await fetchOver({
          connect: (address, options) =>
            host.net.connect(address, { ...options, proxy }),
        });
      }
    } catch (error) {
      if (!(error instanceof HostError) || error instanceof HttpStatusError) {
        throw error;
      }
      // The proxy may be set for an object store, and not reach an internal issuer.
      return await fetchOver(host.net).catch((direct) => {
        if (
          !(direct instanceof HostError) || direct instanceof HttpStatusError
        ) throw direct;
        throw new HostError(
          direct.kind,
          `${direct.message}; through HTTPS_PROXY: ${error.message}`,
        );
      });
    }
    return await fetchOver(host.net);
  };
}

/** @throws {HostError} Which names the URL without its query. */
async function download(
  { clock }: ClientHost,
  send: AskHttp,
  url: URL,
  { form, headers }: Omit<DocumentRequest, "options">,
): Promise<Uint8Array> {
  const name = `${url.origin}${url.pathname}`;
  if (!/^https?:$/.test(url.protocol)) {
    throw new HostError(
      "other",
      `${name}: only http, https and file are supported`,
    );
  }
  const abort = new AbortController();
  const cancel = clock.after(TIMEOUT_MS, () => abort.abort());
  try {
    const { status, body } = await send({
      method: form ? "POST" : "GET",
      url,
      headers: {
        accept: "application/json",
        ...form && { "content-type": "application/x-www-form-urlencoded" },
        ...headers,
      },
      body: form?.toString() ?? null,
      signal: abort.signal,
    });
    if (status === 200) return await readBody(body, name);
    const reason = await readBody(body, name).then(oauthReason).catch(() => "");
    throw new HttpStatusError(status, name, reason);
  } catch (error) {
    if (!abort.signal.aborted) throw error;
    throw new HostError("timedOut", `${name} timed out after ${TIMEOUT_MS} ms`);
  } finally {
    cancel();
    abort.abort();
  }
}

async function readBody(
  body: AsyncIterable<Uint8Array>,
  name: string,
): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  let sizeBytes = 0;
  for await (const part of body) {
    sizeBytes += part.length;
    if (sizeBytes > DOCUMENT_MAX_BYTES) {
      throw new HostError("other", `${name} sent more than 1 MB`);
    }
    parts.push(part);
  }
  return concatBytes(parts);
}

/** The provider's own explanation (RFC 6749, 5.2). @throws If the body is not JSON. */
function oauthReason(body: Uint8Array): string {
  const { error, error_description: description } = JSON.parse(
    decodeUtf8(body),
  );
  const text = [error, description].filter((part) => typeof part === "string")
    .join(": ");
  return text && ` (${JSON.stringify(text.slice(0, REASON_SHOWN_MAX))})`;
}
