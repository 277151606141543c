// Commands against a cluster that requires authentication, configured as for Java
// clients, for librdkafka, and by profiles.

import { equal, match } from "node:assert/strict";
import {
  startTestBroker,
  type TestBroker,
} from "../../core/testing/fixtures/command_world.ts";

const MODULE = "org.apache.kafka.common.security.plain.PlainLoginModule";

/** A broker whose only listener accepts alice, with PLAIN. */
function startSecured(directory: string): Promise<TestBroker> {
  const overrides = [
    "listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT",
    "inter.broker.listener.name=PLAINTEXT",
    "sasl.enabled.mechanisms=PLAIN",
    `listener.name.plaintext.plain.sasl.jaas.config=${MODULE} required user_alice="ge;heim";`,
  ];
  return startTestBroker(
    directory,
    overrides.flatMap((override) => ["--override", override]),
  );
}

Deno.test("commands authenticate with settings from a file, a profile or -X", async () => {
  const folder = await Deno.makeTempDir({ prefix: "kq-login-" });
  try {
    const broker = await startSecured(`${folder}/data`);
    await Deno.writeTextFile(
      `${folder}/java.properties`,
      "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n" +
        `sasl.jaas.config=${MODULE} required \\\n  username="alice" password="ge;heim";\n`,
    );
    await Deno.writeTextFile(
      `${folder}/kcat.conf`,
      "security.protocol=sasl_plaintext\nsasl.mechanisms=PLAIN\nsasl.username=alice\nsasl.password=ge;heim\n",
    );
    await Deno.mkdir(`${folder}/kq`);
    await Deno.writeTextFile(
      `${folder}/kq/config.toml`,
      '[profiles.safe]\n"security.protocol" = "SASL_PLAINTEXT"\n"sasl.mechanism" = "PLAIN"\n"sasl.username" = "alice"\n"sasl.password" = "ge;heim"\n',
    );
    const ways = [
      ["--command-config", `${folder}/java.properties`],
      ["--command-config", `${folder}/kcat.conf`],
      ["--profile", "safe"],
      ["-X", "security.protocol=SASL_PLAINTEXT", "-X", "sasl.mechanism=plain"]
        .concat("-X", "sasl.username=alice", "-X", "sasl.password=ge;heim"),
    ];
    const env = { XDG_CONFIG_HOME: folder };
    for (const [index, way] of ways.entries()) {
      const topic = `t${index}`;
      const made = await broker.kq(["topic", "create", topic, ...way], { env });
      equal(made.exitCode, 0, made.stderr);
      const sent = await broker.kq(["produce", topic, ...way], {
        env,
        stdin: "a\n",
      });
      equal(sent.exitCode, 0, sent.stderr);
      const read = await broker.kq(
        ["consume", topic, "--until-end", ...way],
        { env },
      );
      equal(read.stdout, "a\n", read.stderr);
    }
    await broker.stop();
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("failed authentication is reported at once, in one line with a remedy", async () => {
  const folder = await Deno.makeTempDir({ prefix: "kq-login-" });
  try {
    const broker = await startSecured(`${folder}/data`);
    const rejected = async (settings: string[], reason: RegExp, code = 1) => {
      const result = await broker.kq([
        "topic",
        "list",
        ...settings.flatMap((setting) => ["-X", setting]),
      ]);
      equal(result.exitCode, code, result.stderr);
      match(result.stderr, reason);
      equal(result.stderr.trimEnd().split("\n").length, 1, result.stderr);
      equal(result.stderr.includes("secret-word"), false);
    };
    const alice = ["sasl.username=alice", "sasl.password=secret-word"];
    const sasl = "security.protocol=SASL_PLAINTEXT";
    await rejected(
      [sasl, "sasl.mechanism=PLAIN", ...alice],
      /Cannot authenticate to 127\.0\.0\.1:\d+ as "alice" with PLAIN: Authentication failed/,
    );
    await rejected(
      [sasl, "sasl.mechanism=SCRAM-SHA-512", ...alice],
      /does not support the SASL mechanism SCRAM-SHA-512: set sasl\.mechanism to one of PLAIN/,
    );
    await rejected(
      [sasl, ...alice],
      /sasl\.mechanism: expected one of PLAIN/,
      2,
    );
    await rejected(
      [sasl, "sasl.mechanism=PLAIN"],
      /set sasl\.username and sasl\.password/,
      2,
    );
    await rejected(
      [sasl, "sasl.mechanism=PLAIN", "sasl.jaas.config=secret-word"],
      /sasl\.jaas\.config: expected/,
      2,
    );
    await broker.stop();
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
