// Finds rules that turn a realm's principals into the super users of `kq cluster init`.
// Those users are meant to have passwords, but ACLs do not distinguish mechanisms.

import { superUsersOf } from "../../config/broker/broker_checks.ts";
import type { BrokerConfig } from "../../config/broker/broker_config.ts";
import { configOfListener } from "../../config/broker/listener_keys.ts";
import { ConfigError } from "../../config/config_error.ts";
import { jaasOptions } from "../sasl/jaas_logins.ts";
import {
  listenersWith,
  type SaslSettings,
} from "../sasl/unsecured_listeners.ts";
import { RULES_KEY, shortNamer } from "./name_rules.ts";

/** The generated super users whose names a realm is likely to have too. */
const GENERATED_USERS = ["admin", "backup"];
const ANY_NAME = "anyname";

/** Those of the generated super users that this node has. */
export function generatedSuperUsers(config: BrokerConfig): string[] {
  const isGenerated = config["bootstrap.users.dir"] !== null;
  if (!isGenerated || config["authorizer.class.name"].trim() === "") return [];
  const superUsers = superUsersOf(config["super.users"]);
  return GENERATED_USERS.filter((user) => superUsers.has(`User:${user}`));
}

/** At most one line, for the start and `kq doctor`. */
export function kerberosWarnings(settings: SaslSettings): string[] {
  if (generatedSuperUsers(settings.config).length === 0) return [];
  try {
    return listenersWith(settings, "GSSAPI").flatMap(({ name }) =>
      warningOf(settings, name) ?? []
    ).slice(0, 1);
  } catch (error) {
    // The check of the listeners reports it.
    if (error instanceof ConfigError) return [];
    throw error;
  }
}

function warningOf(
  { config, texts, jaas }: SaslSettings,
  listener: string,
): string | null {
  const options = jaasOptions({
    listener,
    mechanism: "GSSAPI",
    texts,
    sections: jaas,
  });
  const realm = options?.get("principal")?.split("@")[1] ?? "REALM";
  const rules = configOfListener(config, texts, listener, "GSSAPI")[RULES_KEY]
    .map((text) => shortNamer([text]));
  // A rule that singles the principal out is deliberate.
  const isMappedByChance = (user: string, suffix: string): boolean => {
    const rule = rules.find((rule) => rule(user + suffix, realm) !== null);
    return [user, ANY_NAME].every((name) =>
      rule?.(name + suffix, realm) === name
    );
  };
  const principals = generatedSuperUsers(config).flatMap((user) => {
    const suffix = [`@${realm}`, `/HOST@${realm}`].find((suffix) =>
      isMappedByChance(user, suffix)
    );
    return suffix === undefined ? [] : user + suffix;
  });
  if (principals.length === 0) return null;
  const prefixed = [1, 2].map((count) =>
    `RULE:[${count}:krb-$1@$0](.*@${realm.replaceAll(".", "[.]")})s/@.*//`
  );
  return `listener ${listener} gives the Kerberos principal ${
    principals.join(" or ")
  } all permissions, because it maps to a super user ` +
    `from kq cluster init; to prefix Kerberos users with krb-, set ${RULES_KEY}=${prefixed}`;
}
