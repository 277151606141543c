// A copy has the committed records of its source exactly once, also after failures.

import { deepEqual, doesNotMatch, equal, match, ok } from "node:assert/strict";
import { apiKeys } from "../../core/platform/wire/kafka/api_keys.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import type { CommandResult } from "../../core/testing/fixtures/command_world.ts";
import {
  CommandCluster,
  LAYOUT,
} from "../../core/testing/scenarios/commands/world.ts";

const FORMAT = "%p|%d|%K|%k|%V|%v|%h{%k=%v,}\\n";
const WEST = "--to-bootstrap-server west:9092";

/** The records, by partition and then in order. */
async function recordsOf(
  cluster: CommandCluster,
  words: string,
): Promise<string[]> {
  const text = await cluster.kq(
    `consume ${words} --until-end --isolation-level read_committed -f ${FORMAT}`,
  );
  return text.split("\n").slice(0, -1).sort((a, b) =>
    parseInt(a) - parseInt(b)
  );
}

/** Writes to three partitions, with tombstones, headers and timestamps out of order. */
async function write(
  cluster: CommandCluster,
  count: number,
  flags = "",
  padding = "",
): Promise<void> {
  const nowMs = Math.floor(cluster.terminal.host.clock.wallMs());
  const lines = Array.from({ length: count }, (_, index) =>
    JSON.stringify({
      partition: index % 3,
      timestamp: nowMs - 7_200_000 - index * 7 % 1000,
      key: index % 5 === 0 ? null : `k${index}`,
      value: index % 7 === 0 ? null : `{"n":${index}}${padding}`,
      headers: [{ key: "h", value: `${index}` }, { key: "h", value: null }],
    }));
  await cluster.kq(`produce t -i ndjson${flags}`, lines.join("\n"));
}

/** Copies `t`, and calls `act` once broker 2 has the first records of the target's partition 1. */
async function copyWith(
  cluster: CommandCluster,
  words: string,
  act: (process: FakeProcess) => unknown,
): Promise<CommandResult> {
  const process = new FakeProcess();
  const { partitions } = cluster.brokers.broker(2).broker;
  const [target] = words.split(" ");
  let hasActed = false;
  const result = await cluster.attempt(`topic copy t ${words}`, {
    process,
    beforeWrite: () => {
      if (!hasActed && partitions.get(target, 1).log!.highWatermark > 0) {
        hasActed = true;
        act(process);
      }
      return Promise.resolve();
    },
  });
  ok(hasActed);
  return result;
}

function resumeLine(stderr: string): string {
  match(stderr, /to continue, run: kq /);
  return /to continue, run: kq (.*)/.exec(stderr)![1];
}

Deno.test("topic copy keeps the records, and selects them as consume does", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq(`topic create t ${LAYOUT} -c segment.ms=123456789`);
    await write(cluster, 30);
    await write(cluster, 30, " -z gzip --transactional-id x");
    await write(cluster, 300, " -z lz4");
    await cluster.kq("offset reset g --topic t --to-offset 15 --execute");
    const selections = [
      "",
      " -s 3 -e 14",
      " -s -25",
      " -p 1 -n 13",
      " --where value.n>20 --grep k2",
    ];
    for (const [index, flags] of selections.entries()) {
      await cluster.kq(`topic copy t c${index}${flags}`);
      const expected = await recordsOf(cluster, `t${flags}`);
      ok(expected.length > 10);
      deepEqual(await recordsOf(cluster, `c${index}`), expected);
    }
    match(await cluster.kq("config get topic c0"), /segment\.ms\s+123456789/);
    await cluster.kq("topic copy t stored -s stored -g g");
    deepEqual(
      await recordsOf(cluster, "stored"),
      await recordsOf(cluster, "t -s 15"),
    );

    const dry = await cluster.attempt("topic copy t d --grep k29 --dry-run");
    const { length } = await recordsOf(cluster, "t --grep k29");
    match(dry.stderr, new RegExp(`would copy ${length} records to d`));
    equal((await cluster.attempt("topic describe d")).exitCode, 4);

    // The source's credentials are not sent to another cluster, which has no SASL here.
    await cluster.startMirrorTarget();
    await cluster.kq(`topic copy t t ${WEST}`);
    deepEqual(
      await recordsOf(
        cluster,
        "t -b west:9092 -X security.protocol=PLAINTEXT",
      ),
      await recordsOf(cluster, "t"),
    );
  }));

Deno.test("topic copy waits for an open transaction, and leaves out an aborted one", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.fill("t");
    await cluster.leaveHanging("t");
    const { exitCode, stderr } = await cluster.attempt("topic copy t c");
    equal(exitCode, 1);
    match(stderr, /an open transaction holds back t:2 from offset 3/);
    await cluster.kq(
      "txn abort --topic t --partition 2 --start-offset 3 --yes",
    );
    await cluster.kq("produce t -p 2", "later\n");
    await cluster.kq(resumeLine(stderr));
    deepEqual(
      await recordsOf(cluster, "c"),
      (await recordsOf(cluster, "t")).slice(0, -1),
    );
    match((await recordsOf(cluster, "c")).at(-1)!, /after/);
  }));

Deno.test("topic copy warns before it writes", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq(`topic create t ${LAYOUT}`);
    await write(cluster, 30);
    await cluster.fill("used");
    await cluster.startMirrorTarget();
    await cluster.kq("schema register t-value - --type AVRO", '"int"');
    const cases: [creation: string, target: string, number, RegExp][] = [
      ["", "used", 2, /used already has records/],
      ["", "t", 2, /are the same topic/],
      ["-p 2", "few", 3, /the source has 3, and the target has 2/],
      ["-p 4", "many", 2, /the source has 3, and the target has 4/],
      ["-p 3 -c retention.ms=3600000", "short", 2, /retention.ms=3600000, /],
      ["-p 3 -c retention.bytes=100", "small", 2, /retention.bytes=100, /],
      ["-p 3 -c cleanup.policy=compact", "keyed", 2, /keyed is compacted/],
      ["", "new -c retention.ms=1000", 2, /retention.ms=1000, which deletes/],
      ["", `t ${WEST}`, 2, /schema registry lacks schema id 1/],
    ];
    for (const [creation, target, code, message] of cases) {
      if (creation) await cluster.kq(`topic create ${target} ${creation}`);
      const { exitCode, stderr } = await cluster.attempt(
        `topic copy t ${target}`,
      );
      match(stderr, message);
      equal(exitCode, code, stderr);
      if (creation) deepEqual(await recordsOf(cluster, target), []);
    }
    equal((await cluster.attempt("topic describe new")).exitCode, 4);
    await cluster.kq("topic copy t used --yes");
    equal((await recordsOf(cluster, "used")).length, 39);
  }));

Deno.test("a copy of a topic with broker timestamps keeps them, and then gets the setting", () =>
  CommandCluster.run(async (cluster) => {
    const setting = "message.timestamp.type=LogAppendTime";
    await cluster.fill("t", undefined, ` -c ${setting}`);
    await cluster.sleep(5000);
    await cluster.kq("topic copy t c");
    deepEqual(await recordsOf(cluster, "c"), await recordsOf(cluster, "t"));
    match(await cluster.kq("config get topic c"), /LogAppendTime/);
  }));

Deno.test("topic copy writes each record once, whenever it is interrupted or a leader dies", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq(`topic create t ${LAYOUT}`);
    await write(cluster, 900, " -X batch.size=3000", " ".repeat(200));
    const expected = await recordsOf(cluster, "t");
    const check = async (topic: string): Promise<void> =>
      deepEqual(await recordsOf(cluster, topic), expected);

    await cluster.kq(`topic create a ${LAYOUT}`);
    const interrupted = await copyWith(
      cluster,
      "a -X sasl.password=pw",
      (process) => process.signal("SIGINT"),
    );
    equal(interrupted.exitCode, 130);
    doesNotMatch(interrupted.stderr, /=pw|copied 0 /);
    const line = resumeLine(interrupted.stderr).replace(/ -X '.*?'/, "");
    await cluster.kq(line);
    await check("a");
    // As after lost acknowledgments, the target has more than the checkpoint says.
    match((await cluster.attempt(line)).stderr, /^copied 0 records to a\n$/);
    await check("a");

    await cluster.kq(`topic create b ${LAYOUT}`);
    const failedOver = await copyWith(
      cluster,
      "b --timeout=60s",
      () => cluster.brokers.kill(2),
    );
    equal(failedOver.exitCode, 0, failedOver.stderr);
    await check("b");
    await cluster.restart([2]);

    await cluster.kq("topic create c --replica-assignment 2,2,2");
    const failed = await copyWith(
      cluster,
      "c",
      () => cluster.brokers.kill(2),
    );
    ok(failed.exitCode !== 0);
    await cluster.restart([2]);
    await cluster.kq(resumeLine(failed.stderr));
    await check("c");

    await cluster.kq("quota set --client slow consume=5000 produce=5000");
    await cluster.kq("topic copy t throttled -X client.id=slow --timeout=60s");
    await check("throttled");

    await cluster.kq(`topic create e ${LAYOUT}`);
    const abandoned = await copyWith(cluster, "e", (process) => {
      process.signal("SIGINT");
      process.signal("SIGINT");
    });
    await cluster.sleep(1000);
    await cluster.kq(resumeLine(abandoned.stderr));
    await check("e");

    await cluster.kq(`topic create d ${LAYOUT}`);
    const stopped = await copyWith(
      cluster,
      "d",
      (process) => process.signal("SIGINT"),
    );
    await cluster.kq("topic purge t --before 290 --yes");
    const { exitCode, stderr } = await cluster.attempt(
      resumeLine(stopped.stderr),
    );
    equal(exitCode, 1);
    match(stderr, /t:0 offsets \d+ to 289 \(records were deleted before/);
  }));

Deno.test("topic copy waits for a quota, and its filters decode values that have a schema", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq(`topic create t ${LAYOUT}`);
    await write(cluster, 300, "", " ".repeat(1000));
    await cluster.kq("quota set --client slow consume=5000");
    const slow = await cluster.attempt(
      "topic copy t c -X client.id=slow --timeout=5m",
    );
    equal(slow.exitCode, 0, slow.stderr);
    doesNotMatch(slow.stderr, /is missing/);

    await cluster.kq("schema register e-value - --type AVRO", '"int"');
    await cluster.kq("topic create e");
    await cluster.kq("produce e --encode value", "1\n");
    const filter = "topic copy e f --where value==1";
    const encoded = await cluster.attempt(`${filter} --dry-run`);
    match(encoded.stderr, /would copy 1 record/);
    await cluster.kq("produce e", "junk\n");
    const failed = await cluster.attempt(`${filter} --decode value --dry-run`);
    match(failed.stderr, /at offset 1: .*; --decode auto/);
    await cluster.kq(`${filter} --decode auto`);
    equal((await recordsOf(cluster, "f")).length, 1);
  }));

Deno.test("topic copy skips nothing of a compacted topic whose leader responds without records", () =>
  CommandCluster.run(async (cluster) => {
    let emptyCount = 0;
    cluster.brokers.wrapApis = (apis) =>
      apis.map((api) =>
        api.key !== apiKeys.Fetch ? api : {
          ...api,
          handle: (request, context) => {
            if (context.clientId !== "copy" || emptyCount-- <= 0) {
              return api.handle(request, context);
            }
            // A fetch at the log end offset has the same high watermark, and no records.
            const { topics } = request as {
              topics: { partitions: { fetchOffset: number }[] }[];
            };
            topics[0].partitions[0].fetchOffset = 3;
            return api.handle(request, context);
          },
        }
      );
    await cluster.kill([2]);
    await cluster.restart([2]);
    await cluster.fill("t", ["a", "b", "c"], " -c cleanup.policy=compact");

    emptyCount = Infinity;
    const stuck = await cluster.attempt(
      "topic copy t:1 c -X client.id=copy --timeout=1m",
    );
    equal(stuck.exitCode, 1, stuck.stderr);
    match(stuck.stderr, /t:1 returns no records at offset 0; .*--to-offset 0/);
    emptyCount = 8;
    await cluster.kq(resumeLine(stuck.stderr));
    deepEqual(await recordsOf(cluster, "c"), await recordsOf(cluster, "t:1"));
  }));
