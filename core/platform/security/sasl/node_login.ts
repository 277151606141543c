// The credentials with which a broker or controller authenticates to another node.

import { configOfListener } from "../../config/broker/listener_keys.ts";
import {
  jaasCredentials,
  kerberosLogin,
  serviceNameOf,
} from "../kerberos/login.ts";
import { jaasKey, jaasOptions } from "./jaas_logins.ts";
import { type OwnLogin, ownLogin, unsecuredLogin } from "./own_login.ts";
import {
  type SaslSettings,
  usesUnsecuredTokens,
} from "./unsecured_listeners.ts";

/** @throws {ConfigError} If the listener's JAAS config gives no credentials. */
export function nodeLogin(
  settings: SaslSettings,
  listener: string,
  mechanism: string,
): OwnLogin {
  const { config, texts, jaas: sections } = settings;
  const key = jaasKey(listener, mechanism);
  const options = jaasOptions({ listener, mechanism, texts, sections }) ??
    new Map();
  const own = configOfListener(config, texts, listener, mechanism);
  if (mechanism === "GSSAPI") {
    return kerberosLogin(
      jaasCredentials(options, key),
      serviceNameOf(own, options),
    );
  }
  const address = own["sasl.oauthbearer.token.endpoint.url"];
  const isUnsecured = mechanism === "OAUTHBEARER" && address === null &&
    usesUnsecuredTokens(settings, listener);
  return isUnsecured
    ? unsecuredLogin(options, key)
    : ownLogin(mechanism, options, key, address);
}
