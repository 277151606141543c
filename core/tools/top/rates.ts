// Computes what kq top shows from two samples. An unknown value is `null`, never 0.

import type { MbeanValues } from "../../client/admin/mbeans.ts";
import { partitionKey } from "../../client/metadata.ts";
import { formatAddress } from "../../platform/rpc/client.ts";
import { sumOf } from "../groups/groups.ts";
import type { Offsets, Sample } from "./sample.ts";

export type Activity = ReturnType<typeof activityOf>;

/** @param earlier An older sample for groups, which commit only periodically. */
export function activityOf(before: Sample, now: Sample, earlier = before) {
  const { clusterId, nodes, topics } = now.metadata;
  const partitions = [...topics.values()].flatMap((each) => each.partitions);
  const span = new Span(before, now);
  return {
    time: new Date(now.timeMs).toISOString(),
    clusterId,
    partitionCount: partitions.length,
    unavailableCount:
      partitions.filter(({ leader }) => !nodes.has(leader)).length,
    underReplicatedCount:
      partitions.filter(({ isr, replicas }) => isr.length < replicas.length)
        .length,
    problems: now.problems,
    offlineBrokers: [...new Set(partitions.flatMap(({ replicas }) => replicas))]
      .filter((id) => !nodes.has(id)).sort((a, b) => a - b),
    brokers: [...nodes.values()].map((node) => {
      const { id } = node;
      const led = partitions.filter(({ leader }) => leader === id);
      return {
        name: formatAddress(node),
        broker: id,
        leaderCount: led.length,
        ...span.flow(led.map(partitionKey), [id], ""),
        loopBusyShare: span.counted([id], "Process/", "LoopBusySeconds"),
        residentBytes: span.highest([id], "Process/", "ResidentBytes"),
      };
    }),
    topics: [...topics.values()].map(({ name, isInternal, partitions }) => ({
      name,
      isInternal,
      partitionCount: partitions.length,
      ...span.flow(partitions.map(partitionKey), [...nodes.keys()], name),
    })),
    groups: groupRows(earlier, before, now),
    requests: requestRows(span, now),
  };
}

function groupRows(earlier: Sample, before: Sample, now: Sample) {
  return [...now.groups.value].map(([name, group]) => {
    const since = earlier.groups.value.get(name)?.positions.size
      ? earlier
      : before;
    const ms = now.groups.atMs - since.groups.atMs;
    const changed = (field: "positions" | "lags") =>
      changes(
        [...group[field].keys()],
        since.groups.value.get(name)?.[field] ?? new Map(),
        group[field],
      );
    return {
      name,
      state: group.state,
      memberCount: group.memberCount,
      recordsPerSecond: perSecond(changed("positions").map(forward), ms),
      lag: group.lag,
      lagPerSecond: perSecond(changed("lags"), ms),
    };
  });
}

function requestRows(span: Span, { beans }: Sample) {
  const ids = [...beans.value.keys()];
  const names = [...beans.value.values()].flat()
    .filter(({ keys, attributes }) => keys.request && attributes.Count !== 0)
    .map(({ keys }) => keys.request);
  return [...new Set(names)].map((name) => ({
    name,
    requestsPerSecond: span.counted(ids, `TotalTimeMs/${name}`, "Count"),
    p50Ms: span.highest(ids, `TotalTimeMs/${name}`, "50thPercentile"),
    p99Ms: span.highest(ids, `TotalTimeMs/${name}`, "99thPercentile"),
    localP99Ms: span.highest(ids, `LocalTimeMs/${name}`, "99thPercentile"),
  }));
}

/** The interval between two samples. A bean is named `NAME/TOPIC` or `NAME/REQUEST`. */
class Span {
  readonly #former;
  readonly #current;

  constructor(readonly before: Sample, readonly now: Sample) {
    this.#former = indexOf(before);
    this.#current = indexOf(now);
  }

  /** @param topic `""` for all. */
  flow(partitions: string[], brokers: number[], topic: string) {
    const [from, to] = [this.before.ends, this.now.ends];
    const records = changes(partitions, from.value, to.value).map(forward);
    const bytes = (name: string) =>
      this.counted(brokers, `${name}/${topic}`, "Count");
    return {
      recordsPerSecond: perSecond(records, to.atMs - from.atMs),
      bytesInPerSecond: bytes("BytesInPerSec"),
      bytesOutPerSecond: bytes("BytesOutPerSec"),
    };
  }

  /** A counter's total rate on these brokers; a bean is created on first use. */
  counted(brokers: number[], bean: string, attribute: string): number | null {
    const risen = brokers.map((id) => {
      const [from, to] = [this.#former, this.#current].map((all) =>
        all.has(id) ? Number(all.get(id)!.get(bean)?.[attribute] ?? 0) : NaN
      );
      return forward(to - from);
    });
    if (risen.includes(null)) return null;
    return perSecond(risen, this.now.beans.atMs - this.before.beans.atMs);
  }

  highest(brokers: number[], bean: string, attribute: string): number | null {
    const values = brokers
      .map((id) => this.#current.get(id)?.get(bean)?.[attribute])
      .filter((value) => typeof value === "number");
    return values.length === 0 ? null : rounded(Math.max(...values));
  }
}

function indexOf({ beans }: Sample) {
  const entry = ({ keys, attributes }: MbeanValues) => {
    const { type, name = type, topic, request } = keys;
    const bean = `${name}/${topic ?? request ?? ""}`;
    return [bean, attributes] as const;
  };
  return new Map(
    [...beans.value].map(([id, all]) => [id, new Map(all.map(entry))]),
  );
}

function changes(keys: string[], from: Offsets, to: Offsets) {
  return keys.map((key) =>
    from.has(key) && to.has(key) ? to.get(key)! - from.get(key)! : null
  );
}

/** A counter that decreased has started over: after a restart, a reset, or a recreated topic. */
function forward(change: number | null): number | null {
  return change !== null && change >= 0 ? change : null;
}

function perSecond(counts: (number | null)[], ms: number): number | null {
  const sum = sumOf(counts);
  return sum === null || ms <= 0 ? null : rounded(1000 * sum / ms);
}

function rounded(value: number): number {
  return Math.round(1000 * value) / 1000;
}
