import { deepEqual, equal, match } from "node:assert/strict";
import { brokerConfig } from "../../config/broker/broker_config.ts";
import { readConfig } from "../../config/table.ts";
import { KERBEROS_MODULE } from "../sasl/jaas_logins.ts";
import { RULES_KEY, shortNamer } from "./name_rules.ts";
import { kerberosWarnings } from "./super_users.ts";

function warningsWith(
  key = RULES_KEY,
  text: string | null = "DEFAULT",
): string[] {
  const texts = new Map(Object.entries({
    "listeners": "SASL_SSL://kq1:9092",
    "security.inter.broker.protocol": "SASL_SSL",
    "sasl.enabled.mechanisms": "SCRAM-SHA-512,GSSAPI",
    "listener.name.sasl_ssl.gssapi.sasl.jaas.config":
      `${KERBEROS_MODULE} required principal="kafka/kq1@EXAMPLE.COM";`,
    "authorizer.class.name":
      "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "bootstrap.users.dir": "/etc/kq",
    "super.users": "User:admin;User:backup;User:alice",
  }));
  if (text === null) texts.delete(key);
  else texts.set(key, text);
  return kerberosWarnings({
    config: readConfig(brokerConfig, texts),
    texts,
    jaas: new Map(),
  });
}

Deno.test("a rule that maps any name to a generated super user gets a warning, whose remedy works", () => {
  const [warning] = warningsWith();
  match(warning, /principal admin@EXAMPLE.COM or backup@EXAMPLE.COM all/);
  const rules = warning.split(`${RULES_KEY}=`)[1];
  deepEqual(warningsWith(RULES_KEY, rules), []);
  equal(shortNamer(rules.split(","))("admin/a@EXAMPLE.COM", null), "krb-admin");
  match(warningsWith(RULES_KEY, "RULE:[1:krb-$1],DEFAULT")[0], /admin\/HOST@/);
  match(
    warningsWith(RULES_KEY, "RULE:[1:$1@$0](.*@EXAMPLE.COM)s/@.*//")[0],
    /admin@/,
  );
});

Deno.test("deliberate Kerberos super users get no warning", () => {
  for (
    const [key, text] of [
      ["bootstrap.users.dir", null],
      ["authorizer.class.name", null],
      ["sasl.enabled.mechanisms", "SCRAM-SHA-512"],
      ["super.users", "User:alice"],
      [RULES_KEY, "RULE:[1:$1@$0](admin@EXAMPLE.COM)s/@.*//,RULE:[1:krb-$1]"],
      [RULES_KEY, "malformed"],
    ] as const
  ) deepEqual(warningsWith(key, text), [], key);
});
