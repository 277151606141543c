// Finds listeners on which a name from a KDC, an identity provider or another CA becomes a super
// user of `kq cluster init`. ACLs do not distinguish mechanisms. In a configuration that an
// operator wrote, such super users are deliberate.

import { configOfListener } from "../../platform/config/broker/listener_keys.ts";
import { ConfigError } from "../../platform/config/config_error.ts";
import { certificatesIn } from "../../platform/host/tls/chain.ts";
import {
  generatedSuperUsers,
  kerberosWarnings,
} from "../../platform/security/kerberos/super_users.ts";
import {
  bearerListeners,
  listenersOf,
  type SaslSettings,
} from "../../platform/security/sasl/unsecured_listeners.ts";
import {
  authoritiesOf,
  type FileReader,
} from "../../platform/security/tls/key_store.ts";
import { passesAnyName } from "../../platform/security/tls/mapping_rules.ts";
import { subjectOf } from "../../platform/security/tls/subject.ts";

const CLAIM_KEY = "sasl.oauthbearer.sub.claim.name";
const RULES_KEY = "ssl.principal.mapping.rules";
/** These claims hold an address or a UUID, never a plain name. */
const QUALIFIED_CLAIMS = ["email", "upn", "oid"];
const OWN_AUTHORITY = /^CN=kq CA\b/;

/** Lines for the start and `kq doctor`, apart from those that `doubts` already has. */
export async function outsideNameWarnings(
  node: SaslSettings & { readonly doubts: readonly string[] },
  files: FileReader,
): Promise<string[]> {
  const users = generatedSuperUsers(node.config);
  if (users.length === 0) return [];
  try {
    return [
      ...kerberosWarnings(node).filter((line) => !node.doubts.includes(line)),
      ...tokenWarnings(node, users),
      ...await certificateWarnings(node, users, files),
    ];
  } catch (error) {
    // The check of the listeners reports it.
    if (error instanceof ConfigError) return [];
    throw error;
  }
}

function tokenWarnings(node: SaslSettings, users: readonly string[]): string[] {
  return bearerListeners(node).flatMap(({ name }) => {
    const claim =
      configOfListener(node.config, node.texts, name, "OAUTHBEARER")[CLAIM_KEY];
    return QUALIFIED_CLAIMS.includes(claim) ? [] : [
      `listener ${name} gives an OAuth token whose ${claim} claim is ${
        users.join(" or ")
      } all permissions, ` +
      "because that is a super user from kq cluster init; reserve the names in super.users at the identity provider, " +
      `or set ${CLAIM_KEY} to a claim that cannot have them, such as email or oid`,
    ];
  });
}

async function certificateWarnings(
  { config, texts }: SaslSettings,
  users: readonly string[],
  files: FileReader,
): Promise<string[]> {
  const lines: string[] = [];
  for (const { name, securityProtocol } of listenersOf(config)) {
    const own = configOfListener(config, texts, name);
    if (
      securityProtocol !== "SSL" ||
      own["ssl.client.auth"].toLowerCase() === "none" ||
      !passesAnyName(own[RULES_KEY], users[0])
    ) continue;
    const foreign = certificatesIn(await authoritiesOf(own, files) ?? "")
      .map(subjectOf).find((subject) => !OWN_AUTHORITY.test(subject));
    if (foreign === undefined) continue;
    lines.push(
      `listener ${name} gives a certificate for ${
        users.join(" or ")
      } from the CA ${JSON.stringify(foreign)} all permissions, ` +
        `because it maps to a super user from kq cluster init; add a prefix to the names in ${RULES_KEY}, as in RULE:^CN=([^,]+).*$/tls-$1/`,
    );
  }
  return lines;
}
