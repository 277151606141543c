// Security for connections to other brokers: TLS with the settings of this broker's
// inter-broker listener, and the identity from that listener's JAAS config.
//
// Source: Kafka documentation, "Security: Configuring Kafka Brokers" (SASL).

import { saslLogin } from "../../client/sasl_authentication.ts";
import type { BrokerConfig } from "../../platform/config/broker/broker_config.ts";
import { ConfigError } from "../../platform/config/config_error.ts";
import {
  isSingleNode,
  type KraftSettings,
} from "../../platform/config/broker/kraft_settings.ts";
import { configOfListener } from "../../platform/config/broker/listener_keys.ts";
import type { BrokerListener } from "../../platform/config/broker/listeners.ts";
import type { Host } from "../../platform/host/host.ts";
import { type LinkSecurity, UNSECURED } from "../../platform/rpc/client.ts";
import type { ConnectionLogin } from "../../platform/rpc/connection_login.ts";
import {
  jaasKey,
  jaasOptions,
  type JaasSections,
} from "../../platform/security/sasl/jaas_logins.ts";
import { nodeLogin } from "../../platform/security/sasl/node_login.ts";
import { CLIENT_MECHANISMS } from "../../platform/security/sasl/own_login.ts";
import { checksHosts } from "../../platform/security/tls/client_tls.ts";
import type { TlsServer } from "../../platform/host/tls/tls.ts";

interface LinkSecurityOptions {
  readonly host: Host;
  readonly config: BrokerConfig;
  /** All settings as they were given. */
  readonly texts: ReadonlyMap<string, string>;
  readonly listeners: readonly BrokerListener[];
  readonly jaas: JaasSections;
  readonly tls: { keysOf(listener: string): TlsServer };
}

/**
 * The security setup for connections to other brokers.
 *
 * @throws {ConfigError} If the settings require authentication but give no credentials.
 */
export function linkSecurity(options: LinkSecurityOptions): LinkSecurity {
  const { config, texts, tls } = options;
  const between = listenerBetweenBrokers(config, options.listeners);
  if (between === undefined) return UNSECURED;
  const { name, securityProtocol } = between;
  const login = securityProtocol.startsWith("SASL_")
    ? loginAtOthers(options, name)
    : null;
  if (!securityProtocol.endsWith("SSL")) {
    return () => Promise.resolve({ login });
  }
  const checksHost = checksHosts(configOfListener(config, texts, name));
  return () =>
    Promise.resolve({ login, tls: { ...tls.keysOf(name), checksHost } });
}

function loginAtOthers(
  options: LinkSecurityOptions,
  listener: string,
): ConnectionLogin | null {
  const { host, config, texts } = options;
  const key = "sasl.mechanism.inter.broker.protocol";
  // A standalone broker has no other broker to authenticate to.
  if (isSingleNode(config) && !texts.has(key)) return null;
  const mechanism = configOfListener(config, texts, listener)[key];
  checkMechanism(
    options,
    { key, listener, mechanism },
    `as brokers reach each other over ${listener}`,
  );
  return saslLogin(host, nodeLogin(options, listener, mechanism));
}

/**
 * How a node authenticates to its controllers; `null` without SASL.
 *
 * @throws {ConfigError} If the settings give no credentials.
 */
export function controllerLogin(
  node: Omit<LinkSecurityOptions, "listeners" | "tls">,
  { listenerName, securityProtocol }: KraftSettings,
): ConnectionLogin | null {
  if (!securityProtocol.startsWith("SASL_")) return null;
  const key = "sasl.mechanism.controller.protocol";
  const mechanism = node.config[key];
  checkMechanism(
    node,
    { key, listener: listenerName, mechanism },
    `because the controller listener ${listenerName} uses SASL`,
  );
  return saslLogin(node.host, nodeLogin(node, listenerName, mechanism));
}

/** GSSAPI is the default, so without its JAAS config the likely mistake is that `key` is not set. */
function checkMechanism(
  { texts, jaas: sections }: Pick<LinkSecurityOptions, "texts" | "jaas">,
  { key, listener, mechanism }: Record<
    "key" | "listener" | "mechanism",
    string
  >,
  reason: string,
): void {
  const lacksJaas = mechanism === "GSSAPI" &&
    jaasOptions({ listener, mechanism, texts, sections }) === null;
  if (CLIENT_MECHANISMS.includes(mechanism) && !lacksJaas) return;
  const others = CLIENT_MECHANISMS.filter((each) => each !== mechanism);
  throw new ConfigError(
    `${key}: expected one of ${
      others.join(", ")
    }, ${reason}, got ${mechanism}` +
      (lacksJaas ? `, which needs ${jaasKey(listener, mechanism)}` : ""),
    { key },
  );
}

/** The inter-broker listener. */
export function listenerBetweenBrokers(
  config: BrokerConfig,
  listeners: readonly BrokerListener[],
): BrokerListener | undefined {
  const name = config["inter.broker.listener.name"]?.toUpperCase();
  const protocol = config["security.inter.broker.protocol"];
  return listeners.find((each) =>
    name === undefined ? each.securityProtocol === protocol : each.name === name
  );
}
