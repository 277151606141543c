// A lag of 0 is not reported as success for a group that has not read everything.

import { deepEqual, equal, match } from "node:assert/strict";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";
import {
  clusterSample,
  POSITION_SUMS,
} from "../../core/broker/monitor/cluster_sample.ts";
import { EndOffsets } from "../../core/broker/monitor/end_offsets.ts";
import { sleep } from "../../core/platform/host/host.ts";
import { JobTurn } from "../../core/platform/host/turns.ts";

Deno.test("wait group --lag counts a partition that was added while the group was stopped", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.fill("t");
    await cluster.kq("offset seek g t latest --execute");
    await cluster.kq("topic alter t --partitions 4");
    await cluster.kq("wait group g --lag 0 --for 5s");
    await cluster.kq("produce t --partition 3", "a\n");
    const { exitCode, stderr } = await cluster.attempt(
      "wait group g --lag 0 --for 2s",
    );
    equal(exitCode, 5);
    match(stderr, /has not committed an offset in t:3/);
    await cluster.kq("wait group g --lag 0 --for 2s --allow-partial");
  }));

Deno.test("an offset past the end of its partition is reported", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t --replica-assignment 5");
    await cluster.kq("offset import - g --exact --execute", "t,0,1\n");
    for (
      const [line, exitCode] of [["wait group g --lag 0", 1], [
        "group describe g",
        0,
      ]] as const
    ) {
      const result = await cluster.attempt(line);
      equal(result.exitCode, exitCode);
      match(result.stderr, /offset 1 is committed in t:0, which ends at 0/);
    }
  }));

Deno.test("group describe shows the lag of a group that is stuck at a corrupt batch", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.fill("t");
    await cluster.kq("offset seek g t 1 --execute");
    await cluster.kq("fault add --api Fetch --topic t --error CORRUPT_MESSAGE");
    const { exitCode, stdout, stderr } = await cluster.attempt(
      "group describe g -o json",
    );
    equal(exitCode, 1);
    match(stderr, /the lag in seconds is unknown/);
    equal(JSON.parse(stdout)[0].lag, 6);
  }));

Deno.test("all commands and the metrics agree on the lag, and Kafka's script keeps its figure", () =>
  CommandCluster.run(async (cluster) => {
    const expect = async (lag: number) => {
      const json = async (line: string) =>
        JSON.parse(await cluster.kq(`${line} -o json`));
      const { broker } = cluster.brokers.broker(4);
      const { positions } = await clusterSample(
        broker,
        new EndOffsets(broker, broker.shares.peers),
        new JobTurn(broker.host.clock),
      );
      deepEqual([
        (await json("group describe g"))[0].lag,
        (await json("group list --lag"))[0].lag,
        (await json("top --once --interval 100ms")).groups[0].lag,
        POSITION_SUMS.lag[1](positions[0]),
      ], [lag, lag, lag, lag]);
      await cluster.kq(`wait group g --lag ${lag} --for 1s`);
      const doctor = await cluster.kq("doctor --only idle-groups");
      equal(Number(/lag of (\d+)/.exec(doctor)?.[1] ?? 0), lag);
    };
    // Broker 4 coordinates the group, so it has local and remote partitions.
    await cluster.kq("topic create t --replica-assignment 4,1,4,1");
    for (const partition of [0, 1]) {
      await cluster.kq(
        `produce t -p ${partition} --transactional-id x`,
        "a\nb\n",
      );
    }
    await cluster.kq("offset seek g t:0,1 2 --execute");
    await expect(0);
    match(
      await cluster.kq("kafka-consumer-groups.sh --describe --group g"),
      /t +0 +2 +3 +1 /,
    );
    for (const partition of [2, 3]) {
      await cluster.kq(`produce t -p ${partition}`, "a\nb\nc\n");
    }
    await expect(6);
    await cluster.kq("topic purge t:2,3 --before 1 --yes");
    await expect(4);
    await cluster.kill([3]);
    match(
      (await cluster.attempt("top --once --interval 100ms")).stdout,
      /! broker 3 is offline/,
    );
  }));

Deno.test("the metric of a group's total lag neither falls nor becomes 0 while a leader is offline", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t --replica-assignment 4,2");
    await cluster.kq("produce t -p 1", "a\nb\nc\n");
    await cluster.kq("offset seek g t:0,1 0 --execute");
    const { broker } = cluster.brokers.broker(4);
    const { clock } = broker.host;
    const total = async (ends: EndOffsets): Promise<number | null> => {
      const sample = await clusterSample(broker, ends, new JobTurn(clock));
      return POSITION_SUMS.lag[1](sample.positions[0]);
    };
    const ends = new EndOffsets(broker, broker.shares.peers);
    equal(await total(ends), 3);
    await cluster.kill([2]);
    for (let scrape = 0; scrape < 3; scrape++) {
      await sleep(clock, 15_000);
      equal(await total(ends), 3);
    }
    // A new group coordinator has never seen that partition's end.
    const newEnds = new EndOffsets(broker, broker.shares.peers);
    equal(await total(newEnds), null);
    await cluster.kq("produce t -p 0", "a\n");
    equal(await total(newEnds), 1);
  }));
