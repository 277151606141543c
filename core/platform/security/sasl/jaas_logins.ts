// A broker's JAAS config for one mechanism: its users, and the identity with which the
// broker itself authenticates to other brokers.
//
//   listener.name.NAME.MECHANISM.sasl.jaas.config     one line
//   section NAME.KafkaServer, or KafkaServer          of the file that Java is given
//
// Source: Kafka documentation, "Security: JAAS configuration for Kafka brokers".

import { ConfigError } from "../../config/config_error.ts";
import { listenerPrefix } from "../../config/broker/listener_prefix.ts";
import { Secret } from "../../config/secret.ts";
import { type JaasEntry, jaasLine, parseJaasLine } from "./jaas.ts";
import type { PlainUsers } from "./plain.ts";

/** Sections of a JAAS file by name. */
export type JaasSections = ReadonlyMap<string, readonly JaasEntry[]>;

export const KERBEROS_MODULE = "com.sun.security.auth.module.Krb5LoginModule";
const KAFKA = "org.apache.kafka.common.security";
const MODULES: { readonly [mechanism: string]: string } = {
  "PLAIN": `${KAFKA}.plain.PlainLoginModule`,
  "SCRAM-SHA-256": `${KAFKA}.scram.ScramLoginModule`,
  "SCRAM-SHA-512": `${KAFKA}.scram.ScramLoginModule`,
  "OAUTHBEARER": `${KAFKA}.oauthbearer.OAuthBearerLoginModule`,
  "GSSAPI": KERBEROS_MODULE,
};
const SECTION = "KafkaServer";
const USER_PREFIX = "user_";

/** A client's `sasl.jaas.config`. Unlike `sasl.password`, it keeps the spaces around a password. */
export function passwordJaasLine(
  mechanism: string,
  user: string,
  password: Secret,
): string {
  return jaasLine({
    module: MODULES[mechanism],
    options: new Map([["username", user], ["password", password.reveal()]]),
  });
}

/** The name of a listener's JAAS setting for a mechanism. */
export function jaasKey(listener: string, mechanism: string): string {
  return listenerPrefix(listener, mechanism) + "sasl.jaas.config";
}

/**
 * The JAAS options of a mechanism on a listener; `null` if there are none.
 *
 * @throws {ConfigError} If a line is malformed, or is for another mechanism.
 */
export function jaasOptions(
  { listener, mechanism, texts, sections }: {
    readonly listener: string;
    readonly mechanism: string;
    readonly texts: ReadonlyMap<string, string>;
    readonly sections: JaasSections;
  },
): JaasEntry["options"] | null {
  const key = jaasKey(listener, mechanism);
  const text = texts.get(key);
  if (text !== undefined) {
    const entry = parseJaasLine(text, key);
    requireModule(entry, mechanism, key);
    return entry.options;
  }
  const entries = sections.get(`${listener.toLowerCase()}.${SECTION}`) ??
    sections.get(SECTION) ?? [];
  const found = entries.find(({ module }) => module === MODULES[mechanism]);
  return found?.options ?? null;
}

/** @throws {ConfigError} If the entry's module does not belong to the mechanism. */
export function requireModule(
  { module }: JaasEntry,
  mechanism: string,
  key: string,
): void {
  const wanted = MODULES[mechanism];
  if (module === wanted) return;
  if (wanted === undefined) {
    throw new ConfigError(
      `${key}: the mechanism ${mechanism} is not supported. Use ${
        Object.keys(MODULES).join(", ")
      }`,
      { key },
    );
  }
  throw new ConfigError(
    `${key}: expected ${wanted}, as the mechanism is ${mechanism}, got ` +
      JSON.stringify(module),
    { key },
  );
}

/** The users of PLAIN: `user_NAME="password"` each. */
export function plainUsers(options: JaasEntry["options"]): PlainUsers {
  return new Map(
    [...options].filter(([key]) => key.startsWith(USER_PREFIX))
      .map(([key, text]) => [key.slice(USER_PREFIX.length), new Secret(text)]),
  );
}
