import { deepStrictEqual, ok, rejects, strictEqual } from "node:assert/strict";
import * as fc from "fast-check";
import { backoffMs } from "../platform/base/backoff.ts";
import { sleep } from "../platform/host/host.ts";
import { FakeCluster } from "../testing/fakes/fake_broker.ts";
import { type SimHost, simHost } from "../testing/sim/host.ts";
import { apiKeys } from "../platform/wire/kafka/api_keys.ts";
import { createAdmin } from "./admin.ts";
import { ClusterUnreachableError } from "./client_error.ts";
import { parseBootstrap } from "./client_settings.ts";
import type { Cluster } from "./cluster.ts";
import {
  type ClusterMetadata,
  EMPTY_METADATA,
  mergeMetadata,
  type TopicMetadata,
} from "./metadata.ts";

function clusterOf(
  sim: SimHost,
  bootstrap: string,
  config: Record<string, string> = {},
): Cluster {
  return createAdmin(sim.host, {
    "bootstrap.servers": bootstrap,
    ...config,
  }).cluster;
}

Deno.test("Cluster.callAny() tries the next bootstrap server if one is down", async () => {
  for (let seed = 1; seed < 6; seed++) {
    const sim = simHost(seed);
    const fake = new FakeCluster(sim, 3);
    await sim.run(async () => {
      await fake.broker(2).start();
      const cluster = clusterOf(sim, fake.bootstrap);
      await cluster.refreshNodes(cluster.deadline());
      strictEqual(cluster.metadata.nodes.size, 3);
      cluster.close();
    });
    fake.stop();
  }
});

Deno.test("Cluster.callAny() tries the next bootstrap server if one hangs", async () => {
  for (let seed = 1; seed < 6; seed++) {
    const sim = simHost(seed);
    const fake = new FakeCluster(sim, 3);
    await sim.run(async () => {
      await fake.start();
      for (const id of [1, 3]) {
        fake.broker(id).script(apiKeys.ApiVersions, "silence");
      }
      const cluster = clusterOf(sim, fake.bootstrap);
      await cluster.refreshNodes(cluster.deadline(seed * 1500));
      strictEqual(cluster.metadata.nodes.size, 3);
      cluster.close();
    });
    fake.stop();
  }
});

Deno.test("Cluster.callAny() fails within its timeout, and lists every address it tried", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const cluster = clusterOf(sim, "localhost:1,localhost:2", {
      "default.api.timeout.ms": "3000",
    });
    const startMs = sim.host.clock.monotonicMs();
    await rejects(
      cluster.refreshNodes(cluster.deadline()),
      (error: unknown) => {
        ok(error instanceof ClusterUnreachableError);
        deepStrictEqual([...error.addresses].sort(), [
          "localhost:1",
          "localhost:2",
        ]);
        strictEqual(error.kind, "refused");
        ok(/within 3000 ms: .*connection refused/.test(error.message));
        return true;
      },
    );
    const tookMs = sim.host.clock.monotonicMs() - startMs;
    ok(tookMs > 1500 && tookMs <= 3000, `${tookMs}`);
    cluster.close();
  });
});

Deno.test("Cluster.callAny() names the brokers if its deadline has already passed", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const cluster = clusterOf(sim, "localhost:1");
    await rejects(cluster.refreshNodes(cluster.deadline(-25)), {
      addresses: ["localhost:1"],
      timeoutMs: 0,
      message: /at localhost:1 within 0 ms: the timeout expired before/,
    });
    cluster.close();
  });
});

Deno.test("Cluster.callAny() gives up in time if packets are lost", async () => {
  const sim = simHost(1);
  const fake = new FakeCluster(sim, 1);
  await sim.run(async () => {
    await fake.start();
    sim.net.partition("node", "broker1");
    const cluster = clusterOf(sim, fake.bootstrap);
    const startMs = sim.host.clock.monotonicMs();
    await rejects(cluster.refreshNodes(cluster.deadline(2000)), {
      kind: "timedOut",
    });
    ok(sim.host.clock.monotonicMs() - startMs <= 2100);
    cluster.close();
  });
  fake.stop();
});

Deno.test("Cluster.callAny() keeps the earlier cause only if its last handshake had no time", async () => {
  const timeoutMs = 2000;
  for (
    const [leftMs, message] of [
      [30, /the broker closed the connection/],
      [500, /ApiVersions within \d+ ms/],
    ] as const
  ) {
    const sim = simHost(1);
    const fake = new FakeCluster(sim, 1);
    await sim.run(async () => {
      await fake.start();
      const broker = fake.broker(1);
      broker.script(apiKeys.ApiVersions, "silence", "silence");
      const cluster = clusterOf(sim, fake.bootstrap, {
        "retry.backoff.ms": "0",
        "reconnect.backoff.ms": "0",
      });
      const failing = rejects(
        cluster.refreshNodes(cluster.deadline(timeoutMs)),
        { message },
      );
      await sleep(sim.host.clock, timeoutMs - leftMs);
      broker.stop();
      await broker.start();
      await failing;
      strictEqual(broker.seen(apiKeys.ApiVersions).length, 2);
      cluster.close();
    });
    fake.stop();
  }
});

Deno.test("a request that gets only the rest of a timeout says so", async () => {
  const sim = simHost(1);
  const fake = new FakeCluster(sim, 1);
  await sim.run(async () => {
    await fake.start();
    const cluster = clusterOf(sim, fake.bootstrap);
    await cluster.refreshNodes(cluster.deadline());
    fake.broker(1).script(apiKeys.Metadata, "silence");
    await rejects(cluster.refreshNodes(cluster.deadline(300)), {
      message: /Metadata within 300 ms, the rest of the timeout/,
    });
    cluster.close();
  });
  fake.stop();
});

Deno.test("Cluster reuses the bootstrap connection for the broker it belongs to", async () => {
  const sim = simHost(1);
  const fake = new FakeCluster(sim, 1);
  await sim.run(async () => {
    await fake.start();
    const cluster = clusterOf(sim, fake.bootstrap);
    await cluster.refreshNodes(cluster.deadline());
    await cluster.connectionTo(1, { deadlineMs: cluster.deadline() });
    strictEqual(fake.broker(1).seen(apiKeys.ApiVersions).length, 1);
    cluster.close();
  });
  fake.stop();
});

function topic(topicId: string, leaderEpoch: number): TopicMetadata {
  return {
    name: "t",
    topicId,
    isInternal: false,
    error: null,
    partitions: [{
      topic: "t",
      partition: 0,
      leader: leaderEpoch,
      leaderEpoch,
      replicas: [],
      isr: [],
      offlineReplicas: [],
      error: null,
    }],
  };
}

function metadata(...topics: TopicMetadata[]): ClusterMetadata {
  return { ...EMPTY_METADATA, topics: new Map(topics.map((t) => [t.name, t])) };
}

Deno.test("mergeMetadata() does not go back to an older leader epoch, except for a new topic", () => {
  const cases: [
    known: TopicMetadata,
    response: TopicMetadata,
    leader: number,
  ][] = [
    [topic("a", 5), topic("a", 4), 5],
    [topic("a", 5), topic("a", 5), 5],
    [topic("a", 5), topic("a", 6), 6],
    [topic("a", 5), topic("b", 0), 0],
    [topic("a", 5), topic("a", -1), -1],
  ];
  for (const [known, response, leader] of cases) {
    const merged = mergeMetadata(
      metadata(known),
      metadata(response),
      () => true,
    );
    strictEqual(merged.topics.get("t")!.partitions[0].leader, leader);
  }
});

Deno.test("mergeMetadata() drops topics that are not to be kept", () => {
  const known = metadata(topic("a", 1));
  strictEqual(mergeMetadata(known, metadata(), () => false).topics.size, 0);
  strictEqual(mergeMetadata(known, metadata(), () => true).topics.size, 1);
});

Deno.test("backoffMs() doubles up to its limit, with a jitter of one fifth", async () => {
  await fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 100 }),
      fc.double({ min: 0, max: 0.999, noNaN: true }),
      (failureCount, random) => {
        const ms = backoffMs(
          { firstMs: 100, maxMs: 1000 },
          failureCount,
          () => random,
        );
        const mean = Math.min(100 * 2 ** (failureCount - 1), 1000);
        ok(ms >= mean * 0.8 && ms <= mean * 1.2);
      },
    ),
  );
});

Deno.test("a bootstrap server without a host is localhost, as in Java", () => {
  deepStrictEqual(parseBootstrap([":9092"]), [{
    host: "localhost",
    port: 9092,
  }]);
});

Deno.test("parseBootstrap() rejects items that are not HOST:PORT", () => {
  for (
    const item of [
      "",
      "kafka",
      "kafka:",
      "kafka:0",
      "kafka:65536",
      "a b:1",
      "::1:9092",
    ]
  ) {
    try {
      parseBootstrap([item]);
    } catch (error) {
      strictEqual((error as Error).name, "ConfigError");
      continue;
    }
    throw new Error(`"${item}" was accepted`);
  }
  deepStrictEqual(parseBootstrap(["SASL_SSL://[fe80::1]:9092"]), [
    { host: "fe80::1", port: 9092 },
  ]);
});

Deno.test("Cluster ignores metadata that lists no brokers", async () => {
  const sim = simHost(1);
  const fake = new FakeCluster(sim, 1);
  const early = { respond: () => ({ brokers: [], topics: [] }) };
  await sim.run(async () => {
    await fake.start();
    const cluster = clusterOf(sim, fake.bootstrap);
    fake.broker(1).script(apiKeys.Metadata, early, early);
    await cluster.refreshNodes(cluster.deadline());
    strictEqual(cluster.metadata.nodes.size, 1);
    fake.broker(1).script(apiKeys.Metadata, ...Array(100).fill(early));
    await rejects(
      cluster.refreshNodes(cluster.deadline(2000)),
      /has not received metadata from its controller yet/,
    );
    strictEqual(cluster.metadata.nodes.size, 1);
    cluster.close();
  });
  fake.stop();
});
