// Decides about an environment variable that names no broker setting. Kafka ignores all of
// them, and many published set-ups have some. kq ignores one too, unless it asks for
// protection that the node would then lack.

import { ConfigError } from "../config_error.ts";
import type { Setting } from "../coordinator/coordinator_config_load.ts";
import { type BrokerConfig, brokerConfig } from "./broker_config.ts";
import { nearMiss } from "../did_you_mean.ts";
import { kraftSettings } from "./kraft_settings.ts";
import { configOfListener } from "./listener_keys.ts";
import { brokerListeners } from "./listeners.ts";

type Protection = "tls" | "clientCertificates" | "sasl" | "authorizer";

const words = (pattern: string) => new RegExp(`(^|[._])(${pattern})([._]|$)`);

const TLS = words("ssl|tls|certificates?|keystore|truststore");
const CLIENT_CERTIFICATES = words("mtls|mutual|client[._]auth\\w*");
const SASL = words("sasl|jaas");
const CREDENTIALS = words(
  "auth|authenticat\\w+|users?|username|passwords?|credentials",
);
const AUTHORIZER = words("acls?|authoriz\\w+");
const SECURITY = words("security|auth\\w*|zookeeper\\.protocol");
/** Settings that protect something although their names have none of the words above. */
const OTHER_PROTECTION = words("policy|principal|reauth");
/** With these words, `false` may ask for protection. */
const NEGATED = /allow|anonymous|disable|insecure|skip/;
const OFF = /^(false|no|none|off|0|(([\w-]+:)?plaintext\s*,?\s*)*)$/i;

/** Another listener, server or product would be protected, so the node's listeners prove nothing. */
const OF_OTHERS = /^(listener\.name|zookeeper|confluent|ldap)\./;
/** Confluent's own reporters and licensing, which protect nothing on the broker. */
const OF_REPORTERS =
  /^confluent\.(metrics|telemetry|license|support|balancer)\./;

interface IgnoredVariable {
  /** The warning; `null` if the key needs none of its own. */
  readonly remark: string | null;
  /** Whether a file with this key would be rejected. */
  readonly isMisspelled: boolean;
}

/**
 * @param texts All settings as they were given.
 * @throws {ConfigError} If the variable asks for protection that the node lacks.
 */
export function ignoreVariable(
  { key, text, source }: Setting,
  config: BrokerConfig,
  texts: ReadonlyMap<string, string>,
): IgnoredVariable {
  const meant = nearMiss(key, brokerConfig.keys);
  const isMisspelled = meant !== null;
  const hint = isMisspelled ? `; did you mean ${variableOf(meant)}?` : "";
  const remark =
    `${source}: ignored, because ${key} is not a broker setting${hint}`;
  if (!isAboutSecurity(key, text, meant)) {
    return { remark: isMisspelled ? remark : null, isMisspelled };
  }
  const isHarmless = text === "" ||
    (OFF.test(text.trim()) && !NEGATED.test(key)) ||
    (isMisspelled
      // Without its mechanisms a SASL listener admits no client.
      ? texts.has(meant) || meant === "sasl.enabled.mechanisms" &&
          isProvided(key, text, config, texts)
      : isProvided(key, text, config, texts));
  if (isHarmless) return { remark, isMisspelled };
  throw new ConfigError(
    `is a security variable, but ${key} is not a broker setting, so it would have no effect. ` +
      (isMisspelled
        ? `Write ${variableOf(meant)}`
        : "Use the variable of Kafka's own setting, such as KAFKA_SSL_KEYSTORE_LOCATION " +
          "(write an underscore in a listener name as __)") +
      ", or unset it",
    { key, position: { source } },
  );
}

function isAboutSecurity(
  key: string,
  text: string,
  meant: string | null,
): boolean {
  if (OF_REPORTERS.test(key)) return false;
  const patterns = [
    TLS,
    CLIENT_CERTIFICATES,
    SASL,
    CREDENTIALS,
    AUTHORIZER,
    SECURITY,
  ];
  if (meant === null) return patterns.some((each) => each.test(key));
  return /SSL|SASL/i.test(text) ||
    [...patterns, OTHER_PROTECTION].some((each) =>
      each.test(key) || each.test(meant)
    );
}

/** Whether Kafka's own settings give the node every protection that a variable names. */
function isProvided(
  key: string,
  text: string,
  config: BrokerConfig,
  texts: ReadonlyMap<string, string>,
): boolean {
  const [, only, own = key] =
    /^listener\.name\.([^.]+)\.(security\.protocol)$/.exec(key) ?? [];
  if (OF_OTHERS.test(own)) return false;
  const all = brokerListeners(config).length > 0
    ? brokerListeners(config)
    : kraftSettings(config)?.listeners ?? [];
  const listeners = all.filter(({ name }) =>
    only === undefined || name.toLowerCase() === only
  );
  const secure = listeners.filter((each) =>
    each.securityProtocol.endsWith("SSL")
  );
  const provided: Record<Protection, boolean> = {
    tls: secure.length > 0,
    clientCertificates: secure.length > 0 &&
      secure.every(({ name }) =>
        configOfListener(config, texts, name)["ssl.client.auth"]
          .toLowerCase() === "required"
      ),
    sasl: listeners.some((each) => each.securityProtocol.startsWith("SASL")),
    authorizer: Boolean(config["authorizer.class.name"]),
  };
  const requested = requestedProtections(own, text);
  return requested.length > 0 && requested.every((each) => provided[each]);
}

function requestedProtections(key: string, text: string): Protection[] {
  const protocol = /^(SASL_)?(SSL|PLAINTEXT)$/i.test(text)
    ? text.toLowerCase()
    : "";
  const requested: Record<Protection, boolean> = {
    tls: TLS.test(key) || TLS.test(protocol),
    clientCertificates: CLIENT_CERTIFICATES.test(key) && !SASL.test(key),
    // Next to a word of TLS, a password is that of a key store.
    sasl: SASL.test(key) || SASL.test(protocol) ||
      CREDENTIALS.test(key) && !TLS.test(key),
    authorizer: AUTHORIZER.test(key),
  };
  return (Object.keys(requested) as Protection[]).filter((each) =>
    requested[each]
  );
}

function variableOf(key: string): string {
  return `KAFKA_${key.toUpperCase().replaceAll(".", "_")}`;
}
