// On-call tasks take one command each, and their figures are complete or say that they are not.

import { deepEqual, doesNotMatch, equal, match, ok } from "node:assert/strict";
import { sleep } from "../core/platform/host/host.ts";
import { withBrokers } from "../core/testing/fixtures/broker_world.ts";
import { runCommand } from "../core/testing/fixtures/command_world.ts";
import { loadLazyModules } from "../core/testing/lazy_modules.ts";
import { CommandCluster } from "../core/testing/scenarios/commands/world.ts";

await loadLazyModules();

function test(
  name: string,
  body: (cluster: CommandCluster) => Promise<void>,
): void {
  Deno.test(name, () => CommandCluster.run(body));
}

async function expect(
  cluster: CommandCluster,
  line: string,
  exitCode: number,
  stderr: RegExp,
  stdin?: string,
): Promise<string> {
  const result = await cluster.attempt(line, { stdin });
  equal(result.exitCode, exitCode, `kq ${line}: ${result.stderr}`);
  match(result.stderr, stderr);
  return result.stdout;
}

Deno.test("a cluster is healthy only after its internal topics have grown", () =>
  withBrokers(3, async (world) => {
    const { host } = world.zk;
    const kq = async (line: string): Promise<void> => {
      const { exitCode, stderr } = await runCommand([
        ...line.split(" "),
        "-b",
        world.bootstrap,
      ], { host });
      equal(exitCode, 0, stderr);
    };
    world.kill(3);
    await sleep(host.clock, 20_000);
    await world.broker(1).broker.cluster.createTopic({
      name: "__consumer_offsets",
      partitionCount: 30,
      replicationFactor: 2,
      config: new Map([["min.insync.replicas", "2"]]),
    });
    // Two brokers cannot do better.
    await kq("cluster health");
    await world.start(3);
    await kq("wait cluster --brokers 3 --healthy --interval 10ms");
    const { partitions } = world.broker(1).broker.cluster.image.topics.get(
      "__consumer_offsets",
    )!;
    deepEqual(new Set(partitions.map(({ isr }) => isr.length)), new Set([3]));
    await kq("wait cluster --strict --for 5s");
  }, { overridesOf: () => ({ "offsets.topic.replication.factor": 3 }) }));

test("wait warns of a restart that restart-order rejects, and names an ensemble server", async (cluster) => {
  const risk = /while broker 3 restarts: no leader for _schemas:0/;
  await expect(cluster, "wait cluster --healthy", 0, risk);
  await expect(cluster, "wait cluster --strict --for 2s", 5, risk);
  await expect(cluster, "cluster restart-order -o name", 3, risk);
  await expect(
    cluster,
    "wait coordinator --zookeeper=zk:2182 --for 2s",
    5,
    /zk:2182 is not in the quorum/,
  );
});

test("the lag in time needs few requests, and is incomplete if records do not arrive", async (cluster) => {
  await cluster.kq(`topic create t --replica-assignment ${Array(100).fill(2)}`);
  const timestamp = cluster.terminal.host.clock.wallMs();
  await cluster.kq(
    "produce t -i ndjson",
    Array.from({ length: 100 }, (_, partition) =>
      JSON.stringify({
        partition,
        timestamp: Math.floor(timestamp),
        value: "x".repeat(5000),
      })).join("\n"),
  );
  await cluster.kq("offset seek g t earliest --execute");
  await cluster.sleep(5000);
  let writeCount = 0;
  const { stdout } = await cluster.attempt("group describe g -o json", {
    beforeWrite: () => {
      writeCount++;
      return cluster.sleep(50);
    },
  });
  ok(JSON.parse(stdout)[0].lagSeconds >= 5, stdout);
  ok(writeCount < 70, `${writeCount} requests`);
  await cluster.kq("quota set --user admin consume=1");
  await cluster.sleep(500);
  const [slow] = JSON.parse(
    await expect(
      cluster,
      "group describe g -o json",
      1,
      /g: the lag in seconds is unknown/,
    ),
  );
  deepEqual([slow.lag, slow.lagSeconds, slow.isComplete], [100, null, false]);
});

test("the lag in time is known behind an open transaction", async (cluster) => {
  await cluster.fill("t");
  await cluster.kq("offset seek g t latest --execute");
  await cluster.leaveHanging("t");
  await cluster.sleep(2000);
  const [{ lagSeconds }] = JSON.parse(
    await cluster.kq(
      "group describe g -o json -X isolation.level=read_committed",
    ),
  );
  ok(lagSeconds >= 2, `${lagSeconds}`);
});

test("demote takes all leaderships or none, and promote gives a share back", async (cluster) => {
  const counts = (): number[] => {
    const { partitions } = cluster.brokers.broker(1).broker.cluster.image.topics
      .get("t")!;
    return [1, 2, 5].map((id) =>
      partitions.filter(({ leader }) => leader === id).length
    );
  };
  await cluster.kq(
    "topic create t --replica-assignment 1:2:5,2:5:1,5:1:2,1:2:5,2:5:1,5:1:2",
  );
  await cluster.kq("topic create single --replica-assignment 2");
  await expect(cluster, "broker demote 9", 4, /broker 9 is not running/);
  await expect(
    cluster,
    "broker demote 2",
    1,
    /single:0: no other replica is in sync/,
  );
  await expect(
    cluster,
    "broker demote 2 --allow-partial --dry-run",
    0,
    /dry run/,
  );
  deepEqual(counts(), [2, 2, 2]);
  await cluster.kq("broker demote 2 --allow-partial");
  await cluster.kq("election preferred");
  deepEqual(counts(), [3, 0, 3]);
  await cluster.kq("broker promote 2");
  deepEqual(counts(), [2, 2, 2]);
  await cluster.kill([5]);
  await expect(cluster, "broker promote 5", 1, /not in sync/);
  await cluster.kq("broker demote 2 --allow-partial");
  deepEqual(counts(), [6, 0, 0]);
  await cluster.kq("cluster repair on");
  await cluster.sleep(500);
  await expect(
    cluster,
    "broker demote 2 --allow-partial",
    0,
    /self-repair is on/,
  );
});

test("catch-up throttles a broker from its start, and always restores the settings", async (cluster) => {
  await cluster.kq(
    "topic create t --replica-assignment 1:2 -c leader.replication.throttled.replicas=0:1,0:2",
  );
  await cluster.kq(
    "config set broker 1 follower.replication.throttled.rate=8000000",
  );
  await cluster.kq(
    "config set broker 1 leader.replication.throttled.rate=9000000",
  );
  const settings = async (): Promise<string> => {
    await cluster.sleep(500);
    return await cluster.kq("config get topic t") +
      await cluster.kq("config get broker 1");
  };
  const before = await settings();
  await cluster.kill([2]);
  await cluster.kq("produce t", `${"x".repeat(600_000)}\n`.repeat(10));
  const line = "broker catch-up 2 --throttle 200KB/s";
  await expect(cluster, `${line} --for 2s`, 5, /broker 2 is offline/);
  equal(await settings(), before);
  const stop = cluster.startInBackground(line);
  match(await settings(), /follower.replication.throttled.replicas/);
  await stop();
  equal(await settings(), before);
  const ended = expect(
    cluster,
    line,
    0,
    /0 of 1 partition in sync, .* left at[^]*broker 2: in sync/,
  );
  await cluster.sleep(500);
  await cluster.restart([2]);
  equal((await cluster.attempt("cluster health")).exitCode, 1);
  await ended;
  equal(await settings(), before);
  doesNotMatch(
    await cluster.kq("config get broker 2"),
    /throttled.rate.*DYNAMIC/,
  );
  await cluster.kq("cluster health");
});

test("topics are created like another, and listed by their last write", async (cluster) => {
  await cluster.fill(
    "t",
    ["a"],
    " -c retention.ms=30d -c segment.ms=1d -c leader.replication.throttled.replicas=*",
  );
  match(
    await cluster.kq("topic create a z --like t -c segment.ms=2d"),
    /^a +3 +2$/m,
  );
  const described = await cluster.kq("topic describe a");
  match(described, /retention.ms=(30d|2592000000)/);
  match(described, /segment.ms=(2d|172800000)/);
  doesNotMatch(described, /throttled/);
  await expect(cluster, "topic create b --like none", 4, /--like none/);
  await expect(cluster, "produce a:2", 0, /a:2 1 /, "x\n");
  await expect(cluster, "produce a:0,2", 2, /expected one partition/);
  await expect(cluster, "produce a:2 -p 1", 2, /different partitions/);
  match(
    (await cluster.attempt("produce a -i ndjson", {
      stdin: '{"partition":7,"value":"x"}',
    })).stderr,
    /--partitioner key/,
  );
  equal(
    await cluster.kq("topic list a t z --sort last-write -o name"),
    "z\nt\na\n",
  );
  await cluster.kill([3, 5]);
  match(
    await expect(cluster, "topic list t --sort last-write", 1, /t: /),
    /unknown/,
  );
});

test("compact status explains duplicates in the active segment", async (cluster) => {
  await cluster.fill("t", ["a", "b"], " -c cleanup.policy=compact");
  await expect(
    cluster,
    "compact status t",
    0,
    /may have duplicate keys: the active segment/,
  );
  await cluster.kq("compact t");
  await expect(cluster, "compact status t", 0, /^$/);
});
