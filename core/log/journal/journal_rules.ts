// Decides what waits for the disk, what goes into the journal, and when its files take turns
// and grow. Pure.

import { KIB, MIB } from "../../platform/base/units.ts";
import type { TopicConfig } from "../../platform/config/topic/topic_config.ts";

/** An append of this size is synced in its segment, which is as fast and writes half the bytes. */
export const LARGE_BYTES = 16 * KIB;
export const FIRST_FILE_BYTES = 128 * KIB;
export const FILE_BYTES_MAX = 128 * MIB;
/** Limits the memory of each of the three buffers. */
const ROUND_BYTES_MAX = 8 * MIB;
/** What nothing waits for is synced after this time, or once a round has this size. */
export const DEFERRED_MS = 750;
export const DEFERRED_BYTES_MAX = MIB;
/** A turn with records ends after this time, and so does any turn while a file holds a deleted record. */
export const TURN_MS = 20_000;
/** The files grow if a turn was shorter than this. */
const SHORT_TURN_MS = 5000;
const GROWTH_FACTOR = 4;
/** Applies after an append did not fit. Its log then syncs its own segment, which delays the recycling, so more appends do not fit. */
const OVERFLOW_GROWTH_FACTOR = 16;
/** A file grows to no more than this share of the free space. */
const FREE_SHARE = 1 / 32;

/** When an append becomes durable: before its acknowledgement, within a second, or when the system decides. */
export type Durability = "awaited" | "deferred" | "cached";

/** @param skipsSync As in `AppendOptions`. */
export function durabilityOf(
  topic: string,
  config: Pick<TopicConfig, "flush.messages" | "write.caching">,
  skipsSync: boolean,
): Durability {
  if (config["flush.messages"] === 1) return "awaited";
  // A power cut must not keep the records of a transaction that its coordinator has forgotten.
  if (config["write.caching"] && topic !== "__transaction_state") {
    return "cached";
  }
  return skipsSync ? "deferred" : "awaited";
}

/** Whether all that a topic leaves unsynced is redundant, so that a power cut takes nothing that counts. */
export function defersOnlyRedundant(
  topic: string,
  config: Pick<TopicConfig, "flush.messages" | "write.caching">,
): boolean {
  return (topic === "__consumer_offsets" || topic === "__transaction_state") &&
    durabilityOf(topic, config, false) === "awaited";
}

export interface FileUse {
  readonly sizeBytes: number;
  /** Where the next round starts. */
  readonly position: number;
}

/** The largest round that may hold appends. The end of the file stays free for other entries, which cannot be rejected. */
export function roundBytesMax({ sizeBytes, position }: FileUse): number {
  const reservedBytes = Math.min(sizeBytes / 8, MIB);
  return Math.min(ROUND_BYTES_MAX, sizeBytes - reservedBytes - position);
}

export function isNearlyFull(file: FileUse): boolean {
  return roundBytesMax(file) < Math.min(file.sizeBytes / 4, ROUND_BYTES_MAX);
}

/** The size that a file should have for its next turn. */
export function nextFileBytes(facts: {
  readonly sizeBytes: number;
  readonly otherSizeBytes: number;
  /** How long it took to fill the file; `Infinity` if it was not full. */
  readonly fillMs: number;
  /** Whether an append did not fit into its round. */
  readonly hasOverflowed: boolean;
  readonly freeBytes: number;
}): number {
  const { sizeBytes, otherSizeBytes, fillMs, hasOverflowed, freeBytes } = facts;
  const factor = hasOverflowed
    ? OVERFLOW_GROWTH_FACTOR
    : fillMs < SHORT_TURN_MS
    ? GROWTH_FACTOR
    : 1;
  const wantedBytes = Math.min(
    Math.max(
      otherSizeBytes,
      sizeBytes * factor,
    ),
    FILE_BYTES_MAX,
    // A power of two is a whole number of blocks.
    2 ** Math.floor(Math.log2(freeBytes * FREE_SHARE)),
  );
  return Math.max(wantedBytes, sizeBytes);
}

export function mayUse(fileBytes: number, freeBytes: number): boolean {
  return fileBytes <= freeBytes * FREE_SHARE;
}
