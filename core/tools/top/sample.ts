// One kq top sample of a cluster's counters. Two samples give rates.

import type { Admin } from "../../client/admin.ts";
import type { MbeanValues } from "../../client/admin/mbeans.ts";
import { asError } from "../../client/client_error.ts";
import { OffsetAt } from "../../client/list_offsets.ts";
import {
  type ClusterMetadata,
  partitionKey,
  type TopicPartition,
} from "../../client/metadata.ts";
import { SHARE } from "../groups/group_positions.ts";
import { groupLags } from "../groups/group_lags.ts";
import { isHidden, totalLag } from "../groups/groups.ts";
import { ifAvailable } from "../topics/replica_status.ts";

/** By `partitionKey`; unknown offsets are omitted. */
export type Offsets = ReadonlyMap<string, number>;

interface GroupSample {
  readonly state: string;
  readonly memberCount: number;
  /** A share group finishes records out of order, so its position is the end offset minus its lag. */
  readonly positions: Offsets;
  readonly lags: Offsets;
  /** `null` if the lag of any partition is unknown. */
  readonly lag: number | null;
}

/** A value, and its time on the monotonic clock. */
interface Timed<T> {
  readonly atMs: number;
  readonly value: T;
}

export interface Sample {
  readonly timeMs: number;
  readonly metadata: ClusterMetadata;
  readonly ends: Timed<Offsets>;
  readonly groups: Timed<ReadonlyMap<string, GroupSample>>;
  /** By broker; empty for brokers other than kq. */
  readonly beans: Timed<ReadonlyMap<number, readonly MbeanValues[]>>;
  /** The requests that failed. */
  readonly problems: readonly string[];
}

const BEANS = [
  "kq:type=Process",
  "kafka.server:type=BrokerTopicMetrics,name=BytesInPerSec,*",
  "kafka.server:type=BrokerTopicMetrics,name=BytesOutPerSec,*",
  "kafka.network:type=RequestMetrics,name=TotalTimeMs,*",
  "kafka.network:type=RequestMetrics,name=LocalTimeMs,*",
];

type Complain = (error: unknown) => void;

/** @throws {ClusterUnreachableError} All other errors are listed in the sample's problems. */
export async function takeSample(admin: Admin): Promise<Sample> {
  const { cluster } = admin;
  const { clock } = cluster.host;
  const deadlineMs = cluster.deadline();
  await cluster.fetchMetadata(null, { deadlineMs, keep: () => false });
  const { metadata } = cluster;
  const partitions = [...metadata.topics.values()].flatMap((each) =>
    each.partitions
  );
  const led = partitions.filter(({ leader }) => metadata.nodes.has(leader));
  const problems = new Map<string, string>();
  const of = (part: string): Complain => (error) =>
    problems.set(part, `${part}: ${asError(error).message}`);
  // Use the request time: most brokers respond at once, however long the slowest takes.
  const timed = async <T>(asked: Promise<T>) => ({
    atMs: clock.monotonicMs(),
    value: await asked,
  });
  const [ends, beans, groups] = await Promise.all([
    timed(offsetsAt(admin, led, OffsetAt.latest, of("offsets"))),
    timed(beansOf(admin, [...metadata.nodes.keys()], of("metrics"))),
    timed(groupsOf(admin, of("groups"))),
  ]);
  if (led.length < partitions.length) {
    problems.set(
      "lag",
      "lag and rates leave out the partitions without a leader",
    );
  }
  const found = { metadata, ends, groups, beans };
  return { ...found, timeMs: clock.wallMs(), problems: [...problems.values()] };
}

async function offsetsAt(
  admin: Admin,
  partitions: readonly TopicPartition[],
  timestampMs: number,
  complain: Complain,
): Promise<Offsets> {
  const offsets = new Map<string, number>();
  const queries = partitions.map((each) => ({ ...each, timestampMs }));
  for (const each of await admin.listOffsets(queries)) {
    if (each.value === null) complain(each.error);
    else offsets.set(partitionKey(each), each.value.offset);
  }
  return offsets;
}

async function beansOf(admin: Admin, ids: number[], complain: Complain) {
  const beans = new Map<number, MbeanValues[]>();
  await Promise.all(ids.map(async (id) => {
    try {
      const found = await ifAvailable(admin.readMbeans(id, BEANS));
      if (found.length > 0) beans.set(id, found);
    } catch (error) {
      complain(error);
    }
  }));
  return beans;
}

async function groupsOf(admin: Admin, complain: Complain) {
  const groups = new Map<string, GroupSample>();
  try {
    const names = (await admin.listGroups()).map(({ group }) => group);
    for (const found of await groupLags(admin, names, "skip")) {
      if (found.error !== null) {
        complain(found.error);
        continue;
      }
      const { group, state, members, type } = found.group;
      const positions = new Map<string, number>();
      const lags = new Map<string, number>();
      for (const row of found.partitions) {
        const { committed, end, lag, error } = row;
        if (error !== undefined && !isHidden(row)) complain(error);
        if (lag === null || end === null) continue;
        lags.set(partitionKey(row), lag);
        if (committed === null) continue;
        positions.set(
          partitionKey(row),
          type === SHARE ? end - lag : Number(committed),
        );
      }
      groups.set(group, {
        state,
        memberCount: members.length,
        positions,
        lags,
        lag: totalLag(found.partitions),
      });
    }
  } catch (error) {
    complain(error);
  }
  return groups;
}
