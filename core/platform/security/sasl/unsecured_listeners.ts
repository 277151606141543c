// Decides which listeners accept unsecured OAUTHBEARER tokens. Kafka accepts them by default.
// kq does only if a listener asks for them and nothing suggests that it should verify
// signatures, because set-ups for signed tokens often have a dummy unsecuredLogin option.

import type { BrokerConfig } from "../../config/broker/broker_config.ts";
import { kraftSettings } from "../../config/broker/kraft_settings.ts";
import {
  configOfListener,
  listenerPrefix,
} from "../../config/broker/listener_keys.ts";
import {
  type BrokerListener,
  brokerListeners,
} from "../../config/broker/listeners.ts";
import { UNSECURED_VALIDATOR } from "../../config/broker/missing_protection.ts";
import { jaasOptions, type JaasSections } from "./jaas_logins.ts";
import { LOGIN_PREFIX, VALIDATOR_PREFIX } from "./unsecured_jwt.ts";

/** A node's settings, and its JAAS file. */
export interface SaslSettings {
  readonly config: BrokerConfig;
  /** All keys as they were given. */
  readonly texts: ReadonlyMap<string, string>;
  readonly jaas: JaasSections;
}

const MECHANISM = "OAUTHBEARER";
const HANDLER = "sasl.server.callback.handler.class";

/** Any of these counts even if it is empty, which may be a variable that was not filled in. */
const SIGNED_TOKEN_KEYS = [
  "sasl.oauthbearer.jwks.endpoint.url",
  "sasl.oauthbearer.jwt.validator.class",
  "sasl.oauthbearer.expected.audience",
  "sasl.oauthbearer.expected.issuer",
];

/**
 * Whether OAUTHBEARER on this listener uses unsecured tokens.
 *
 * @throws {ConfigError} If its JAAS setting is malformed.
 */
export function usesUnsecuredTokens(
  settings: SaslSettings,
  listener: string,
): boolean {
  const { config, texts, jaas: sections } = settings;
  if (hasSignedTokenSetting(settings, listener)) return false;
  const handler = configOfListener(config, texts, listener, MECHANISM)[HANDLER];
  if (handler) return handler === UNSECURED_VALIDATOR;
  const options =
    jaasOptions({ listener, mechanism: MECHANISM, texts, sections }) ??
      new Map();
  // Any JAAS login module may have `debug`, which asks for neither kind of token.
  const names = [...options.keys()].filter((name) => name !== "debug");
  // Other options, such as Strimzi's oauth.jwks.endpoint.uri, belong to signed tokens.
  return names.length > 0 &&
    names.every((name) =>
      name.startsWith(LOGIN_PREFIX) || name.startsWith(VALIDATOR_PREFIX)
    );
}

/** A setting with a misspelled listener prefix counts for all listeners. */
export function hasSignedTokenSetting(
  { config, texts }: Omit<SaslSettings, "jaas">,
  listener: string,
): boolean {
  const others = listenersOf(config).filter(({ name }) => name !== listener)
    .map(({ name }) => listenerPrefix(name));
  return [...texts.keys()].some((key) =>
    SIGNED_TOKEN_KEYS.some((each) => key.endsWith(each)) &&
    !others.some((prefix) => key.startsWith(prefix))
  );
}

/** The listeners that enable OAUTHBEARER. */
export function bearerListeners(
  settings: Omit<SaslSettings, "jaas">,
): BrokerListener[] {
  return listenersWith(settings, MECHANISM);
}

/** The listeners that enable a SASL mechanism. */
export function listenersWith(
  { config, texts }: Omit<SaslSettings, "jaas">,
  mechanism: string,
): BrokerListener[] {
  return listenersOf(config).filter(({ name, securityProtocol }) =>
    securityProtocol.startsWith("SASL_") &&
    configOfListener(config, texts, name)["sasl.enabled.mechanisms"]
      .includes(mechanism)
  );
}

/** For the log and `kq doctor`: the problem, a semicolon, and the fix. */
export function unsecuredWarning(listener: string): string {
  return `listener ${listener} accepts unsecured OAUTHBEARER tokens: any ` +
    "client can claim any user name; outside tests, set " +
    "sasl.oauthbearer.jwks.endpoint.url";
}

/** The listeners of a node's broker and of its controller. */
export function listenersOf(config: BrokerConfig): BrokerListener[] {
  return [
    ...brokerListeners(config),
    ...kraftSettings(config)?.listeners ?? [],
  ];
}
