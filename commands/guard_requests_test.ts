// The checks before a change send their requests in batches, so a larger job does not take more of them.

import { deepEqual, equal } from "node:assert/strict";
import { withBrokers } from "../core/testing/fixtures/broker_world.ts";
import { runCommand } from "../core/testing/fixtures/command_world.ts";
import { withSites } from "../core/testing/fixtures/mirror_world.ts";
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

/**
 * These commands work on one topic, partition, dead letter or ACL at a time. Their guards must add
 * nothing to the requests that 1.0.0 sent for each. A loader's redrive also reads each source
 * partition to its end, to find newer records.
 */
const REQUESTS_FOR_EACH: Readonly<Record<string, number>> = {
  "mirror promote": 34,
  "topic copy": 3,
  "queue redrive": 5,
  "queue redrive of a loader": 5 + 2,
  "acl remove": 2,
};

async function countItemRequests(
  size: number,
): Promise<Record<string, number>> {
  const counts: Record<string, number> = {};
  await withSites({
    a: {
      "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
      "super.users": "User:ANONYMOUS",
    },
    keys: ["sync.topic.acls.enabled=false"],
  }, async (world) => {
    const { a, b } = world, indexes = [...Array(size).keys()];
    const records = indexes.flatMap((partition) =>
      ["a", "b"].map((key) => JSON.stringify({ key, value: "v", partition }))
    );
    for (const index of indexes) {
      await a.kq(`topic create t${index} --partitions ${size}`);
      await a.write(`t${index}`, records, "-i ndjson");
      await a.kq(
        `offset reset g${index} --topic t${index} --to-earliest --execute`,
      );
      await a.kq(`acl add alice read --topic t${index}`);
    }
    const count = async (name: string, run: () => Promise<unknown>) => {
      counts[name] = 0;
      for (const { brokers: [{ broker }] } of [a, b]) {
        broker.monitoring.onRequest = () => counts[name]++;
      }
      await run();
      for (const { brokers: [{ broker }] } of [a, b]) {
        broker.monitoring.onRequest = null;
      }
    };
    const mirror = world.start();
    await world.caughtUp();
    await mirror.stop();
    await count("mirror promote", () => world.mirror("promote --yes"));

    await a.kq(`topic create c --partitions ${size} -c cleanup.policy=compact`);
    await a.write("c", records, "-i ndjson");
    await count("topic copy", () => a.kq("topic copy t0 c --yes"));

    for (
      const [name, topic, more] of [
        ["queue redrive", "t0", {}],
        ["queue redrive of a loader", "t1", { "kq.loader": null }],
      ] as const
    ) {
      const letters = indexes.map((partition) => {
        const source = {
          topic,
          partition: `${partition}`,
          offset: "0",
          group: "g1",
          ...more,
        };
        const headers = Object.entries(source).map(([key, value]) => ({
          key: `__dlq.errors.${key}`,
          value,
        }));
        return JSON.stringify({ key: "a", value: "v", headers });
      });
      await a.write(`dlq.${topic}`, letters, "-i ndjson");
      await count(
        name,
        () => a.kq(`queue redrive dlq.${topic} --group g1 --source ${topic}`),
      );
    }

    const topics = indexes.map((index) => `--topic t${index}`).join(" ");
    await count("acl remove", () => a.kq(`acl remove alice ${topics} --yes`));
  });
  return counts;
}

Deno.test("guards add no requests for each item to promote, copy, redrive and acl remove", async () => {
  const [small, large] = [
    await countItemRequests(SMALL),
    await countItemRequests(LARGE),
  ];
  deepEqual(
    Object.entries(REQUESTS_FOR_EACH).filter(([name, each]) =>
      large[name] > small[name] + SLACK + each * (LARGE - SMALL)
    ).map(([name]) =>
      `${name}: ${small[name]} requests, and then ${large[name]}`
    ),
    [],
  );
});
