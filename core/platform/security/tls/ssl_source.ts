// Detects whether a configuration's key material has changed without opening it, since
// opening some stores takes a tenth of a second.

import { concatBytes, encodeHex, encodeUtf8 } from "../../base/bytes.ts";
import { hash } from "../../base/hash.ts";
import { Secret } from "../../config/secret.ts";
import { HostError } from "../../host/host.ts";
import type { FileReader } from "./key_store.ts";
import type { SslConfig } from "./ssl_config.ts";

/** A fingerprint of the TLS settings and the content of their files. */
export function sourceOf(config: SslConfig, host: FileReader): string {
  const settings = Object.entries(config)
    .filter(([key]) => key.startsWith("ssl."))
    .map(([key, value]) => [
      key,
      value instanceof Secret ? value.reveal() : value,
    ]);
  const files = [
    config["ssl.keystore.location"],
    config["ssl.truststore.location"],
    config["ssl.ca.location"],
    config["ssl.certificate.location"],
    config["ssl.key.location"],
  ].map((path) => contentOf(path, host));
  const parts = [encodeUtf8(JSON.stringify(settings)), ...files];
  return encodeHex(hash("SHA-256", concatBytes(parts)));
}

function contentOf(
  path: string | null | undefined,
  host: FileReader,
): Uint8Array {
  if (!path) return new Uint8Array(0);
  try {
    return hash("SHA-256", host.readFile(path));
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    return encodeUtf8(error.message); // The code that opens the file reports the error.
  }
}
