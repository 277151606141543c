import { deepEqual, equal, throws } from "node:assert/strict";
import { ConfigError } from "../../config/config_error.ts";
import { parseJaasFile, parseJaasLine } from "./jaas.ts";
import { requireModule } from "./jaas_logins.ts";

const PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule";

Deno.test("a JAAS line parses to its class and options, whatever characters they contain", () => {
  const line = parseJaasLine(
    `${PLAIN} required username="al\\"ice" password='p;a s=s\\\\{ü}' debug=true;`,
    "sasl.jaas.config",
  );
  equal(line.module, PLAIN);
  deepEqual([...line.options], [
    ["username", 'al"ice'],
    ["password", "p;a s=s\\{ü}"],
    ["debug", "true"],
  ]);
});

Deno.test("a JAAS file parses to its sections, without comments", () => {
  const sections = parseJaasFile(
    `/* for ZooKeeper */ Server { // users
       org.apache.zookeeper.server.auth.DigestLoginModule required
       user_super="a//b#c"
       user_bob=1; };
     # nothing
     Client { a.B required; c.D optional x="1"; };`,
    "jaas.conf",
  );
  deepEqual([...sections.keys()], ["Server", "Client"]);
  equal(sections.get("Server")?.[0].options.get("user_super"), "a//b#c");
  equal(sections.get("Client")?.length, 2);
});

Deno.test("a malformed JAAS line is rejected without showing the password", () => {
  const lines = [
    `${PLAIN} required username="a" password="geheim"`,
    `${PLAIN} username="a" password="geheim";`,
    `${PLAIN} required username="a" password="geheim;`,
    `${PLAIN} required password="geheim"; more`,
    `${PLAIN} required password=;`,
    "",
  ];
  for (const line of lines) {
    throws(() => parseJaasLine(line, "sasl.jaas.config"), (error) => {
      equal(error instanceof ConfigError, true);
      equal(String(error).includes("geheim"), false);
      return /sasl\.jaas\.config: expected/.test(String(error));
    });
  }
});

Deno.test("a JAAS line of an unsupported mechanism names the supported ones", () => {
  const entry = parseJaasLine("a.NtlmLoginModule required;", "key");
  throws(
    () => requireModule(entry, "NTLM", "key"),
    /NTLM is not supported. Use PLAIN, SCRAM/,
  );
});

Deno.test("parseJaasFile() names the file that has a huge word", () => {
  throws(
    () => parseJaasFile("x".repeat(12e6), "a.conf"),
    /a.conf: expected .* several megabytes/,
  );
});
