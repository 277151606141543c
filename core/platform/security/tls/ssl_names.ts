// Reports key and certificate errors under the setting names that the user wrote:
// Kafka's, a broker's for its ensemble, or ZooKeeper's.

import { ConfigError } from "../../config/config_error.ts";

/** `ssl`: Kafka's own names. */
export type SslPrefix =
  | "ssl"
  | "zookeeper.ssl"
  | "ensemble ssl"
  | "ensemble ssl.quorum";

const ENSEMBLE_NAMES: Readonly<Record<string, string>> = {
  "enabled.protocols": "enabledProtocols",
  "cipher.suites": "ciphersuites",
  "key.password": "keyStore.password",
};

function nameOf(prefix: SslPrefix, name: string): string {
  const [where, family] = prefix.split(" ");
  if (family === undefined) {
    // A key and its store have one password there.
    return `${where}.${name.replace("key.password", "keystore.password")}`;
  }
  const own = ENSEMBLE_NAMES[name] ??
    name.replace("keystore", "keyStore").replace("truststore", "trustStore");
  return `${family}.${own}`;
}

/** Runs a function whose errors use Kafka's setting names, and translates the names. */
export async function withNamesOf<T>(
  prefix: SslPrefix,
  run: () => Promise<T>,
): Promise<T> {
  if (prefix === "ssl") return await run();
  try {
    return await run();
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const rename = (text: string) =>
      text.replace(
        /\bssl\.([a-z]+\.[a-z]+)/g,
        (_, name) => nameOf(prefix, name),
      );
    const key = error.key === null ? undefined : rename(error.key);
    throw new ConfigError(rename(error.reason), { key });
  }
}
