// Checks that every acknowledged record is stored, once and in order.

import { pollUntil } from "../../../core/testing/wait_until.ts";
import type {
  ReadRecord,
  VerifiedConsumer,
} from "../../harness/java/java_programs.ts";

const READ_MAX_MS = 60_000;

/** Records by partition and offset, without duplicates. */
function byPlace(records: readonly ReadRecord[]): ReadRecord[] {
  const places = new Map(
    records.map((each) => [`${each.partition} ${each.offset}`, each]),
  );
  return [...places.values()].sort((a, b) =>
    a.partition - b.partition || a.offset - b.offset
  );
}

/**
 * Waits until a group has read all that was acknowledged.
 *
 * @returns The records read, and a summary of the counts; reports violations to
 * `problem`.
 */
export async function checkKept(
  acknowledged: readonly string[],
  consumer: VerifiedConsumer,
  problem: (text: string) => void,
): Promise<{ readonly records: readonly ReadRecord[]; readonly is: string }> {
  const lost = () => {
    const read = new Set(consumer.records().map(({ value }) => value));
    return acknowledged.filter((value) => !read.has(value));
  };
  await pollUntil(() => lost().length === 0, {
    timeoutMs: READ_MAX_MS,
    intervalMs: 500,
  });
  const missing = lost();
  const read = consumer.records();
  const records = byPlace(read);
  const doubleCount = records.length -
    new Set(records.map(({ value }) => value)).size;
  const lateCount =
    records.filter(({ partition, value }, index) =>
      partition === records[index - 1]?.partition &&
      Number(value) <= Number(records[index - 1].value)
    ).length;
  if (missing.length > 0) {
    problem(`${missing.length} records are lost: ${missing.slice(0, 10)}`);
  }
  if (doubleCount > 0) problem(`${doubleCount} records are there twice`);
  if (lateCount > 0) problem(`${lateCount} records are out of order`);
  const counts = [
    `${acknowledged.length} records acknowledged`,
    `${records.length} read`,
    `${missing.length} lost`,
    `${doubleCount} double`,
    `${lateCount} out of order`,
    `${read.length - records.length} read again`,
  ];
  return { records, is: counts.join(", ") };
}
