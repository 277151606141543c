import { doesNotMatch, match } from "node:assert/strict";
import { createProducer } from "../../client/producer.ts";
import { sleep } from "../../platform/host/host.ts";
import { withThreeNodes } from "../../testing/fixtures/three_nodes.ts";

const SYNC_MS = 40;

Deno.test("fsync shows the sync time, and names write.caching only while clients wait for the disk", () =>
  withThreeNodes(async ({ kq, world }) => {
    const { host } = world;
    await kq("topic create synced --replica-assignment 1 -c flush.messages=1");
    await kq(
      "topic create cached --replica-assignment 1 -c write.caching=true",
    );
    world.machine(1).disk.syncDelayMs = SYNC_MS;
    const producer = createProducer(host, {
      "bootstrap.servers": "n1:9092",
      "linger.ms": "0",
    });
    const reportAfter = async (topic: string, pauseMs: number) => {
      const endMs = host.clock.monotonicMs() + 60_000;
      while (host.clock.monotonicMs() < endMs) {
        await producer.send({ topic, value: "v" });
        await sleep(host.clock, pauseMs);
      }
      return (await kq("doctor --only fsync")).stdout;
    };
    const occasional = await reportAfter("synced", 500);
    match(occasional, /^fsync: an fsync takes 40\.\d ms on broker 1 \(p99 /);
    doesNotMatch(occasional, /write\.caching/);
    doesNotMatch(await reportAfter("cached", SYNC_MS), /write\.caching/);
    match(
      await reportAfter("synced", 0),
      /^fsync: clients of broker 1 .* about 25 writes\/s.*write\.caching=true/m,
    );
    const { stdout } = await kq("doctor --only fsync,clocks");
    match(stdout, /write\.caching/);
    doesNotMatch(stdout, /an fsync takes/);
    await producer.close();
  }, () => ({ "min.insync.replicas": 1 })));
