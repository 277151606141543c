// The checks before a change send their requests in batches, so a larger job does not take more of them.

import { deepEqual, equal } from "node:assert/strict";
import { withBrokers } from "../core/testing/fixtures/broker_world.ts";
import { runCommand } from "../core/testing/fixtures/command_world.ts";
import { loadLazyModules } from "../core/testing/lazy_modules.ts";

await loadLazyModules();

const SMALL = 2, LARGE = 12;
/** Retries and metadata refreshes vary a little. */
const SLACK = 4;
/** `apply` changes each topic by itself, and the check of tombstones reads each partition. */
const ONE_FOR_EACH: readonly string[] = ["an applied retention", "tombstones"];

/** Each job has `size` topics of `size` partitions, and `size` records in its input. */
function jobsOf(
  size: number,
  nowMs: number,
): Record<string, { line: string; stdin?: string }> {
  const each = (text: (index: number) => string): string[] =>
    Array.from({ length: size }, (_, index) => text(index));
  const records = (fields: object): string =>
    each((index) => JSON.stringify({ key: `k${index}`, value: "v", ...fields }))
      .join("\n");
  const applied = (topic: object): string =>
    JSON.stringify({
      topics: each((index) => `t${index}`).map((name) => ({ name, ...topic })),
    });
  return {
    "a shorter retention": {
      line: "topic alter -r t.* -c retention.ms=60000 --yes",
    },
    "a broker's shorter retention": {
      line: "config set broker 1 log.retention.ms=60000 --yes",
    },
    "an applied retention": {
      line: "apply - --yes",
      stdin: applied({ partitions: size, config: { "retention.ms": 30_000 } }),
    },
    "an offset beyond the end": {
      line: `offset reset g ${
        each((index) => `--topic t${index}`).join(" ")
      } --to-offset 999 --execute --force`,
    },
    "old timestamps": {
      line: "produce t0 -i ndjson --yes",
      stdin: records({ timestamp: nowMs - 3_600_000 }),
    },
    "tombstones": {
      line: "produce c0 -i ndjson",
      stdin: records({ value: null }),
    },
    "plain JSON": { line: "produce t1", stdin: records({}) },
    "more partitions of compacted topics": {
      line: `topic alter -r c.* --partitions ${size + 1} --yes`,
    },
    "a purge": { line: "topic purge t1 --all --yes" },
    "a deletion": { line: "topic delete -r t.* --yes" },
  };
}

async function countRequests(size: number): Promise<Record<string, number>> {
  const counts: Record<string, number> = {};
  await withBrokers(1, async (world) => {
    const host = world.host(1);
    const kq = async (line: string, stdin?: string): Promise<void> => {
      const { exitCode, stderr } = await runCommand([
        ...line.split(" "),
        "-b",
        "b1:9092",
      ], { host, stdin });
      equal(exitCode, 0, `${line}: ${stderr}`);
    };
    const stdin = Array.from(
      { length: 4 * size },
      (_, index) => JSON.stringify({ key: `k${index}`, value: "v" }),
    ).join("\n");
    for (let index = 0; index < size; index++) {
      await kq(`topic create t${index} --partitions ${size}`);
      await kq(
        `topic create c${index} --partitions ${size} -c cleanup.policy=compact`,
      );
      for (const name of [`t${index}`, `c${index}`]) {
        await kq(`produce ${name} -i ndjson`, stdin);
      }
      await kq(`offset reset g --topic t${index} --to-earliest --execute`);
    }
    for (
      const [name, { line, stdin }] of Object.entries(
        jobsOf(size, Math.floor(host.clock.wallMs())),
      )
    ) {
      counts[name] = 0;
      world.broker(1).broker.monitoring.onRequest = () => counts[name]++;
      await kq(line, stdin);
    }
  });
  return counts;
}

Deno.test("a guard's requests do not grow with the topics, partitions or records of its job", async () => {
  const [small, large] = [
    await countRequests(SMALL),
    await countRequests(LARGE),
  ];
  deepEqual(
    Object.keys(small).filter((name) =>
      large[name] >
        small[name] + SLACK + (ONE_FOR_EACH.includes(name) ? LARGE - SMALL : 0)
    )
      .map((name) =>
        `${name}: ${small[name]} requests, and then ${large[name]}`
      ),
    [],
  );
});
