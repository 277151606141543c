// A broker's session on the ensemble that its configuration names.

import type { DigestLogin } from "../../platform/security/sasl/digest_md5.ts";
import { lastingZnodes } from "./lasting_znodes.ts";
import { connectZnodes } from "./networked_znodes.ts";
import { parseConnectString } from "./connect_string.ts";
import type { BrokerConfig } from "../../platform/config/broker/broker_config.ts";
import { ConfigError } from "../../platform/config/config_error.ts";
import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import type { ClientHost } from "../../platform/host/host.ts";
import { renewedTlsClient } from "../../platform/security/tls/client_tls.ts";
import { securedClientNet } from "../../platform/security/tls/secured_net.ts";
import { brokerToEnsemble } from "../../platform/security/tls/zookeeper_ssl.ts";
import type { ZooKeeperOptions } from "./zookeeper_client.ts";
import { openAcl, securedAcl } from "./znode_acl.ts";

/**
 * Opens a session that is replaced by a new one when it ends.
 *
 * @throws {EnsembleUnreachableError} If no server responds within
 *   `zookeeper.connection.timeout.ms`.
 * @throws {ZkError} AUTH_FAILED if the servers reject the credentials.
 * @throws {ConfigError} If `zookeeper.connect` is not a list of servers, or
 * `zookeeper.set.acl` requires ACLs that would name no identity.
 * @param login The broker's credentials for the coordinator; `null` for none.
 */
export function brokerZnodes(
  host: ClientHost,
  config: BrokerConfig,
  logger: (line: string) => void,
  login: DigestLogin | null = null,
): Promise<ZnodeClient> {
  const key = "zookeeper.set.acl";
  const hasCertificate = config["zookeeper.ssl.client.enable"] &&
    config["zookeeper.ssl.keystore.location"] !== null;
  if (config[key] && login === null && !hasCertificate) {
    throw new ConfigError(
      `${key}: expected credentials for the coordinator, to use in znode ` +
        "ACLs, got none: add a Client section to the file that " +
        "KAFKA_OPTS=-Djava.security.auth.login.config=FILE names, or set a " +
        "certificate (zookeeper.ssl.keystore.location)",
      { key },
    );
  }
  const options = brokerSessionOptions(host, config, login);
  const aclOf = config[key] ? securedAcl : openAcl;
  return lastingZnodes({
    clock: host.clock,
    open: () => connectZnodes({ ...options, aclOf, logger }),
    logger,
  });
}

/**
 * The servers, timeouts and TLS of a broker's session.
 *
 * @throws {ConfigError} If `zookeeper.connect` is no list of servers.
 */
export function brokerSessionOptions(
  host: ClientHost,
  config: BrokerConfig,
  login: DigestLogin | null,
): ZooKeeperOptions {
  const connect = parseConnectString(config["zookeeper.connect"] ?? "");
  const timeoutMs = config["zookeeper.session.timeout.ms"];
  const net = config["zookeeper.ssl.client.enable"]
    ? securedClientNet(host.net, () => tls.get())
    : host.net;
  const ssl = brokerToEnsemble(config);
  const tls = renewedTlsClient(() => ssl, host, "zookeeper.ssl");
  return {
    host: { ...host, net },
    connect,
    timeoutMs,
    connectTimeoutMs: config["zookeeper.connection.timeout.ms"] ?? timeoutMs,
    login,
    inFlightMax: config["zookeeper.max.in.flight.requests"],
  };
}
