// TLS and SASL for connections to controllers, from the settings of the first controller
// listener. A node without the controller role has these settings but not the listener.
//
// Source: Kafka documentation, "Security: Listener Configuration".

import { saslLogin } from "../../client/sasl_authentication.ts";
import { configOfListener } from "../../platform/config/broker/listener_keys.ts";
import { ConfigError } from "../../platform/config/config_error.ts";
import type { LinkSecurity } from "../../platform/rpc/client.ts";
import type { ConnectionLogin } from "../../platform/rpc/connection_login.ts";
import { nodeLogin } from "../../platform/security/sasl/node_login.ts";
import { CLIENT_MECHANISMS } from "../../platform/security/sasl/own_login.ts";
import { renewedTlsClient } from "../../platform/security/tls/client_tls.ts";
import type { NodeContext } from "./node_context.ts";

/** @throws {ConfigError} If the protocol needs keys or credentials that are missing. */
export async function controllerSecurity(
  context: NodeContext,
): Promise<LinkSecurity> {
  const { host, config, texts, settings } = context;
  const { listenerName, securityProtocol } = settings;
  const login = securityProtocol.startsWith("SASL_") ? loginOf(context) : null;
  if (!securityProtocol.endsWith("SSL")) {
    return () => Promise.resolve({ login });
  }
  const listenerConfig = configOfListener(config, texts, listenerName);
  const tls = renewedTlsClient(() => listenerConfig, host);
  await tls.get();
  return async () => ({ login, tls: await tls.get() });
}

function loginOf(context: NodeContext): ConnectionLogin {
  const { host, config } = context;
  const listener = context.settings.listenerName;
  const key = "sasl.mechanism.controller.protocol";
  const mechanism = config[key];
  if (!CLIENT_MECHANISMS.includes(mechanism)) {
    throw new ConfigError(
      `${key}: expected one of ${CLIENT_MECHANISMS.join(", ")}, because the ` +
        `controller listener ${listener} uses SASL, got ${mechanism}`,
      { key },
    );
  }
  return saslLogin(host, nodeLogin(context, listener, mechanism));
}
