// The TLS settings that brokers and clients have in common.

import type { BrokerConfig } from "../../config/broker/broker_config.ts";
import { ConfigError } from "../../config/config_error.ts";
import { CIPHER_SUITES, type TlsVersion } from "../../host/tls/tls.ts";
import type { clientRowsPem } from "../../config/client/client_config_pem.ts";
import type { RowValues } from "../../config/table.ts";

export type SslConfig =
  & Pick<
    BrokerConfig,
    | "ssl.enabled.protocols"
    | "ssl.endpoint.identification.algorithm"
    | "ssl.key.password"
    | "ssl.keystore.certificate.chain"
    | "ssl.keystore.key"
    | "ssl.keystore.location"
    | "ssl.keystore.password"
    | "ssl.keystore.type"
    | "ssl.truststore.certificates"
    | "ssl.truststore.location"
    | "ssl.truststore.password"
    | "ssl.truststore.type"
  >
  & Partial<RowValues<typeof clientRowsPem>>
  & { readonly "ssl.cipher.suites": readonly string[] | null };

const VERSIONS: readonly TlsVersion[] = ["TLSv1.2", "TLSv1.3"];

/** The allowed cipher suites that the runtime has; `undefined` if all are allowed. */
export function cipherSuites(config: SslConfig): readonly string[] | undefined {
  const listed = config["ssl.cipher.suites"] ?? [];
  return listed.length === 0
    ? undefined
    : Object.keys(CIPHER_SUITES).filter((name) => listed.includes(name));
}

/**
 * The TLS versions to offer: those that are enabled and have an allowed cipher suite.
 *
 * @throws {ConfigError} If none is left.
 */
export function tlsVersions(config: SslConfig): readonly TlsVersion[] {
  const key = "ssl.enabled.protocols";
  const enabled = VERSIONS.filter((version) => config[key].includes(version));
  if (enabled.length === 0) {
    throw new ConfigError(
      `${key}: expected ${VERSIONS.join(" or ")}, got ${
        config[key].join() || "none"
      }`,
      { key },
    );
  }
  const suites = cipherSuites(config) ?? Object.keys(CIPHER_SUITES);
  const versions = enabled.filter((version) =>
    suites.some((name) => name.includes("_WITH_") === (version === "TLSv1.2"))
  );
  if (versions.length > 0) return versions;
  throw new ConfigError(
    `ssl.cipher.suites: expected at least one supported suite for ${
      enabled.join(" or ")
    }: ${Object.keys(CIPHER_SUITES).join(", ")}`,
    { key: "ssl.cipher.suites" },
  );
}
