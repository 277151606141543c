// The TLS settings under ZooKeeper's server names, and those for a broker's connection
// to ZooKeeper.
//
// Source: ZooKeeper 3.8 documentation, "Encryption, Authentication, Authorization
// Options"; Kafka documentation, "ZooKeeper Authentication".

import type { BrokerConfig } from "../../config/broker/broker_config.ts";
import type { CoordinatorConfig } from "../../config/coordinator/coordinator_config.ts";
import { Secret } from "../../config/secret.ts";
import type { FileReader } from "./key_store.ts";
import type { SslConfig } from "./ssl_config.ts";

const VERSIONS = ["TLSv1.2", "TLSv1.3"];
const NOTHING_INLINE = {
  "ssl.key.password": null,
  "ssl.keystore.certificate.chain": null,
  "ssl.keystore.key": null,
  "ssl.truststore.certificates": null,
} as const;

/** The TLS settings for a broker's connections to its ensemble. */
export function brokerToEnsemble(config: BrokerConfig): SslConfig {
  return {
    ...NOTHING_INLINE,
    "ssl.cipher.suites": config["zookeeper.ssl.cipher.suites"],
    "ssl.enabled.protocols": config["zookeeper.ssl.enabled.protocols"] ??
      VERSIONS,
    "ssl.endpoint.identification.algorithm":
      config["zookeeper.ssl.endpoint.identification.algorithm"],
    "ssl.keystore.location": config["zookeeper.ssl.keystore.location"],
    "ssl.keystore.password": config["zookeeper.ssl.keystore.password"],
    "ssl.keystore.type": config["zookeeper.ssl.keystore.type"] ?? "JKS",
    "ssl.truststore.location": config["zookeeper.ssl.truststore.location"],
    "ssl.truststore.password": config["zookeeper.ssl.truststore.password"],
    "ssl.truststore.type": config["zookeeper.ssl.truststore.type"] ?? "JKS",
  };
}

/**
 * The TLS settings of an ensemble server, for clients or for other servers.
 *
 * @throws {HostError} If a password file cannot be read.
 */
export function ensembleSsl(
  config: CoordinatorConfig,
  prefix: "ssl" | "ssl.quorum",
  host: FileReader,
): SslConfig {
  const passwordOf = (password: Secret | null, path: string | null) => {
    if (!path) return password;
    const text = new TextDecoder().decode(host.readFile(path));
    return new Secret(text.replace(/\r?\n$/, ""));
  };
  const protocols = config[`${prefix}.enabledProtocols`] ??
    (config[`${prefix}.protocol`] === "TLSv1.3" ? ["TLSv1.3"] : VERSIONS);
  return {
    ...NOTHING_INLINE,
    "ssl.cipher.suites": config[`${prefix}.ciphersuites`],
    "ssl.enabled.protocols": protocols,
    "ssl.endpoint.identification.algorithm":
      config[`${prefix}.hostnameVerification`] ? "https" : "",
    "ssl.keystore.location": config[`${prefix}.keyStore.location`],
    "ssl.keystore.password": passwordOf(
      config[`${prefix}.keyStore.password`],
      config[`${prefix}.keyStore.passwordPath`],
    ),
    "ssl.keystore.type": config[`${prefix}.keyStore.type`] ?? "JKS",
    "ssl.truststore.location": config[`${prefix}.trustStore.location`],
    "ssl.truststore.password": passwordOf(
      config[`${prefix}.trustStore.password`],
      config[`${prefix}.trustStore.passwordPath`],
    ),
    "ssl.truststore.type": config[`${prefix}.trustStore.type`] ?? "JKS",
  };
}
