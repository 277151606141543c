// The queue commands against a real broker, with shell commands as jobs.

import { deepEqual, equal, match } from "node:assert/strict";
import {
  startTestBroker,
  type TestBroker,
} from "../../core/testing/fixtures/command_world.ts";

class Scene {
  constructor(readonly broker: TestBroker, readonly directory: string) {}

  attempt(command: string, stdin = "", script?: string) {
    const job = script === undefined
      ? []
      : ["--", "sh", "-c", script, `${this.directory}/jobs`];
    return this.broker.kq([...command.split(" "), ...job], { stdin });
  }

  async kq(command: string, stdin = "", script?: string): Promise<string> {
    const { exitCode, stdout, stderr } = await this.attempt(
      command,
      stdin,
      script,
    );
    equal(exitCode, 0, stderr);
    return stdout;
  }

  async field(command: string, name: string): Promise<unknown[]> {
    return JSON.parse(await this.kq(`${command} -o json`)).map((
      row: Record<string, unknown>,
    ) => row[name]);
  }

  /** The lines that jobs have appended to "$0". */
  jobLines(): string[] {
    return Deno.readTextFileSync(`${this.directory}/jobs`).trimEnd().split("\n")
      .sort();
  }
}

function scenario(name: string, test: (scene: Scene) => Promise<void>): void {
  Deno.test(
    { name, sanitizeOps: false, sanitizeResources: false },
    async () => {
      const directory = await Deno.makeTempDir();
      const broker = await startTestBroker(`${directory}/data`, [
        ...["--override", "offsets.topic.num.partitions=1"],
        ...["--override", "share.coordinator.state.topic.num.partitions=1"],
        "--faults",
      ]);
      try {
        const scene = new Scene(broker, directory);
        await scene.kq("topic create t");
        await scene.kq(
          "topic create dlq.t --config errors.deadletterqueue.group.enable=true",
        );
        await scene.kq("produce t -k : -H id=9", "a:good\nb:flaky\nc:bad\n");
        await test(scene);
      } finally {
        await broker.stop();
        await Deno.remove(directory, { recursive: true });
      }
    },
  );
}

scenario(
  "queue work acknowledges by exit code, and queue redrive sends each dead letter once",
  async (scene) => {
    await scene.kq(
      "config set group g errors.deadletterqueue.topic.name=dlq.t share.delivery.count.limit=2",
    );
    await scene.kq(
      "queue work t -g g --from-beginning --concurrency 2 --until-empty",
      "",
      'v=$(cat); echo "$KQ_RECORD_KEY $v $KQ_RECORD_DELIVERY_COUNT $KQ_RECORD_HEADERS" >>"$0"; case $v in flaky) exit 1;; bad) exit 65;; esac',
    );
    deepEqual(
      scene.jobLines(),
      ["a good 1", "b flaky 1", "b flaky 2", "c bad 1"].map((line) =>
        `${line} {"id":"9"}`
      ),
    );
    await scene.kq("consume dlq.t -n 2");
    deepEqual(await scene.field("queue redrive dlq.t --dry-run", "sentTo"), [
      null,
      null,
    ]);
    deepEqual(
      await scene.field("queue redrive dlq.t --group other", "source"),
      [],
    );
    match(
      (await scene.attempt("queue redrive dlq.t --group other")).stderr,
      /dead letters of other groups were skipped/,
    );
    deepEqual(await scene.field("queue redrive dlq.t --grep flaky", "source"), [
      "t:0:1",
    ]);
    deepEqual(await scene.field("queue redrive dlq.t", "source"), ["t:0:2"]);
    deepEqual(await scene.field("queue redrive dlq.t", "source"), []);
    equal(
      await scene.kq("consume t --share -g g -n 2 -f %k:%v:%h{%k=%v,}\\n"),
      "b:flaky:id=9,kq.redrive.count=1,\nc:bad:id=9,kq.redrive.count=1,\n",
    );
  },
);

scenario(
  "queue redrive sends a library's dead letter only to a topic that the user names",
  async (scene) => {
    await scene.kq("topic create app app-dlt other");
    await scene.kq("produce app -k : -H own=1", "k:original\n");
    const from = ["topic=app", "partition=0", "offset=0", "message=bad"]
      .map((text) => `-H __streams.errors.${text}`).join(" ");
    await scene.kq(`produce app-dlt -k : ${from}`, "k:original\n");
    await scene.kq("produce app-dlt -k : -H own=2", "p:plain\n");
    const read = (words: string) =>
      scene.kq(`consume ${words} --until-end -f %k:%v:%h{%k=%v,}\\n`);

    const untrusted = await scene.attempt("queue redrive app-dlt");
    equal(untrusted.exitCode, 1);
    match(untrusted.stderr, /"app" as its source.*Kafka Streams.*--source/);
    match(untrusted.stderr, /offset 1: not a dead letter.*--to/);
    // Without --source, the headers do not make it read another topic.
    const toOther = "queue redrive app-dlt --to other --untracked";
    const plain = await scene.attempt(toOther);
    equal(plain.exitCode, 1);
    match(plain.stderr, /offset 1: not a dead letter.*--any-record/);
    await scene.kq(`${toOther} --offset 1`);
    equal(
      await read("other"),
      "k:original:kq.redrive.count=1,\np:plain:own=2,kq.redrive.count=1,\n",
    );
    await scene.kq("queue redrive app-dlt --offset 0 --source app");
    equal(await read("app -s 1"), "k:original:own=1,kq.redrive.count=1,\n");
    deepEqual(
      await scene.field(
        "queue redrive app-dlt --to other --any-record",
        "deadLetter",
      ),
      ["app-dlt:0:1"],
    );
    const again = await scene.attempt("queue redrive app-dlt --to other");
    match(again.stderr, /an earlier run has sent were skipped; --again/);
    const missing = "queue redrive app-dlt --offset 2 --to other";
    equal((await scene.attempt(missing)).exitCode, 4);
    equal(
      (await scene.attempt("queue redrive app-dlt --any-record")).exitCode,
      2,
    );
  },
);

scenario(
  "queue redrive never sends another record than the one that failed",
  async (scene) => {
    const from = (offset: number) =>
      `-H __dlq.errors.topic=t -H __dlq.errors.partition=0 -H __dlq.errors.offset=${offset}`;
    await scene.kq(`produce dlq.t -k : ${from(0)}`, "a:of a deleted topic\n");
    await scene.kq(
      `produce dlq.t --input ndjson ${from(50)}`,
      '{"key":null,"value":null}\n',
    );
    await scene.kq("produce dlq.t", "no headers\n");
    const { exitCode, stderr } = await scene.attempt(
      "queue redrive dlq.t --source t",
    );
    equal(exitCode, 1);
    match(
      stderr,
      /offset 1: offset 50 of t:0 is gone.*\n.*offset 2: not a dead letter/,
    );
    equal(await scene.kq("consume t -s 3 --until-end"), "of a deleted topic\n");
  },
);

scenario(
  "the group, offset and doctor commands know share groups",
  async (scene) => {
    await scene.kq("offset seek g t 0 --share --execute");
    equal(await scene.kq("consume t --share -g g -n 1"), "good\n");
    deepEqual(await scene.field("group list --type share --lag", "lag"), [2]);
    deepEqual(await scene.field("offset list --all-groups", "offset"), [1]);
    await scene.kq(
      "config set group g errors.deadletterqueue.topic.name=dlq.none",
    );
    match(
      (await scene.attempt("doctor")).stdout,
      /dead-letter topic "dlq.none" of group "g" does not exist/,
    );
    await scene.kq("offset reset g --all-topics --to-latest --execute");
    await scene.kq("wait group g --lag 0");
    await scene.kq("offset delete g --topic t --yes");
    equal(await scene.kq("offset export g"), "");
  },
);

scenario(
  "queue work stops the children of a job before it releases the record",
  async (scene) => {
    const fifo = `${scene.directory}/jobs`;
    await new Deno.Command("mkfifo", { args: [fifo] }).output();
    // Reading ends when the child, which ignores SIGTERM, has exited.
    const written = Deno.readTextFile(fifo);
    const { stderr } = await scene.attempt(
      "queue work t -g g --from-beginning -n 1 --job-timeout 1s",
      "",
      '(trap "" TERM; sleep 60; echo survived) >"$0" & wait',
    );
    // Ends the read if the job was stopped before it opened the pipe.
    Deno.openSync(fifo, { read: true, write: true }).close();
    match(stderr, /timed out after 1000 ms; released\n/);
    equal(await written, "");
  },
);

scenario(
  "queue work stops on a broken script, and fails if records are discarded",
  async (scene) => {
    await scene.kq("offset seek g t 0 --share --execute");
    await scene.kq("config set group g share.delivery.count.limit=2");
    const work =
      "queue work t -g g --from-beginning --until-empty --max-backoff 1s";
    const broken = await scene.attempt(work, "", "exit 127");
    equal(broken.exitCode, 127);
    match(broken.stderr, /attempt 1: exit code 127; released\n.*stopped: /);
    const { exitCode, stderr } = await scene.attempt(
      work,
      "",
      "case $(cat) in flaky) exit 127;; bad) exit 65;; esac",
    );
    equal(exitCode, 1);
    match(stderr, /2 failed records were discarded/);
    match(stderr, /offset 1, attempt 1: exit code 127; released\n/);
    match(
      stderr,
      /offset 1, attempt 2: .*last attempt, so the record is discarded/,
    );
    match(stderr, /offset 2, attempt 1: .*rejected; the record is discarded/);
  },
);

scenario(
  "queue work does not claim a loss if it cannot read the group's settings",
  async (scene) => {
    await scene.kq("offset seek g t 0 --share --execute");
    await scene.kq(
      "config set group g errors.deadletterqueue.topic.name=dlq.t share.auto.offset.reset=earliest",
    );
    await scene.kq(
      "fault add --api DescribeConfigs --error GROUP_AUTHORIZATION_FAILED",
    );
    const work = "queue work t -g g -n 1";
    const { exitCode, stderr } = await scene.attempt(work, "", "exit 65");
    match(stderr, /may have been discarded; .* DescribeConfigs on group g/);
    equal(exitCode, 1);
  },
);

scenario(
  "queue work fails if the release of a last attempt is not confirmed",
  async (scene) => {
    await scene.kq("offset seek g t 0 --share --execute");
    await scene.kq("config set group g share.delivery.count.limit=2");
    const work = "queue work t -g g --from-beginning -n 1";
    await scene.kq(work, "", "exit 1");
    const fifo = `${scene.directory}/jobs`;
    await new Deno.Command("mkfifo", { args: [fifo] }).output();
    const worker = scene.attempt(work, "", 'cat "$0"; exit 1');
    // The job runs from when the pipe is open until it is closed.
    const pipe = await Deno.open(fifo, { write: true });
    await scene.kq("topic delete t --yes");
    pipe.close();
    const { exitCode, stderr } = await worker;
    match(
      stderr,
      /cannot release .*\n.*\n.*1 failed record may have been discarded/,
    );
    equal(exitCode, 1);
  },
);

scenario(
  "--from-beginning reports that a group has start offsets",
  async (scene) => {
    await scene.kq("offset seek g t 2 --share --execute");
    const { stderr } = await scene.attempt(
      "consume t --share -g g --from-beginning -n 1",
    );
    match(stderr, /does not move the start offsets of group g/);
  },
);

scenario("queue redrive does not follow forged headers", async (scene) => {
  await scene.kq("produce secret", "confidential\n");
  await scene.kq("config set group g errors.deadletterqueue.topic.name=dlq.t");
  await scene.kq("offset seek g t 1 --share --execute");
  await scene.kq("offset seek other secret 1 --share --execute");
  for (
    const [group, topic] of [["g", "secret"], ["other", "secret"], ["g", "t"]]
  ) {
    const headers = Object.entries({ group, topic, partition: 0, offset: 0 })
      .map(([name, value]) => `-H __dlq.errors.${name}=${value}`);
    await scene.kq(`produce dlq.t ${headers.join(" ")}`, "forged\n");
  }
  const { exitCode, stderr } = await scene.attempt("queue redrive dlq.t");
  equal(exitCode, 1);
  match(
    stderr,
    /does not read that topic.*\n.*not the dead-letter topic of.*\n.*pass --source t or --to/,
  );
  equal(await scene.kq("consume secret --until-end"), "confidential\n");
  equal(await scene.kq("consume t -s 3 --until-end"), "");
});

scenario(
  "queue redrive sends nothing if it cannot record its progress",
  async (scene) => {
    await scene.kq(
      "config set group g errors.deadletterqueue.topic.name=dlq.t",
    );
    await scene.kq(
      "queue work t -g g --from-beginning --until-empty",
      "",
      "exit 65",
    );
    // A share group accepts no offset commits.
    const { stderr } = await scene.attempt(
      "queue redrive dlq.t --progress-group g",
    );
    match(stderr, /cannot record the progress in group g/);
    equal(await scene.kq("consume t -s 3 --until-end"), "");
    deepEqual(await scene.field("group describe g", "deadLettered"), [3]);
  },
);

scenario(
  "group describe, wait group and doctor report discarded and expired records",
  async (scene) => {
    await scene.kq("queue work t -g g --discard -n 1", "", "exit 65");
    await scene.kq("topic purge t --all --yes");
    const [group] = JSON.parse(await scene.kq("group describe g -o json"));
    deepEqual([group.lag, group.inFlight, group.discarded, group.expired], [
      0,
      0,
      1,
      2,
    ]);
    match(
      await scene.kq("group describe g"),
      /DISCARDED +EXPIRED\ng +t +0 +0 +0 +0 +1 +2\n/,
    );
    match(
      (await scene.attempt("wait group g --lag 0")).stderr,
      /1 discarded and 2 expired/,
    );
    const { stdout } = await scene.attempt("doctor --only queues");
    match(
      stdout,
      /0 in flight, 0 retried, 0 dead-lettered, 1 discarded, 2 expired/,
    );
    match(stdout, /"g" has discarded 1 /);
    match(stdout, /deleted 2 /);
  },
);

scenario("queue redrive sends a record larger than 1 MiB", async (scene) => {
  await scene.kq("topic alter t --config max.message.bytes=2000000");
  await scene.kq(
    "produce t -X max.request.size=2000000",
    "x".repeat(1_500_000),
  );
  await scene.kq("config set group g errors.deadletterqueue.topic.name=dlq.t");
  await scene.kq("offset seek g t 3 --share --execute");
  await scene.kq("queue work t -g g --until-empty", "", "exit 65");
  deepEqual(await scene.field("queue redrive dlq.t", "sentTo"), ["t:0:4"]);
});

scenario("wrong use is rejected before a record is acquired", async (scene) => {
  await scene.kq("offset seek classic t 0 --execute");
  for (
    const [command, code, message] of [
      ["queue work t -- true", 2, /--group/],
      ["queue work t -g g -- no-such-program", 127, /no such executable/],
      ["queue work missing -g g -- true", 4, /missing/],
      ["queue work t -g classic -- true", 2, /not a share group/],
      ["consume t --share", 2, /needs a group/],
      [
        "consume t --share -g g --grep x",
        2,
        /--grep cannot be used with --share/,
      ],
      ["offset seek classic t 1 --share", 2, /not a share group/],
    ] as const
  ) {
    const { exitCode, stderr } = await scene.attempt(command);
    equal(exitCode, code, command);
    match(stderr, message);
  }
});

scenario(
  "settings of groups are applied, exported and pruned",
  async (scene) => {
    const file = `${scene.directory}/cluster.yaml`;
    const yaml = (limit: number) =>
      `groups:\n  - name: g\n    config:\n      share.delivery.count.limit: ${limit}\n`;
    await scene.kq("config set group old share.redelivery.backoff.ms=100");
    Deno.writeTextFileSync(file, yaml(99));
    match(
      (await scene.attempt(`apply ${file}`)).stderr,
      /cluster.yaml:4 cannot update group g: .*at most/,
    );
    Deno.writeTextFileSync(file, yaml(3));
    await scene.kq(`apply ${file} --prune --yes`);
    deepEqual(JSON.parse(await scene.kq("export --only groups -o json")), {
      groups: [{ name: "g", config: { "share.delivery.count.limit": "3" } }],
    });
    await scene.kq("queue work t -g g --from-beginning -n 1", "", "true");
    await scene.kq(`apply ${file} --prune --yes`);
    match(await scene.kq("export --only groups"), /offset.reset: earliest/);
    deepEqual(
      await scene.field(
        "config set group g share.delivery.count.limit=4 --dry-run",
        "newValue",
      ),
      ["4"],
    );
  },
);

scenario(
  "isolation.level=read_committed is rejected if the share group has another level",
  async (scene) => {
    await scene.kq("config set group g share.isolation.level=read_uncommitted");
    const flags =
      "t -g g --from-beginning -n 1 -X isolation.level=read_committed";
    for (
      const { exitCode, stderr } of [
        await scene.attempt(`queue work ${flags}`, "", "true"),
        await scene.attempt(`consume --share ${flags}`),
      ]
    ) {
      equal(exitCode, 2);
      match(
        stderr,
        /kq config set group g share.isolation.level=read_committed/,
      );
    }
    await scene.kq("config set group g share.isolation.level=read_committed");
    equal(await scene.kq(`consume --share ${flags}`), "good\n");
  },
);
