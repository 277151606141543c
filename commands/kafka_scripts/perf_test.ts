import { deepEqual, doesNotMatch, equal, match } from "node:assert/strict";
import { encodeUtf8 } from "../../core/platform/base/bytes.ts";
import { writeFileUnsynced } from "../../core/platform/host/replace_file.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import {
  type BrokerWorld,
  withBrokers,
} from "../../core/testing/fixtures/broker_world.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";
import { runScript } from "../../core/tools/cli/run_script.ts";
import { commands } from "../mod.ts";
import { kafkaScripts } from "./mod.ts";

await loadLazyModules();

const PRODUCE = "kafka-producer-perf-test.sh --topic t --num-records 20";
const CONSUME = "kafka-consumer-perf-test.sh --messages 20";

async function printed(
  world: BrokerWorld,
  line: string,
  exitCode: number = 0,
): Promise<string> {
  const process = new FakeProcess({});
  const code = await runScript(
    [...line.split(" "), "--bootstrap-server", world.bootstrap],
    { host: world.host(1), process, table: commands },
    kafkaScripts,
  );
  equal(code, exitCode, process.stderr);
  return process.stdout;
}

Deno.test("the producer benchmark sends payloads and transactions, and prints metrics", () =>
  withBrokers(1, async (world) => {
    await world.createTopic("t", [1]);
    writeFileUnsynced(world.host(1).disk, "/data/values", encodeUtf8("a;é;"));
    match(
      await printed(
        world,
        `${PRODUCE} --payload-file /data/values --payload-delimiter ; --warmup-records 5 --print-metrics --producer-props client.id=p no.such=1`,
      ),
      /^20 records sent.*\n15 steady state records sent[^]*\nproducer-metrics:record-send-total:\{client-id=p\} +: 20\.000\n/,
    );
    await printed(
      world,
      `${PRODUCE} --payload-monotonic --throughput 10 --transaction-duration-ms 500`,
    );
    const values = (await printed(
      world,
      "kafka-console-consumer.sh --topic t --from-beginning --max-messages 40 --isolation-level read_committed",
    )).split("\n");
    deepEqual(new Set(values.slice(0, 20)), new Set(["a", "é"]));
    deepEqual(values.slice(20, 40).map(Number), [...Array(20).keys()]);
    // Each transaction adds a marker.
    match(
      await printed(world, "kafka-get-offsets.sh --topic t"),
      /^t:0:4[345]\n/,
    );
  }, { overridesOf: () => ({ "transaction.state.log.num.partitions": 1 }) }));

Deno.test("the consumer benchmark continues at the offsets of its group", () =>
  withBrokers(1, async (world) => {
    await world.createTopic("t", [1]);
    await printed(world, PRODUCE);
    const inGroup =
      `${CONSUME} --topic t --group g --timeout 8000 --threads 2 --fetch-size 9000`;
    match(
      await printed(world, `${inGroup} --print-metrics`),
      /, 20, [^]*records-consumed-total.* : 20\.000/,
    );
    match(await printed(world, inGroup, 1), /, 0\.0000, 0\.0000, 0, /);
    match(
      await printed(world, `${CONSUME} --include t.* --timeout 30s`),
      /, 20, /,
    );
  }));

Deno.test("the consumer benchmark reports no negative fetch time during a rebalance", () =>
  withBrokers(1, async (world) => {
    await world.createTopic("t", [1]);
    await printed(world, PRODUCE);
    // As on a real machine, time passes between two readings of the clock.
    const { clock } = world.host(1);
    const wallMs = clock.wallMs.bind(clock);
    let readings = 0;
    clock.wallMs = () => wallMs() + readings++;
    doesNotMatch(
      await printed(
        world,
        `${CONSUME} --topic t --group g --show-detailed-stats --reporting-interval 1`,
      ),
      /, -\d/,
    );
  }, { overridesOf: () => ({ "group.initial.rebalance.delay.ms": 1000 }) }));
