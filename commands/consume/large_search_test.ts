// A search in time order: of more than it can hold, of many partitions, and through a failover.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import {
  CommandCluster,
  LAYOUT,
} from "../../core/testing/scenarios/commands/world.ts";

interface Layout {
  readonly partitionCount: number;
  readonly count: number;
  readonly valueBytes: number;
  readonly flags?: string;
}

/** Writes records to the partitions of `t` in turn, with their number as the key. @returns The keys. */
async function fill(
  cluster: CommandCluster,
  { partitionCount, count, valueBytes, flags = "" }: Layout,
): Promise<string[]> {
  const startMs = Math.floor(cluster.terminal.host.clock.wallMs()) - count;
  const keys = Array.from({ length: count }, (_, id) => `${id}`);
  const lines = keys.map((key, id) =>
    JSON.stringify({
      partition: id % partitionCount,
      timestamp: startMs + id,
      key,
      value: (id % 3 === 0 ? "failed" : "ok").padEnd(valueBytes),
    })
  );
  await cluster.kq(`produce t -i ndjson${flags}`, lines.join("\n"));
  return keys;
}

function linesOf(text: string): string[] {
  return text.split("\n").slice(0, -1);
}

Deno.test("--by-time merges more than it can hold, without a gap or a repeat", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t -p 50 -r 1");
    const keys = await fill(cluster, {
      partitionCount: 50,
      count: 450,
      valueBytes: 100_000,
      flags: " -z zstd -X batch.size=1000000",
    });
    deepEqual(linesOf(await cluster.kq("consume t --by-time -f %k\\n")), keys);
  }));

Deno.test("--by-time fetches many partitions in a request, also with large batches", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq(
      `topic create t --replica-assignment ${Array(200).fill(1)}`,
    );
    const keys = await fill(cluster, {
      partitionCount: 200,
      count: 200,
      valueBytes: 30_000,
    });
    let requestCount = 0;
    const { stdout } = await cluster.attempt(
      "consume t --by-time -n 10 -f %k\\n",
      { beforeWrite: () => Promise.resolve(void requestCount++) },
    );
    deepEqual(linesOf(stdout), keys.slice(0, 10));
    ok(requestCount < 30, `${requestCount} requests`);
  }));

Deno.test("a record that cannot be decoded fails only the page that reaches it", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t -p 2");
    await cluster.kq("produce t -p 1", "a\nb\na\n");
    await cluster.kq("produce t -p 0", "a\n\0\0\0\0\x63\x02\n");
    const search = "consume t --by-time --grep a";
    const page = await cluster.attempt(`${search} -n 3`);
    deepEqual([page.exitCode, page.stdout], [0, "a\na\na\n"]);
    match(page.stderr, /found 3 in 4 records \(4 B\)[^]*--resume t:0:1,1:3/);
    const next = await cluster.attempt(`${search} --resume t:0:1,1:3`);
    equal(next.exitCode, 1);
    match(next.stderr, /t:0 at offset 1: .*no schema 99/);
  }));

Deno.test("the console's search continues through a failover, and fails if no replica is left", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq(`topic create t ${LAYOUT}`);
    const keys = await fill(cluster, {
      partitionCount: 3,
      count: 900,
      valueBytes: 10_000,
      flags: " -X batch.size=50000",
    });
    /** Kills brokers before a request. */
    const search = async (killed: readonly number[], at: number) => {
      let requestCount = 0;
      const result = await cluster.attempt("consume", {
        call: {
          command: "consume",
          args: ["t"],
          flags: { grep: "failed", since: "1h", "by-time": true },
        },
        beforeWrite: () => {
          if (++requestCount === at) {
            for (const id of killed) cluster.brokers.kill(id);
          }
          return Promise.resolve();
        },
      });
      const rows: { key: string }[] = JSON.parse(result.stdout);
      const found = rows.map(({ key }) => key).sort();
      return { ...result, found, requestCount };
    };
    const expected = keys.filter((_, id) => id % 3 === 0).sort();
    const whole = await search([], 0);
    deepEqual(whole.found, expected);
    const leaderOf = () =>
      cluster.brokers.broker(1).broker.cluster.image.topics.get("t")!
        .partitions[2].leader;
    // Each partition needs five fetches.
    const at = whole.requestCount - 12;
    for (const leader of [3, 5]) {
      equal(leaderOf(), leader);
      const { exitCode, found, stderr } = await search([leader], at);
      deepEqual([exitCode, found], [0, expected], stderr);
      match(stderr, /found 300 in 900 records/);
      ok(leaderOf() !== leader, "The search has waited for the new leader");
      await cluster.restart([leader]);
    }
    const { exitCode, stderr } = await search([3, 5], at);
    ok(exitCode !== 0);
    match(stderr, /incomplete: could not read t:2 offsets [1-9]\d* to 299/);
  }));
