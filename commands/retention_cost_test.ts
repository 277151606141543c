// A change that deletes records says how many, and brokers can delay the deletion.

import { doesNotMatch, equal, match } from "node:assert/strict";
import { FakeProcess } from "../core/testing/fakes/fake_process.ts";
import {
  CommandCluster,
  LAYOUT,
} from "../core/testing/scenarios/commands/world.ts";
import { SimRandom } from "../core/testing/sim/random.ts";

/** The topic `t` keeps 30 days. Its ten records are ten days old, and `billing` has read four. */
function test(
  name: string,
  body: (cluster: CommandCluster) => Promise<void>,
): void {
  Deno.test(name, () =>
    CommandCluster.run(async (cluster) => {
      const timestamp = Math.floor(cluster.terminal.host.clock.wallMs()) -
        10 * 86_400_000;
      await cluster.kq(`topic create t ${LAYOUT} -c retention.ms=30d`);
      await cluster.kq(
        "produce t -i ndjson",
        `${JSON.stringify({ partition: 0, key: "k", value: "v", timestamp })}\n`
          .repeat(10),
      );
      await cluster.kq("offset seek billing t:0 4 --execute");
      await body(cluster);
    }));
}

async function countAfter(
  cluster: CommandCluster,
  waitMs: number,
): Promise<number> {
  await cluster.sleep(waitMs);
  return Number(await cluster.kq("consume t:0 --count"));
}

const COST =
  /t: retention.ms=.* deletes about 10 records for good; not yet read by billing \(6 records\)/;

test("every way to shorten the retention shows its cost, and a terminal asks", async (cluster) => {
  const check = async (line: string, cost: RegExp = COST): Promise<void> => {
    match((await cluster.attempt(`${line} --dry-run`)).stderr, cost, line);
    const process = new FakeProcess({ stdin: "n\n", stdinIsTerminal: true });
    process.stderrIsTerminal = true;
    const { exitCode, stderr } = await cluster.attempt(line, { process });
    equal(exitCode, 3, line);
    match(stderr, cost);
  };
  cluster.writeFile(
    "/t.yaml",
    "topics: [{name: t, config: {retention.ms: 1d}}]",
  );
  await check(
    "config set topic t retention.ms=604800",
    /604800 \(10 minutes\) deletes about 10 records/,
  );
  await check("config unset topic t retention.ms");
  await check("topic alter t --delete-config retention.ms");
  await check("apply /t.yaml");
  await check(
    "config set topic t retention.bytes=1",
    /retention.bytes=1 deletes no records at first, and about 9 records for good .*\n.* frees 0 B/,
  );
  await check(
    "config set topic t cleanup.policy+=compact",
    /compaction deletes up to 10 records/,
  );
  match(
    await cluster.kq("config unset topic t retention.ms --dry-run"),
    /2592000000 +604800000/,
  );
  for (
    const harmless of [
      "set topic t retention.ms=11d",
      "set broker default log.retention.ms=1d",
      "set broker default log.retention.ms=20d",
      "unset topic t retention.ms",
    ]
  ) {
    doesNotMatch(
      (await cluster.attempt(`config ${harmless}`)).stderr,
      /warning/,
    );
  }
  await check("config unset broker default log.retention.ms");
  await check("config set broker 1 log.retention.ms=1d");
  await cluster.kq(
    "config set topic t cleanup.policy=compact retention.ms=1d --yes",
  );
  await check("config unset topic t cleanup.policy");
  equal(await countAfter(cluster, 1000), 10);
});

test("a script needs --yes also if the cost is unknown", async (cluster) => {
  await cluster.kq("acl add tenant alter-configs --topic t");
  await cluster.kill([3, 5]);
  match(
    (await cluster.attempt("config set topic t retention.ms=20d")).stderr,
    /cannot count .* 1 of 3 partitions/,
  );
  for (
    const line of [
      "config unset topic t retention.ms",
      "topic alter t -c retention.ms=1d",
    ]
  ) {
    const options = { user: "tenant" } as const;
    equal((await cluster.attempt(line, options)).exitCode, 2);
    const { exitCode, stderr } = await cluster.attempt(
      `${line} --yes`,
      options,
    );
    equal(exitCode, 0, stderr);
    match(stderr, /could not check whether this change deletes records/);
  }
  equal(await countAfter(cluster, 1000), 0);
  match(
    (await cluster.attempt("config set topic t retention.bytes=1G")).stderr,
    /write 1GB or 1GiB/,
  );
});

const DELAY =
  "config set broker default log.retention.change.delay.ms=40s log.cleaner.backoff.ms=1s";

test("log.retention.change.delay.ms leaves time for an undo", async (cluster) => {
  await cluster.kq(DELAY);
  await cluster.kq("config set topic t retention.ms=1d --yes");
  equal(await countAfter(cluster, 35_000), 10);
  await cluster.kq("config set topic t retention.ms=30d");
  equal(await countAfter(cluster, 10_000), 10);
  await cluster.kq("config unset topic t retention.ms --yes");
  equal(await countAfter(cluster, 30_000), 10);
  await cluster.kq("config set topic t max.message.bytes=2MB");
  equal(await countAfter(cluster, 12_000), 0);
});

test("the delay covers the start of compaction, and ends on a nearly full disk", async (cluster) => {
  await cluster.kq(DELAY);
  await cluster.kq("produce t -p 0 --key other", "starts a segment\n");
  await cluster.kq("config set topic t cleanup.policy=compact --yes");
  equal(await countAfter(cluster, 20_000), 11);
  cluster.brokers.broker(1).broker.partitions.get("t", 0).log!.freeSpace!
    .noteFull();
  equal(await countAfter(cluster, 5000), 2);
});

test("the cost equals what is then deleted, despite compaction and transaction markers", async (cluster) => {
  const seed = Number(Deno.env.get("KQ_SEED") ?? 1);
  const random = new SimRandom(seed);
  const changes = [
    "config unset topic @ cleanup.policy",
    "config set topic @ cleanup.policy=delete retention.ms=1s",
    "topic alter @ -c cleanup.policy=delete -c retention.ms=1s -p 2",
    `topic purge @ --before ${10 + random.below(20)} --compacted`,
  ];
  for (const [index, change] of changes.entries()) {
    const topic = `gaps${index}`;
    const count = async () =>
      Number(await cluster.kq(`consume ${topic} --count`));
    await cluster.kq(
      `topic create ${topic} --replica-assignment 1 -c cleanup.policy=compact`,
    );
    for (let batch = 0; batch < 3; batch++) {
      const lines = Array.from(
        { length: 10 },
        (_, line) => `${line === 0 ? 0 : random.below(15)}:v\n`,
      );
      await cluster.kq(
        `produce ${topic} -k : --transactional-id gaps`,
        lines.join(""),
      );
    }
    await cluster.kq(`compact ${topic}`);
    await cluster.sleep(2000);
    const before = await count();
    const line = change.replace("@", topic);
    const { stderr } = await cluster.attempt(
      `${line} --dry-run`,
    );
    await cluster.kq(`${line} --yes`);
    await cluster.sleep(2000);
    equal(
      Number(/(\d+) record/.exec(stderr)?.[1] ?? 0),
      before - await count(),
      `${line}, seed ${seed}: ${stderr}`,
    );
  }
});
