// The scripts' output is compared with Apache Kafka's by scripts/conformance/kafka_scripts.

import { deepEqual, doesNotMatch, equal, match } from "node:assert/strict";
import { encodeUtf8 } from "../../core/platform/base/bytes.ts";
import { sleep } from "../../core/platform/host/host.ts";
import { runScript } from "../../core/tools/cli/run_script.ts";
import { writeFileUnsynced } from "../../core/platform/host/replace_file.ts";
import { ZERO_UUID } from "../../core/replication/metadata/uuid.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import {
  type BrokerWorld,
  withBrokers,
} from "../../core/testing/fixtures/broker_world.ts";
import { withKraftWorld } from "../../core/testing/fixtures/kraft_world.ts";
import { freePorts } from "../../core/testing/free_ports.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";
import { waitUntil } from "../../core/testing/wait_until.ts";
import { denoCommand } from "../../scripts/harness/kq_process.ts";
import { commands } from "../mod.ts";
import { kafkaScripts } from "./mod.ts";

await loadLazyModules();

async function script(
  world: BrokerWorld,
  line: string,
  stdin = "",
  env: Record<string, string> = {},
) {
  const process = new FakeProcess({ stdin, env });
  const words = [
    ...line.split(" "),
    ...line.includes("zk:2181")
      ? []
      : ["--bootstrap-server", "PLAINTEXT://b1:9092"],
  ];
  const code = await runScript(words, {
    host: world.host(1),
    process,
    table: commands,
  }, kafkaScripts);
  return { code, out: process.stdout, err: process.stderr };
}

Deno.test("a reset moves to the end without asking, and advises no flag of kq's", () =>
  withBrokers(1, async (world) => {
    await script(world, "kafka-topics.sh --create --topic t");
    await script(world, "kafka-console-producer.sh --topic t", "a\nb\nc\n");
    const reset =
      "kafka-consumer-groups.sh --group g --topic t --reset-offsets";
    for (
      const target of [
        "--to-offset 999",
        "--to-datetime 2999-01-01T00:00:00.000",
        "--shift-by 999",
      ]
    ) {
      equal((await script(world, `${reset} --to-earliest --execute`)).code, 0);
      for (const action of ["--dry-run", "--execute"]) {
        const { code, out, err } = await script(
          world,
          `${reset} ${target} ${action}`,
        );
        equal(code, 0, err);
        match(out, /^g +t +0 +3$/m);
        doesNotMatch(err, /--force/);
      }
      match(
        (await script(world, "kafka-consumer-groups.sh --group g --describe"))
          .out,
        /^g +t +0 +3 +3 +0 /m,
      );
    }
    const member = new FakeProcess();
    const running = runScript(
      "kafka-console-consumer.sh --topic t --group g --bootstrap-server b1:9092"
        .split(" "),
      { host: world.host(1), process: member, table: commands },
      kafkaScripts,
    );
    await sleep(world.host(1).clock, 10_000);
    const { out, err } = await script(
      world,
      `${reset} --to-earliest --execute`,
    );
    match(out, /only be reset if the group 'g' is inactive/);
    doesNotMatch(err, /--live/);
    member.signal("SIGTERM");
    equal(await running, 143);
  }));

Deno.test("the scripts accept the flags of older Kafka releases, and any form of their name", () =>
  withBrokers(1, async (world) => {
    equal(
      (await script(world, "/opt/kafka/bin/kafka-topics -create -topic t")).out,
      "Created topic t.\n",
    );
    const producing =
      "kafka-console-producer.sh --topic t --property parse.key=true --property key.separator=é --producer-property acks=1";
    equal((await script(world, producing, "aéü\r\nbélast")).code, 0);
    const { code, out, err } = await script(
      world,
      "kafka-console-consumer --whitelist x,t --from-beginning --max-messages 2 --property print.key=true --consumer-property other.client=1",
    );
    deepEqual([code, out], [0, "a\tü\nb\tlast\n"], err);
    match(err, /Processed a total of 2 messages\n$/);
  }));

Deno.test("the scripts ignore librdkafka's setting partitioner, as Kafka's do", () =>
  withBrokers(1, async (world) => {
    await script(world, "kafka-topics.sh --create --topic t --partitions 5");
    for (const name of ["consistent_random", "unknown"]) {
      const { code, err } = await script(
        world,
        `kafka-console-producer.sh --topic t --property parse.key=true --producer-property partitioner=${name}`,
        "k1\tv\n",
      );
      equal(code, 0, err);
      match(err, /partitioner: .* ignored/);
    }
    const { out } = await script(world, "kafka-get-offsets.sh --topic t");
    equal(out, "t:0:0\nt:1:0\nt:2:2\nt:3:0\nt:4:0\n");
  }));

Deno.test("a script exits with 1 on every failure, and names Java's exception", () =>
  withBrokers(1, async (world) => {
    await script(world, "kafka-topics.sh --create --topic t");
    for (
      const [line, reason] of [
        ["kafka-topics.sh --create --topic t", /TopicExistsException/],
        ["kafka-topics.sh --list --nonsense", /unknown flag --nonsense/],
        ["kafka-acls.sh --remove --topic t", /needs --force/],
        [
          "kafka-configs.sh --alter --user u --add-config producer_byte_rate=fast",
          /expected a number/,
        ],
        [
          "kafka-console-consumer.sh --topic t --value-deserializer com.example.Own",
          /runs no Java classes/,
        ],
        [
          "kafka-console-producer.sh --topic t --producer-property max.request.size=1",
          /RecordTooLargeException/,
        ],
      ] as const
    ) {
      const { code, err } = await script(world, line, "one\n");
      equal(code, 1, line);
      match(err, reason);
    }
    const long = await script(
      world,
      "kafka-console-producer.sh --topic t --producer-property max.request.size=1000",
      "x".repeat(5_000_000),
    );
    match(long.err, /RecordTooLargeException: .*max\.request\.size/);
  }));

Deno.test("with KQ_LEGACY_OUTPUT, the flags and classes of older Kafka give its output", () =>
  withBrokers(1, async (world) => {
    const topics = "kafka-topics.sh --zookeeper zk:2181 --topic t";
    const configs = "kafka-configs.sh --zookeeper zk:2181";
    const reassign =
      "kafka-reassign-partitions.sh --zookeeper zk:2181 --reassignment-json-file /plan";
    const read = "kafka-console-consumer.sh --from-beginning --timeout-ms 9000";
    const plan =
      '{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1]}]}';
    writeFileUnsynced(world.host(1).disk, "/plan", encodeUtf8(plan));
    for (
      const [line, expected] of [
        [`${topics} --create`, /^Created topic t\.\n$/],
        [
          `${topics} --alter --config flush.ms=5 --config segment.ms=9000000`,
          /^Updated config for topic t\.\n$/,
        ],
        [`${topics} --alter --delete-config segment.ms`, /^Updated config/],
        [`${topics} --describe`, /\tConfigs: flush\.ms=5\n.*\tIsr: 1\n$/],
        [
          `${configs} --describe --topic t`,
          /^Configs for topic 't' are flush\.ms=5\n$/,
        ],
        [
          `${configs} --alter --user u --client c --add-config producer_byte_rate=9`,
          /entity: user-principal 'u', client-id 'c'\.\n$/,
        ],
        [
          `${configs} --describe --user u --client c`,
          /^Configs for user-principal 'u', client-id 'c' are producer_byte_rate=9\n$/,
        ],
        [
          `${reassign} --execute`,
          /"log_dirs":\["any"\].*Successfully started/s,
        ],
        [`${reassign} --verify`, /t-0 is complete\.\nClearing/],
        ["kafka-console-producer.sh --topic t", /^$/],
        [
          "kafka-run-class.sh kafka.tools.GetOffsetShell --topic t --time -1 --offsets 1",
          /^t:0:1\n$/,
        ],
        [`${read} --zookeeper zk:2181 --topic t --group g`, /^one\n$/],
        [
          `${read} --topic __consumer_offsets --formatter kafka.coordinator.group.GroupMetadataManager$OffsetsMessageFormatter`,
          /^\[g,t,0\]::OffsetAndMetadata\(offset=1, leaderEpoch=Optional\S+, metadata=, commitTimestamp=\d+, expireTimestamp=None\)$/m,
        ],
        [
          `${topics} --alter --partitions 2`,
          /^Adding partitions succeeded!\n$/,
        ],
        [`${topics} --delete`, /^Topic t is marked for deletion\.\n$/],
      ] as const
    ) {
      const { code, out, err } = await script(world, line, "one\n", {
        KQ_LEGACY_OUTPUT: "true",
      });
      equal(code, 0, `${line}: ${err}`);
      match(out, expected);
    }
  }, { overridesOf: () => ({ "offsets.topic.replication.factor": 1 }) }));

Deno.test("ACLs that are written to the ensemble take effect, and only a denial has Kafka's words", () =>
  withBrokers(1, async (world) => {
    await world.createTopic("t", [1]);
    const acls =
      "kafka-acls.sh --authorizer-properties zookeeper.connect=zk:2181";
    const deny = "--deny-principal User:ANONYMOUS --topic *";
    match(
      (await script(world, `${acls} --add ${deny}`)).out,
      /^Adding ACLs .*\nCurrent ACLs .*permissionType=DENY/s,
    );
    const read = "kafka-console-consumer.sh --topic t";
    const waiting = script(world, `${read} --from-beginning --max-messages 1`);
    const denial =
      /TopicAuthorizationException: Not authorized to access topics: \[t\]/;
    for (
      const [line, exitCode, words] of [
        [
          "kafka-configs.sh --describe --topic t",
          1,
          /TopicAuthorizationException: Topic authorization failed/,
        ],
        ["kafka-console-producer.sh --topic t", 1, denial],
        [`${read} --command-property throw.on.denied.topic=true`, 1, denial],
        [`${read} --timeout-ms 9000`, 0, denial],
        [`${acls} --list --authorizer com.example.Own`, 1, /runs no Java/],
      ] as const
    ) {
      const { code, err } = await script(world, line, "one\n");
      equal(code, exitCode, line);
      match(err, words);
    }
    const { err } = await script(world, "kafka-topics.sh --list");
    match(err, /hide any topics/);
    doesNotMatch(err, /authoriz/i);
    equal((await script(world, `${acls} --remove --force ${deny}`)).out, "");
    equal(
      (await script(world, "kafka-console-producer.sh --topic t", "one\n"))
        .code,
      0,
    );
    const late = await waiting;
    deepEqual([late.code, late.out], [0, "one\n"]);
    match(late.err, denial);
  }, {
    overridesOf: () => ({
      "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
      "allow.everyone.if.no.acl.found": "true",
      "offsets.topic.replication.factor": 1,
    }),
  }));

Deno.test("the n-th entity type of kafka-configs.sh goes with the n-th name or default", () =>
  withBrokers(1, async (world) => {
    const entity =
      "--entity-type users --entity-default --entity-type clients --entity-name app";
    await script(
      world,
      `kafka-configs.sh --alter ${entity} --add-config consumer_byte_rate=5`,
    );
    equal(
      (await script(world, `kafka-configs.sh --describe ${entity}`)).out,
      "Quota configs for the default user-principal, client-id 'app' are consumer_byte_rate=5.0\n",
    );
  }));

Deno.test("kafka-run-class.sh runs the script of a class", () =>
  withBrokers(1, async (world) => {
    const run = (line: string) => script(world, `kafka-run-class.sh ${line}`);
    await run("kafka.admin.TopicCommand --create --topic t");
    equal((await run("kafka.tools.GetOffsetShell --topic t")).out, "t:0:0\n");
    match(
      (await run("kafka.tools.ConsumerPerformance --help")).out,
      /--num-records/,
    );
    match((await run("kafka.tools.DumpLogSegments")).err, /kq log dump/);
    const { code, err } = await run("com.example.Main --flag");
    equal(code, 1);
    match(err, /com.example.Main: kq runs no Java classes/);
  }));

Deno.test("the scripts alone form a dynamic quorum, and change its voters", () =>
  withKraftWorld({
    1: "broker,controller",
    2: "controller",
    3: "broker,controller",
  }, async (world) => {
    world.settingsOf = () => ({
      "controller.quorum.voters": "",
      "controller.quorum.bootstrap.servers": "n1:9093",
    });
    const on = async (id: number, line: string) => {
      const { host } = world.machine(id);
      const settings = [...world.load(id).texts].map((pair) => pair.join("="));
      writeFileUnsynced(host.disk, "/node", encodeUtf8(settings.join("\n")));
      const process = new FakeProcess();
      const words = line.split(" ");
      await runScript(words, { host, process, table: commands }, kafkaScripts);
      return process.stdout + process.stderr;
    };
    const format = "kafka-storage.sh format -t c -c /node";
    match(await on(1, `${format} -s`), /metadata.version 4.4-IV2/);
    match(await on(2, `${format} -N -r 3.9.1`), /metadata.version 3.9-IV0/);
    await world.start();
    const quorum = "kafka-metadata-quorum.sh --bootstrap-controller n1:9093";
    match(
      await on(2, `${quorum} --command-config /node add-controller`),
      /^Added controller 2 .* CONTROLLER:\/\/n2:9093$/m,
    );
    match(await on(2, `${quorum} describe --status`), /CurrentVoters.*"id": 2/);
    const remove = `${quorum} remove-controller -i 2 -d ${ZERO_UUID}`;
    match(await on(2, remove), /Removed +KRaft controller 2/);
    match(await on(2, remove), /not a voter/);
    // Node 3 was not formatted.
    match(
      await on(3, `${quorum} --command-config /node add-controller`),
      /^Added controller 3 /m,
    );
    match(await on(3, `${quorum} describe --status`), /CurrentVoters.*"id": 3/);
    match(
      await on(2, "kafka-features.sh --bootstrap-controller n1:9093 describe"),
      /kraft.version .* FinalizedVersionLevel: 1 /,
    );
    match(
      await on(2, "kafka-topics.sh --bootstrap-server n1:9093 --list"),
      /n1:9093 is a controller listener/,
    );
  }));

Deno.test("servers start as daemons, and the stop scripts end only those", async () => {
  const directory = Deno.makeTempDirSync();
  const port = freePorts(2);
  const kq = async (line: string) => {
    const [program, ...args] = [...denoCommand("main.ts"), ...line.split(" ")];
    const { code, stdout } = await new Deno.Command(program, {
      args,
      env: { KQ_RUN_DIR: directory, LOG_DIR: directory },
    }).output();
    return { code, out: new TextDecoder().decode(stdout) };
  };
  const [zoo, server] = [
    `${directory}/zoo.cfg`,
    `${directory}/server.properties`,
  ];
  Deno.writeTextFileSync(
    zoo,
    `dataDir=${directory}/zk\nclientPort=${port}\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n`,
  );
  Deno.writeTextFileSync(
    server,
    `broker.id=7\nlisteners=PLAINTEXT://127.0.0.1:${
      port + 1
    }\nlog.dirs=${directory}/data\nzookeeper.connect=127.0.0.1:${port}\n`,
  );
  // A file of a process that has ended, whose pid this test now has.
  Deno.writeTextFileSync(`${directory}/broker-${Deno.pid}`, "");
  const patience = { timeoutMs: 120_000, intervalMs: 500 };
  try {
    deepEqual(await kq(`zkServer.sh start ${zoo}`), {
      code: 0,
      out: "Starting zookeeper ... STARTED\n",
    });
    const zookeeper = `--zookeeper 127.0.0.1:${port}`;
    deepEqual(
      await kq(
        `kafka-configs.sh ${zookeeper} --alter --user app --add-config SCRAM-SHA-256=[password=secret]`,
      ),
      {
        code: 0,
        out: "Completed updating config for user app.\n",
      },
    );
    equal((await kq(`kafka-server-start.sh -daemon ${server}`)).code, 0);
    equal(
      (await kq(
        `kafka-topics.sh --list --bootstrap-server 127.0.0.1:${port + 1}`,
      )).code,
      0,
    );
    match(
      (await kq(`kafka-configs.sh ${zookeeper} --describe --user app`)).out,
      /SCRAM-SHA-256/,
    );
    match(
      Deno.readTextFileSync(`${directory}/kafkaServer.out`),
      /^\[KafkaServer id=7\] started \(kafka.server.KafkaServer\).* Kafka Server started/m,
    );
    match(
      Deno.readTextFileSync(`${directory}/server.log`),
      /Kafka Server started/,
    );
    match((await kq(`zkServer.sh status ${zoo}`)).out, /^Mode: standalone$/m);
    deepEqual(await kq("kafka-server-stop.sh --node-id=8"), {
      code: 1,
      out: "No kafka server to stop\n",
    });
    equal((await kq("kafka-server-stop.sh --node-id=7")).code, 0);
  } finally {
    await waitUntil(
      async () => (await kq("kafka-server-stop.sh")).code === 1,
      "the broker's end",
      patience,
    );
    const stopped = await kq(`zkServer.sh stop ${zoo}`);
    Deno.removeSync(directory, { recursive: true });
    equal(stopped.out, "Stopping zookeeper ... STOPPED\n");
  }
});

Deno.test("kafka-topics.sh ignores a stray word only if it changes nothing", () =>
  withBrokers(1, async (world) => {
    await world.createTopic("t", [1]);
    equal(
      (await script(world, "kafka-topics.sh --delete --topic t u")).code,
      1,
    );
    const { out, err } = await script(world, "kafka-topics.sh --describe u");
    match(out, /^Topic: t\t/);
    match(err, /ignoring the unexpected argument "u"/);
  }));
