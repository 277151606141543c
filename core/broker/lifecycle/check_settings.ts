// The validation that a node's start and `kq doctor FILE` share. It builds the parts that
// the start builds, but opens no port, writes no file and needs no other node.

import type { BrokerConfig } from "../../platform/config/broker/broker_config.ts";
import { httpListeners } from "../../platform/config/broker/http_listeners.ts";
import {
  isSingleNode,
  kraftSettings,
} from "../../platform/config/broker/kraft_settings.ts";
import {
  type BrokerListener,
  brokerListeners,
  isDedicatedController,
} from "../../platform/config/broker/listeners.ts";
import { registryListeners } from "../../platform/config/broker/registry_listeners.ts";
import { restListeners } from "../../platform/config/broker/rest_listeners.ts";
import type { Host } from "../../platform/host/host.ts";
import { BrokerMetrics } from "../../platform/metrics/broker_metrics.ts";
import type { SaslSettings } from "../../platform/security/sasl/unsecured_listeners.ts";
import {
  controllerLogin,
  linkSecurity,
} from "../auth/inter_broker_security.ts";
import { ListenerTls } from "../auth/listener_tls.ts";
import { SaslListeners } from "../auth/sasl_listeners.ts";

/** The start logs the warnings when it builds the parts that it keeps. */
const logger = (): void => {};

/**
 * TLS keys are left to `tlsListeners`, because dynamic settings can replace them.
 *
 * @throws {ConfigError} If the node cannot start with these settings.
 */
export async function checkSettings(
  node: SaslSettings & { readonly host: Host },
): Promise<void> {
  const { host, config, texts, jaas } = node;
  const kraft = kraftSettings(config);
  const listeners = brokerListeners(config);
  httpListeners(config);
  await new SaslListeners({
    host,
    config: () => config,
    texts,
    jaas,
    listeners: [...listeners, ...kraft?.listeners ?? []],
    findAccount: () => Promise.resolve(null),
    findToken: () => Promise.resolve(null),
    metrics: new BrokerMetrics(),
    logger,
  }).checkKerberos();
  if (kraft !== null && !isSingleNode(config)) controllerLogin(node, kraft);
  if (isDedicatedController(config)) return;
  const tls = new ListenerTls({
    host,
    config: () => config,
    texts: () => texts,
    logger,
  });
  linkSecurity({ ...node, listeners, tls });
  registryListeners(config, logger);
  restListeners(config, logger);
  if (config["jmx.port"] !== null) {
    const { checkJmxSettings } = await import(
      "../../platform/monitor/jmx/jmx_server.ts"
    );
    checkJmxSettings(host, config);
  }
}

/** Every listener for which the start calls `ListenerTls.open`. */
export function tlsListeners(
  config: BrokerConfig,
): Pick<BrokerListener, "name" | "securityProtocol">[] {
  const isBroker = !isDedicatedController(config);
  const usesTls = {
    HTTP: httpListeners(config).some(({ kind }) => kind === "https"),
    REGISTRY: isBroker &&
      registryListeners(config, logger).some(({ kind }) => kind === "https"),
    REST: isBroker &&
      restListeners(config, logger).some(({ kind }) => kind === "https"),
    JMX: isBroker && config["jmx.ssl"],
  };
  return [
    ...brokerListeners(config),
    ...kraftSettings(config)?.listeners ?? [],
    ...Object.entries(usesTls).filter(([, isOn]) => isOn).map(([name]) => ({
      name,
      securityProtocol: "SASL_SSL" as const,
    })),
  ].filter(({ securityProtocol }) => securityProtocol.endsWith("SSL"));
}
