// Empty groups and idle transactional ids accumulate for a week. These tests count how many
// of them one step visits, at one and at ten times the size.

import { deepEqual, equal } from "node:assert/strict";
import { sleep } from "../../platform/host/host.ts";
import { JobTurn } from "../../platform/host/turns.ts";
import { decodeUtf8 } from "../../platform/base/bytes.ts";
import { strimzi } from "../../platform/monitor/kafka_names.ts";
import { mbeanSeries, metricsText } from "../../platform/monitor/prometheus.ts";
import { ZERO_UUID } from "../../platform/wire/kafka/schema.ts";
import type { GroupShard } from "../../coordinators/groups/group_content.ts";
import {
  shardLogOf,
  withTestCoordinator,
} from "../../testing/fixtures/group_fixture.ts";
import {
  FIND_COORDINATOR,
  withShareWorld,
} from "../../testing/fixtures/share_fixture.ts";
import { openTestTransactions } from "../../testing/fixtures/transaction_fixture.ts";
import { simHost } from "../../testing/sim/host.ts";
import { TestBroker, until } from "../../testing/fixtures/broker_fixture.ts";
import { testSteps } from "../../testing/fixtures/step_meter.ts";
import {
  listGroupsRequest,
  listGroupsResponse,
} from "../../platform/wire/kafka/messages/list_groups.ts";
import {
  listTransactionsRequest,
  listTransactionsResponse,
} from "../../platform/wire/kafka/messages/list_transactions.ts";
import { Writer } from "../../platform/wire/writer.ts";
import { groupRows } from "./group_mbeans.ts";
import { shareRows } from "./share_mbeans.ts";

const EXPIRY_CHECK_MS = 65_000;

/** Counts the entries that iterations over a map visit. */
class Visits {
  count = 0;
  longestStep = 0;

  watch(map: Map<string, unknown>): void {
    for (
      const name of ["keys", "values", "entries", Symbol.iterator] as const
    ) {
      const iterate: () => MapIterator<unknown> = map[name].bind(map);
      Object.defineProperty(map, name, {
        value: () =>
          iterate().map((entry) => {
            this.longestStep = Math.max(this.longestStep, ++this.count);
            return entry;
          }),
      });
    }
  }

  readonly endStep = (): void => void (this.count = 0);
}

function addEmptyGroups(shard: GroupShard, count: number): void {
  shard.append(Array.from({ length: count }, (_, i) => ({
    kind: "offsetCommit",
    key: { group: `old${i}`, topic: "jobs", partition: 0 },
    value: {
      offset: 0,
      leaderEpoch: -1,
      metadata: "",
      commitTimestamp: shard.now().wallMs,
      expireTimestamp: -1,
      topicId: ZERO_UUID,
    },
  })));
}

for (const size of [200, 2000]) {
  Deno.test(`leader changes visit none of ${size} empty groups, and expiry 20 per step`, () => {
    const visits = new Visits();
    return withTestCoordinator(
      async ({ coordinator, shard, log }, { host }) => {
        addEmptyGroups(shard, size);
        visits.watch(shard.state.groups);
        const loaded = coordinator.lead(
          shardLogOf(log, { beforeAppend: visits.endStep }),
        );
        const { state, isLoading } = coordinator.findShard(0)!;
        visits.watch(state.groups);
        await loaded;
        await sleep(host.clock, EXPIRY_CHECK_MS - 1000);
        deepEqual([isLoading, state.groups.size, visits.longestStep], [
          true,
          size,
          0,
        ]);
        await sleep(host.clock, 2000);
        deepEqual([state.groups.size, state.offsets.size, visits.longestStep], [
          0,
          0,
          20,
        ]);
      },
      {
        config: {
          "offsets.retention.minutes": 1,
          "offsets.retention.check.interval.ms": EXPIRY_CHECK_MS,
        },
      },
    );
  });

  Deno.test(`the group gauges visit none of ${size} empty groups`, () =>
    withShareWorld(async (world) => {
      await world.member();
      const { broker } = world.broker;
      const shard = broker.groups.shardOf("g");
      addEmptyGroups(shard, size);
      const visits = new Visits();
      visits.watch(shard.state.groups);
      const scrape = metricsText([
        ...mbeanSeries(
          [...groupRows(broker), ...shareRows(broker)],
          strimzi.naming,
        ),
      ]);
      const text =
        (await Array.fromAsync(scrape(new JobTurn(world.host.clock)), (piece) =>
          decodeUtf8(piece))).join("");
      deepEqual(
        ["numgroups", "numgroupsempty", "numgroupsstable", "numoffsets"].map((
          name,
        ) =>
          Number(new RegExp(`_${name} (\\d+)`).exec(text)?.[1])
        ),
        [size + 1, size, 1, size],
      );
      equal(visits.count, 0);
      shard.state.offsets.detach("jobs");
      equal(shard.state.offsets.size, 0);
    }));

  Deno.test(`leader changes and timeout checks visit none of ${size} idle transactional ids, and expiry 100 per step`, async () => {
    const sim = simHost(1);
    await sim.run(async () => {
      const visits = new Visits();
      const { coordinator, shardLog, close } = await openTestTransactions(
        sim.host,
        {
          beforeAppend: visits.endStep,
          config: {
            "transactional.id.expiration.ms": 1000,
            "transaction.remove.expired.transaction.cleanup.interval.ms":
              EXPIRY_CHECK_MS,
          },
        },
      );
      for (let i = 0; i < size; i++) {
        await coordinator.initProducerId({
          transactionalId: `old${i}`,
          transactionTimeoutMs: 1000,
          producerId: -1,
          producerEpoch: -1,
        });
      }
      const loaded = coordinator.lead(shardLog);
      const [{ state, isLoading }] = coordinator.shards();
      visits.watch(state);
      await loaded;
      await sleep(sim.host.clock, EXPIRY_CHECK_MS - 1000);
      deepEqual([isLoading, state.size, visits.longestStep], [true, size, 0]);
      await sleep(sim.host.clock, 2000);
      deepEqual([state.size, visits.longestStep], [0, 100]);
      await close();
    });
  });
}

Deno.test("a listing takes turns, and visits a partition once if it is reloaded in between", () =>
  withShareWorld(async (world) => {
    await world.member();
    await sleep(world.host.clock, 1000);
    const { groups } = world.broker.broker;
    const shards = [...groups.shards()];
    const visited: GroupShard[] = [];
    // Simulated time does not end a turn.
    const { isOver } = JobTurn.prototype;
    JobTurn.prototype.isOver = () => true;
    const listed = groups.visitShards((shard) => visited.push(shard));
    JobTurn.prototype.isOver = isOver;
    equal(visited.length, 1);
    await Promise.all([listed, ...shards.map(({ log }) => groups.lead(log))]);
    deepEqual(visited.map(({ isActive }) => isActive), [false, true, true]);
  }, { broker: { "offsets.topic.num.partitions": 3 } }));

testSteps(
  "encoding the listings, with groups and ids",
  1100,
  async (meter, count) => {
    const test = await TestBroker.start(meter.host, {
      "offsets.topic.num.partitions": 1,
      "offsets.topic.replication.factor": 1,
    });
    await test.createTopic("jobs");
    const { groups, transactions } = test.broker;
    const client = await test.connect();
    await client.call(FIND_COORDINATOR, 2, { key: "g" });
    await until(meter.host, () => groups.findShard(0)?.isActive === true);
    addEmptyGroups(groups.shardOf("g"), count);
    const ids = Array.from({ length: count }, (_, i) => `old${i}`);
    transactions.list = () =>
      Promise.resolve(
        ids.map((transactionalId, producerId) => ({
          transactionalId,
          producerId,
          state: "Empty",
        })),
      );
    const { text } = Writer.prototype;
    Writer.prototype.text = function (...args): void {
      meter.add(1 / 16);
      text.apply(this, args);
    };
    try {
      return await meter.longestStep(async () => {
        const listed = await client.call(
          [listGroupsRequest, listGroupsResponse],
          5,
          {},
        );
        deepEqual(listed.groups.map(({ groupId }) => groupId), ids);
        const { transactionStates } = await client.call(
          [listTransactionsRequest, listTransactionsResponse],
          1,
          { stateFilters: [], producerIdFilters: [] },
        );
        deepEqual(transactionStates.map((each) => each.transactionalId), ids);
      });
    } finally {
      Writer.prototype.text = text;
      await test.stop();
    }
  },
);
