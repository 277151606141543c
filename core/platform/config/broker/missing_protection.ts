// Settings that request a protection that kq does not provide yet. An operator who sets
// one expects to be protected, so startup fails with the setting's name, the actual
// behavior, and what to do. Each setting has a value that requests nothing.
//
// Settings that only tune such a protection (a cipher, a credential refresh) are not
// listed here. They are accepted without effect, since the settings that enable the
// protection already stop the start.

import { ConfigError, type ConfigPosition } from "../config_error.ts";

/** One setting, or with a trailing dot all settings with that prefix. */
interface MissingProtection {
  /** The actual behavior, and what to do about it. */
  readonly instead: string;
  /** The values that request nothing, the recommended one first; `""` is always one. */
  readonly harmless?: readonly string[];
  /** A value whose protection another setting provides, if that setting is `true`. */
  readonly provided?: { readonly value: string; readonly by: string };
}

export type MissingProtections = { readonly [key: string]: MissingProtection };

const NO_REVOCATION =
  "kq does not check certificate revocation: issue short-lived certificates, " +
  "or replace the trust store";
const NO_PLUGIN = "kq runs no Java classes";
const NO_POLICY =
  "kq runs no Java classes, so no policy would check topic creation or changes";

/** Apache Kafka's classes whose work kq does itself, in both of their packages. */
function bearerClasses(name: string): string[] {
  const place = "org.apache.kafka.common.security.oauthbearer";
  return [`${place}.${name}`, `${place}.secured.${name}`];
}

const UNSECURED_CLASSES =
  "org.apache.kafka.common.security.oauthbearer.internals.unsecured";

/** Kafka's callback handler that accepts unsecured OAUTHBEARER tokens. */
export const UNSECURED_VALIDATOR =
  `${UNSECURED_CLASSES}.OAuthBearerUnsecuredValidatorCallbackHandler`;

/** Broker settings. */
export const brokerProtections: MissingProtections = {
  "alter.config.policy.class.name": { instead: NO_POLICY },
  "client.quota.callback.class": {
    instead: `${NO_PLUGIN}: "kq quota set" limits clients`,
  },
  "create.topic.policy.class.name": { instead: NO_POLICY },
  "principal.builder.class": {
    instead: `${NO_PLUGIN}: ssl.principal.mapping.rules maps certificates to ` +
      "principals",
    harmless: [
      "",
      "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder",
      "org.apache.kafka.common.security.auth.DefaultPrincipalBuilder",
    ],
  },
  "remote.log.storage.system.enable": {
    instead:
      "kq cannot read the tiered storage of a Kafka plug-in (its own is " +
      "turned on by remote.log.storage.url): bring those records back before kq takes over",
    harmless: ["false"],
  },
  "sasl.oauthbearer.jwt.validator.class": {
    instead: `${NO_PLUGIN}: it verifies tokens with the keys at ` +
      "sasl.oauthbearer.jwks.endpoint.url",
    harmless: [
      "",
      ...bearerClasses("DefaultJwtValidator"),
      ...bearerClasses("BrokerJwtValidator"),
    ],
  },
  "sasl.server.callback.handler.class": {
    instead:
      `${NO_PLUGIN}: it supports SCRAM users, PLAIN users from user_NAME=PASSWORD ` +
      "in the JAAS setting, and OAuth tokens",
    harmless: [
      "",
      "org.apache.kafka.common.security.plain.internals.PlainServerCallbackHandler",
      ...bearerClasses("OAuthBearerValidatorCallbackHandler"),
      UNSECURED_VALIDATOR,
    ],
  },
  "zookeeper.ssl.crl.enable": { instead: NO_REVOCATION, harmless: ["false"] },
  "zookeeper.ssl.ocsp.enable": { instead: NO_REVOCATION, harmless: ["false"] },
};

/** Settings of a coordinator ensemble server. */
export const coordinatorProtections: MissingProtections = {
  "DigestAuthenticationProvider.digestAlg": {
    instead: "kq supports only SHA1 digests",
    harmless: ["SHA1"],
  },
  "audit.enable": { instead: "kq keeps no audit log", harmless: ["false"] },
  "authProvider.": {
    instead: "kq runs no Java classes; its clients authenticate by digest, " +
      "certificate or IP address",
    harmless: [
      "",
      "org.apache.zookeeper.server.auth.DigestAuthenticationProvider",
      "org.apache.zookeeper.server.auth.IPAuthenticationProvider",
      "org.apache.zookeeper.server.auth.X509AuthenticationProvider",
      "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
    ],
  },
  "requireClientAuthScheme": {
    instead: "this setting requires authentication in neither ZooKeeper nor " +
      "kq: set sessionRequireClientSASLAuth=true",
    provided: { value: "sasl", by: "sessionRequireClientSASLAuth" },
  },
  "ssl.authProvider": { instead: NO_PLUGIN, harmless: ["x509"] },
  "ssl.context.supplier.class": { instead: NO_PLUGIN },
  "ssl.crl": { instead: NO_REVOCATION, harmless: ["false"] },
  "ssl.ocsp": { instead: NO_REVOCATION, harmless: ["false"] },
  "ssl.quorum.context.supplier.class": { instead: NO_PLUGIN },
  "ssl.quorum.crl": { instead: NO_REVOCATION, harmless: ["false"] },
  "ssl.quorum.ocsp": { instead: NO_REVOCATION, harmless: ["false"] },
};

interface ProtectionsAsked {
  readonly protections: MissingProtections;
  readonly texts: ReadonlyMap<string, string>;
  readonly positions: ReadonlyMap<string, ConfigPosition>;
  /** The command-line option that precedes KEY=VALUE, and wins over the file. */
  readonly option: string;
}

/**
 * Rejects a configuration that requests a missing protection.
 *
 * @throws {ConfigError} For the first such setting, with the names of all others.
 */
export function rejectMissingProtection(
  { protections, texts, positions, option }: ProtectionsAsked,
): void {
  const asking = [...texts].flatMap(([key, text]) => {
    const protection = protectionOf(protections, key);
    return protection === undefined || isHarmless(protection, text, texts)
      ? []
      : [{ key, ...protection }];
  });
  if (asking.length === 0) return;
  const [{ key, instead, harmless: [off] = [""] }, ...others] = asking;
  const rest = others.length === 0
    ? ""
    : `; also unsupported: ${others.map((other) => other.key).join()}`;
  throw new ConfigError(
    `${key}: ${instead}. Then remove the setting, or pass ` +
      `${option}${key}=${off}${rest}`,
    { key, position: positions.get(key) },
  );
}

/** `listener.name.internal.ssl.client.auth` requests for one listener what its suffix requests for all. */
function protectionOf(
  protections: MissingProtections,
  key: string,
): MissingProtection | undefined {
  const found = Object.keys(protections).find((name) =>
    name.endsWith(".") ? key.startsWith(name) : key === name ||
      (key.startsWith("listener.name.") && key.endsWith(`.${name}`))
  );
  return found === undefined ? undefined : protections[found];
}

function isHarmless(
  { harmless = [], provided }: MissingProtection,
  text: string,
  texts: ReadonlyMap<string, string>,
): boolean {
  const asked = text.trim().toLowerCase();
  if (asked === provided?.value) {
    return texts.get(provided.by)?.trim().toLowerCase() === "true";
  }
  return asked === "" ||
    harmless.some((value) => value.toLowerCase() === asked);
}
