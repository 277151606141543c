import { equal, match } from "node:assert/strict";
import { brokerConfig } from "../../platform/config/broker/broker_config.ts";
import { readConfig } from "../../platform/config/table.ts";
import { denoHost } from "../../platform/host/deno_host.ts";
import { parseJaasFile } from "../../platform/security/sasl/jaas.ts";
import { KERBEROS_MODULE } from "../../platform/security/sasl/jaas_logins.ts";
import { makeAuthority } from "../../platform/security/tls/issue.ts";
import { outsideNameWarnings } from "./outside_names.ts";

const host = denoHost();

async function warned(
  settings: Record<string, string>,
  jaas: string = "",
): Promise<string> {
  const texts = new Map(Object.entries({
    "listeners": "SASL_SSL://kq1:9092,SSL://kq1:9094",
    "security.inter.broker.protocol": "SASL_SSL",
    "sasl.enabled.mechanisms": "SCRAM-SHA-512",
    "authorizer.class.name":
      "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "bootstrap.users.dir": "/etc/kq",
    "super.users": "User:admin;User:backup",
    ...settings,
  }));
  const config = readConfig(brokerConfig, texts);
  const node = { config, texts, jaas: parseJaasFile(jaas, "jaas"), doubts: [] };
  return (await outsideNameWarnings(node, host)).join("\n");
}

Deno.test("OAuth gets a warning unless its names cannot be those of the super users", async () => {
  const oauth = { "sasl.enabled.mechanisms": "OAUTHBEARER" };
  equal(await warned({}), "");
  match(await warned(oauth), /whose sub claim is admin or backup all/);
  equal(
    await warned({ ...oauth, "sasl.oauthbearer.sub.claim.name": "oid" }),
    "",
  );
  equal(await warned({ ...oauth, "super.users": "User:alice" }), "");
});

Deno.test("the Kerberos warning takes the realm from a JAAS file", async () => {
  match(
    await warned(
      {
        "sasl.enabled.mechanisms": "GSSAPI",
        "sasl.kerberos.principal.to.local.rules":
          "RULE:[1:$1@$0](.*@HOME)s/@.*//",
      },
      `KafkaServer { ${KERBEROS_MODULE} required principal="kafka/kq1@HOME"; };`,
    ),
    /admin@HOME or backup@HOME/,
  );
});

Deno.test("certificates get a warning only if another CA chooses a whole user name", async () => {
  const withRule = async (authority: string, rule: string): Promise<string> =>
    await warned({
      "ssl.client.auth": "required",
      "ssl.principal.mapping.rules": rule,
      "ssl.truststore.type": "PEM",
      "ssl.truststore.certificates": makeAuthority(host, {
        name: authority,
        validFromMs: 0,
        validToMs: Date.UTC(2049, 0),
      }).certificate,
    });
  const byName = "RULE:^CN=(.*?),OU=Services.*$/$1/L,DEFAULT";
  const warning = await withRule("Company", byName);
  match(warning, /listener SSL .* from the CA "CN=Company"/);
  equal(await withRule("kq CA 1234abcd", byName), "");
  for (
    const rule of [
      warning.split("as in ")[1],
      "DEFAULT",
      "RULE:CN=(admin)/$1/",
      "RULE:CN=(app-.*)/$1/",
      "RULE:^(.*)$/$1/L",
    ]
  ) {
    equal(await withRule("Company", rule), "", rule);
  }
});
