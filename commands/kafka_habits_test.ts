// The flags of Apache Kafka's tools, passed to the equivalent commands: each is accepted,
// or its error names the alternative.

import { deepEqual, equal, match } from "node:assert/strict";
import { startTestBroker } from "../core/testing/fixtures/command_world.ts";
import { runCommand } from "../core/testing/fixtures/command_world.ts";
import { configItems } from "../core/tools/configs/config_items.ts";

const TOPIC = "alter at-min-isr-partitions bootstrap-server command-config " +
  "create delete describe exclude-internal if-exists list topic topic-id " +
  "partition-size-limit-per-response topics-with-overrides zookeeper " +
  "under-min-isr-partitions";
const GROUP = "bootstrap-server command-config describe group list timeout";
const MOVES = "bootstrap-server command-config reassignment-json-file timeout";
const ELECTION = "admin.config all-topic-partitions bootstrap-server " +
  "election-type partition path-to-json-file topic";
const CONFIG = "alter bootstrap-controller bootstrap-server broker " +
  "broker-defaults client client-defaults command-config describe " +
  "entity-default entity-name entity-type force ip ip-defaults topic user " +
  "user-defaults zookeeper";

/** By kq command: the flags of the equivalent Kafka tool. */
const FLAGS: { readonly [command: string]: string } = {
  "topic create":
    `${TOPIC} config if-not-exists partitions replica-assignment replication-factor`,
  "topic list": TOPIC,
  "topic describe":
    `${TOPIC} unavailable-partitions under-replicated-partitions`,
  "topic alter": `${TOPIC} config delete-config partitions`,
  "topic delete": TOPIC,
  "topic purge": "bootstrap-server command-config offset-json-file",
  "produce": "batch-size bootstrap-server broker-list compression-codec " +
    "line-reader max-block-ms max-memory-bytes max-partition-memory-bytes " +
    "message-send-max-retries metadata-expiry-ms producer-property " +
    "producer.config property reader-config request-required-acks " +
    "request-timeout-ms retry-backoff-ms socket-buffer-size sync timeout topic",
  "consume": "bootstrap-server consumer-property consumer.config formatter " +
    "enable-systest-events formatter-config from-beginning group include " +
    "isolation-level key-deserializer max-messages offset partition property " +
    "skip-message-on-error timeout-ms topic value-deserializer whitelist",
  "group list": `${GROUP} state type`,
  "group describe": `${GROUP} all-groups members offsets state verbose`,
  "group delete": `${GROUP} all-groups delete`,
  "offset reset":
    `${GROUP} all-groups all-topics by-duration dry-run execute ` +
    "export from-file shift-by to-current to-datetime to-earliest to-latest " +
    "to-offset topic",
  "offset delete": `${GROUP} topic`,
  "config get": CONFIG,
  "config set": `${CONFIG} add-config add-config-file`,
  "config unset": `${CONFIG} delete-config`,
  "reassign plan": "bootstrap-server broker-list command-config " +
    "disable-rack-aware generate topics-to-move-json-file",
  "reassign execute": `${MOVES} additional execute ` +
    "replica-alter-log-dirs-throttle throttle",
  "reassign verify": `${MOVES} preserve-throttles verify`,
  "reassign cancel": `${MOVES} cancel preserve-throttles`,
  "reassign status": "bootstrap-server command-config list",
  "election preferred": ELECTION,
  "election unclean": ELECTION,
  "log dirs": "bootstrap-server broker-list command-config describe topic-list",
  "log dump": "cluster-metadata-decoder deep-iteration files offsets-decoder " +
    "key-decoder-class print-data-log transaction-log-decoder value-decoder-class",
  "perf produce": "num-records producer-props producer.config record-size " +
    "throughput topic transactional-id payload-file print-metrics",
  "perf consume": "bootstrap-server broker-list consumer.config date-format " +
    "fetch-size from-latest group hide-header messages num-fetch-threads " +
    "print-metrics reporting-interval show-detailed-stats socket-buffer-size " +
    "threads timeout topic",
};

Deno.test("every flag of Kafka's tools is accepted, or points to the alternative", async () => {
  const lost: string[] = [];
  for (const [name, flags] of Object.entries(FLAGS)) {
    for (const flag of flags.split(" ")) {
      // The last flag fails the line before the command runs.
      const { exitCode, stderr } = await runCommand(
        [...name.split(" "), `--${flag}`, "1", "--verbose=no"],
      );
      equal(exitCode, 2, stderr);
      if (/: unknown flag [^:]*$/.test(stderr)) lost.push(stderr);
    }
  }
  deepEqual(lost, []);
});

Deno.test("command lines of Kafka's tools work if they are unambiguous", async () => {
  const directory = await Deno.makeTempDir({ prefix: "kq-habits-" });
  const broker = await startTestBroker(`${directory}/data`);
  const kq = async (line: string, stdin = "") => {
    const argv = line.split(" ");
    const { exitCode, stdout, stderr } = await broker.kq(argv, { stdin });
    equal(exitCode, 0, `${line}: ${stderr}`);
    return stdout;
  };
  try {
    await kq(
      "topic create --topic a --partitions 1 --config retention.ms=-1,segment.ms=5000",
    );
    await kq(
      `produce --broker-list ${broker.address} --topic a --producer-property linger.ms=1 --request-required-acks 1`,
      "x\n",
    );
    equal(
      await kq("consume --topic a --from-beginning --max-messages 1"),
      "x\n",
    );
    await kq(
      "config set --entity-type topics --entity-name a --add-config segment.ms=6000,cleanup.policy=[compact,delete] --yes",
    );
    equal(
      await kq("config get topic a segment.ms cleanup.policy -o csv").then((
        text,
      ) =>
        text.split("\n").slice(1, 3).map((line) => line.split(",", 2).join())
          .sort().join(" ")
      ),
      'cleanup.policy,"compact segment.ms,6000',
    );
    await kq(
      "config unset --entity-type topics --entity-name a --delete-config segment.ms,cleanup.policy",
    );
    equal(await kq("topic delete --topic a --force -o name"), "a\n");
  } finally {
    await broker.stop();
    await Deno.remove(directory, { recursive: true });
  }
});

Deno.test("configItems() splits settings, and keeps commas in values", () => {
  const cases: [text: string, items: string[]][] = [
    ["a=1", ["a=1"]],
    ["retention.ms=1,segment.ms=2", ["retention.ms=1", "segment.ms=2"]],
    ["cleanup.policy=compact,delete", ["cleanup.policy=compact,delete"]],
    ["cleanup.policy=[compact,delete], retention.ms=1", [
      "cleanup.policy=compact,delete",
      "retention.ms=1",
    ]],
    ["cleanup.policy+=compact", ["cleanup.policy+=compact"]],
    ["advertised.listeners=A://a:1,B://b:2", [
      "advertised.listeners=A://a:1,B://b:2",
    ]],
    ["retention.ms=1,segmnet.ms=2", ["retention.ms=1,segmnet.ms=2"]],
  ];
  for (const [text, items] of cases) deepEqual(configItems(text), items);
});

Deno.test("names of Kafka's tools and their actions lead to kq's commands", async () => {
  const cases: [line: string, said: RegExp][] = [
    ["kafka-topics.sh --list", /kq topic list/],
    ["consumer-groups --reset-offsets --group g", /kq offset reset/],
    ["kafka-console-consumer --topic a", /kq consume/],
    ["kafka-configs --alter", /kq config set/],
    ["zookeeper-shell", /kq zk/],
  ];
  for (const [line, said] of cases) {
    const { exitCode, stderr } = await runCommand(line.split(" "));
    equal(exitCode, 2);
    match(stderr, said);
  }
});
