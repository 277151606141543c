// Resolves offset expressions for many partitions in as few requests as possible.

import {
  type OffsetExpression,
  resolveOffset,
} from "../cli/expressions/offset_expression.ts";
import type { Admin } from "../../client/admin.ts";
import { type IsolationLevel, OffsetAt } from "../../client/list_offsets.ts";
import type { TopicPartition } from "../../client/metadata.ts";

interface ResolveOptions {
  readonly isolationLevel: IsolationLevel;
  /** The group's committed offsets; -1 if there is none. */
  readonly stored?: (
    partitions: readonly TopicPartition[],
  ) => Promise<number[]>;
}

const NEEDS_EARLIEST = ["earliest", "beforeEnd", "afterStart", "stored"];
const NEEDS_LATEST = ["latest", "beforeEnd", "afterStart", "time"];

/**
 * Resolves an expression to an offset for each partition, in the same order.
 *
 * @throws {KafkaError} A leader's error for any of the partitions.
 */
export async function resolveOffsets(
  admin: Admin,
  partitions: readonly TopicPartition[],
  expression: OffsetExpression,
  { isolationLevel, stored }: ResolveOptions,
): Promise<number[]> {
  const at = async (isNeeded: boolean, timestampMs: number) => {
    if (!isNeeded) return [];
    const queries = partitions.map(({ topic, partition }) => ({
      topic,
      partition,
      timestampMs,
    }));
    const results = await admin.listOffsets(queries, { isolationLevel });
    return results.map(({ error, value }) => {
      if (error !== null) throw error;
      return value!.offset;
    });
  };
  const { kind } = expression;
  const [earliest, latest, atTime, committed] = await Promise.all([
    at(NEEDS_EARLIEST.includes(kind), OffsetAt.earliest),
    at(NEEDS_LATEST.includes(kind), OffsetAt.latest),
    at(kind === "time", kind === "time" ? expression.timestampMs : 0),
    kind === "stored" && stored !== undefined ? stored(partitions) : [],
  ]);
  const orNone = (offset: number | undefined) =>
    offset === undefined || offset < 0 ? null : offset;
  return await Promise.all(
    partitions.map((_, index) =>
      resolveOffset(expression, {
        earliest: () => Promise.resolve(earliest[index]),
        latest: () => Promise.resolve(latest[index]),
        atTime: () => Promise.resolve(orNone(atTime[index])),
        stored: () => Promise.resolve(orNone(committed[index])),
      })
    ),
  );
}
