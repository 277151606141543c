// A plan for changing group offsets: the current and the target offset of each
// partition.
//
// A target outside a partition's range is clamped to the nearest end, and this is
// reported.

import { addInt64, type Int64 } from "../../platform/base/int64.ts";
import type { OffsetExpression } from "../cli/expressions/offset_expression.ts";
import { UsageError } from "../cli/usage_error.ts";
import type { Admin } from "../../client/admin.ts";
import { inOrder } from "../../client/group/consumer_protocol.ts";
import { exactOffset } from "../../client/group/group_offsets.ts";
import { partitionKey, type TopicPartition } from "../../client/metadata.ts";
import { MINUTE_MS } from "../../platform/base/units.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { groupPositions } from "../groups/group_positions.ts";
import { type Bounds, boundsOf } from "../groups/groups.ts";
import type { ImportedOffset } from "./offset_csv.ts";
import { hasName } from "../inventory/read_errors.ts";

/** The target of an offset change. */
export type OffsetTarget =
  | { readonly kind: "expression"; readonly expression: OffsetExpression }
  /** The committed offset, or the end offset if there is none. */
  | { readonly kind: "current" }
  | { readonly kind: "shift"; readonly count: number }
  /** By group, then by `partitionKey`. */
  | {
    readonly kind: "given";
    readonly offsets: ReadonlyMap<string, ReadonlyMap<string, ImportedOffset>>;
    /** Keeps offsets that are out of range, and so needs no partition leader. */
    readonly isExact: boolean;
  };

/** The selected partitions of a group; `null` for all in which it has offsets. */
export interface OffsetScope {
  readonly group: string;
  readonly partitions:
    | readonly (TopicPartition & Pick<OffsetChange, "newMetadata">)[]
    | null;
}

/** One offset of one group. */
export interface OffsetChange extends TopicPartition {
  readonly group: string;
  /** `null` if nothing is committed. */
  readonly old: Int64 | null;
  /** The requested offset, which may be out of the partition's range. */
  readonly wanted: Int64 | null;
  /** The resulting offset; `null` on failure. */
  readonly new: Int64 | null;
  readonly newMetadata?: string;
  /** The unread offsets that the group skips because the target is negative, beyond the end or in the future. */
  readonly skipped?: { readonly count: number; readonly cause: string };
  /** The partition's start and end offsets, if the plan has read them. */
  readonly range?: { readonly start: number; readonly end: number };
  readonly error: Error | null;
}

/** Plans a change of offsets, group by group. */
export async function planOffsets(
  admin: Admin,
  scopes: readonly OffsetScope[],
  target: OffsetTarget,
): Promise<OffsetChange[]> {
  const stored = await committedOffsets(admin, scopes);
  const places = scopes.flatMap(({ group, partitions }) => {
    const old = stored.get(group)!;
    const chosen = partitions ?? inOrder(old.values());
    return chosen.map(({ topic, partition }) => {
      const place = { topic, partition };
      const found = old.get(partitionKey(place));
      const isCommitted = found !== undefined && found.offset >= 0;
      const given = target.kind === "given"
        ? target.offsets.get(group)!.get(partitionKey(place))
        : undefined;
      // Metadata describes the position at which it was committed.
      const stays = isCommitted &&
        (target.kind === "current" || given?.offset === exactOffset(found));
      const newMetadata = given?.newMetadata ??
        (stays && found.metadata ? found.metadata : undefined);
      return {
        group,
        ...place,
        old: isCommitted ? exactOffset(found) : null,
        ...newMetadata !== undefined && { newMetadata },
      };
    });
  });
  if (target.kind === "given" && target.isExact) {
    const topics = await admin.describeTopics([
      ...new Set(places.map(({ topic }) => topic)),
    ]);
    const topicOf = new Map(topics.map((topic) => [topic.name, topic]));
    return places.map((place) => {
      const { partitions, error } = topicOf.get(place.topic)!;
      const { offset } = target.offsets.get(place.group)!.get(
        partitionKey(place),
      )!;
      return place.partition < partitions.length
        ? { ...place, wanted: offset, new: offset, error: null }
        : {
          ...place,
          wanted: null,
          new: null,
          error: partitionError(place, error),
        };
    });
  }
  const unique = [
    ...new Map(places.map((place) => [partitionKey(place), place])).values(),
  ];
  const [bounds, times] = await Promise.all([
    boundsOf(admin, unique),
    offsetsAtTime(admin, unique, target),
  ]);
  const nowMs = admin.cluster.host.clock.wallMs();
  return places.map((place): OffsetChange => {
    const limits = bounds.get(partitionKey(place))!;
    if (limits.start === null || limits.end === null) {
      const error = partitionError(place, limits.error);
      return { ...place, wanted: null, new: null, error };
    }
    const atTime = times.get(partitionKey(place)) ?? limits.end;
    const wanted = atTime instanceof Error
      ? atTime
      : wantedOffset(place, target, {
        start: limits.start,
        end: limits.end,
        error: null,
        atTime,
      });
    if (wanted instanceof Error) {
      return { ...place, wanted: null, new: null, error: wanted };
    }
    const offset = wanted < limits.start
      ? limits.start
      : wanted > limits.end
      ? limits.end
      : Number(wanted);
    const cause = suspectCause(target, wanted > limits.end, nowMs);
    const count = cause !== null && place.old !== null
      ? offset - Math.max(Number(place.old), limits.start)
      : 0;
    return {
      ...place,
      wanted,
      new: offset,
      ...count > 0 && { skipped: { count, cause: cause! } },
      range: { start: limits.start, end: limits.end },
      error: null,
    };
  });
}

/** Why a target may be a slip that moves a group forward; `null` if it is none. */
function suspectCause(
  target: OffsetTarget,
  isBeyondEnd: boolean,
  nowMs: number,
): string | null {
  // The user has named the direction of a shift.
  if (target.kind === "shift") return null;
  if (isBeyondEnd) return "the offset is beyond the end";
  if (target.kind !== "expression") return null;
  const { expression } = target;
  if (expression.kind === "beforeEnd") {
    return "a negative offset counts back from the end";
  }
  return expression.kind === "time" &&
      expression.timestampMs > nowMs + MINUTE_MS
    ? "the time is in the future"
    : null;
}

function partitionError(
  { topic, partition }: TopicPartition,
  reason: Error | null,
): Error {
  const isMissing = reason === null ||
    hasName(reason, "UNKNOWN_TOPIC_OR_PARTITION");
  return isMissing
    ? new KafkaError(
      "UNKNOWN_TOPIC_OR_PARTITION",
      `partition ${partition} of topic ${topic} does not exist`,
    )
    : reason;
}

async function committedOffsets(
  admin: Admin,
  scopes: readonly OffsetScope[],
) {
  const found = await groupPositions(admin, scopes.map(({ group }) => group));
  return new Map(found.map(({ group, value, error }) => {
    if (error !== null) throw error;
    return [
      group,
      new Map(value!.map((offset) => [partitionKey(offset), offset])),
    ];
  }));
}

/**
 * Each partition's offset at the requested time, or its error. Partitions whose records
 * are all older are omitted.
 */
async function offsetsAtTime(
  admin: Admin,
  partitions: readonly TopicPartition[],
  target: OffsetTarget,
): Promise<Map<string, number | Error>> {
  const offsets = new Map<string, number | Error>();
  if (target.kind !== "expression") return offsets;
  const { expression } = target;
  if (expression.kind !== "time" || partitions.length === 0) return offsets;
  // Negative timestamps have special meanings, such as the end offset.
  const timestampMs = Math.max(expression.timestampMs, 0);
  const found = await admin.listOffsets(
    partitions.map(({ topic, partition }) => ({
      topic,
      partition,
      timestampMs,
    })),
  );
  for (const { topic, partition, value, error } of found) {
    const offset = error ?? value!.offset;
    if (offset !== -1) offsets.set(partitionKey({ topic, partition }), offset);
  }
  return offsets;
}

function wantedOffset(
  place: TopicPartition & {
    readonly group: string;
    readonly old: Int64 | null;
  },
  target: OffsetTarget,
  limits: Bounds & {
    readonly start: number;
    readonly end: number;
    readonly atTime: number;
  },
): Int64 | Error {
  switch (target.kind) {
    case "current":
      return place.old ?? limits.end;
    case "shift":
      return place.old === null
        ? new UsageError(
          "--shift-by needs a committed offset, and there is none",
        )
        : addInt64(place.old, target.count);
    case "given":
      return target.offsets.get(place.group)!.get(partitionKey(place))!.offset;
    case "expression": {
      const { expression } = target;
      switch (expression.kind) {
        case "earliest":
          return limits.start;
        case "latest":
          return limits.end;
        case "offset":
          return expression.offset;
        case "beforeEnd":
          return limits.end - expression.count;
        case "afterStart":
          return limits.start + expression.count;
        case "time":
          return limits.atTime;
        case "stored":
          return place.old ?? limits.start;
      }
    }
  }
}
