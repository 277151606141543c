// Looks for records that could not be decoded after a schema is deleted for good.

import type { Admin } from "../../client/admin.ts";
import { createConsumer } from "../../client/consumer.ts";
import { type OffsetRange, RangeReader } from "../../client/range_reader.ts";
import { knownTopic, refresh, spansOf } from "../../client/topic_lookups.ts";
import { UnpackMemory } from "../../platform/record/decompress.ts";
import { RecordInPlace } from "../../platform/record/record_in_place.ts";
import { LONG_BYTES, schemaIdOf } from "../../processing/schemas/framing.ts";
import { deniedTopics, requireOnTopics } from "../access/permissions.ts";
import type { CommandContext } from "../cli/command.ts";
import { type Side, SIDES } from "../cli/formats/content_types.ts";
import { withAdminOf } from "../connection/connect.ts";
import { waitLimits } from "../connection/wait_reporter.ts";
import { hasName } from "../inventory/read_errors.ts";
import { readerOptions, requireComplete } from "../records/incomplete_read.ts";
import { TransferProgress } from "../records/transfer_progress.ts";
import { holdsClusterState } from "../topics/name_patterns.ts";

/** How many offsets are read at each end of a partition that does not belong to the subject. */
const SAMPLE_OFFSETS = 1000;

interface Owner {
  readonly topic: string;
  readonly side: Side;
}

interface UseSearch {
  readonly config: Map<string, string>;
  readonly timeoutMs: number | undefined;
  readonly subject: string;
  readonly ids: ReadonlySet<number>;
}

/**
 * Reads the subject's own topic whole, and the oldest and newest records of all other readable
 * topics, such as its copies. It stops at the first record with one of the ids.
 *
 * @returns Where one of the schemas is in use; `null` if nowhere.
 * @throws If records that are likely to have the schemas were not read.
 */
export function findSchemaUse(
  context: CommandContext,
  search: UseSearch,
): Promise<string | null> {
  const owner = ownerOf(search.subject);
  return withAdminOf(context, search.config, async (admin) => {
    const own = owner === null ? [] : await ownRanges(admin, owner.topic);
    const inOwn = await findIn(context, search, own, owner);
    if (inOwn !== null) return inOwn;
    const { ranges, hasAll } = await otherRanges(admin, owner?.topic);
    const inOthers = await findIn(context, search, ranges.heads, null) ??
      await findIn(context, search, ranges.tails, null);
    if (inOthers !== null) return inOthers;
    if (owner === null && !hasAll) {
      throw new Error(
        "the subject is not named after a topic, and only a sample of the cluster's records was read",
      );
    }
    const trash = await admin.listDeletedTopics().catch(() => []);
    if (!trash.some(({ name }) => name === owner?.topic)) return null;
    throw new Error(
      `topic ${owner!.topic} is in the trash, which still has its records`,
    );
  });
}

/** The subject may begin with a context, as in `:.staging:orders-value`. */
function ownerOf(subject: string): Owner | null {
  const [, topic, side] = /([^:]+)-(key|value)$/.exec(subject) ?? [];
  return topic === undefined ? null : { topic, side: side as Side };
}

async function ownRanges(admin: Admin, topic: string): Promise<OffsetRange[]> {
  const [{ error }] = await admin.describeTopics([topic]);
  if (
    hasName(error, "UNKNOWN_TOPIC_OR_PARTITION") ||
    hasName(error, "INVALID_TOPIC_EXCEPTION")
  ) return [];
  if (error !== null) throw error;
  await requireOnTopics(admin, "Read", [topic]);
  return await wholeRanges(admin, [topic]);
}

async function otherRanges(admin: Admin, ownTopic: string | undefined) {
  const topics = (await admin.listTopics()).map(({ name }) => name)
    .filter((name) => name !== ownTopic && !holdsClusterState(name));
  const denied = await deniedTopics(admin, "Read", topics);
  const whole = await wholeRanges(
    admin,
    topics.filter((topic) => !denied.has(topic)),
  );
  const heads = whole.map((range) => ({
    ...range,
    to: Math.min(range.to, range.from + SAMPLE_OFFSETS),
  }));
  const tails = whole.map((range) => ({
    ...range,
    from: Math.max(range.from + SAMPLE_OFFSETS, range.to - SAMPLE_OFFSETS),
  })).filter(({ from, to }) => from < to);
  const hasAll = denied.size === 0 &&
    whole.every(({ from, to }) => to - from <= 2 * SAMPLE_OFFSETS);
  return { ranges: { heads, tails }, hasAll };
}

async function wholeRanges(
  admin: Admin,
  topics: readonly string[],
): Promise<OffsetRange[]> {
  if (topics.length === 0) return [];
  await refresh(admin, topics);
  const partitions = topics.flatMap((topic) =>
    knownTopic(admin, topic)?.partitions ?? []
  );
  const spans = await spansOf(admin, partitions);
  return partitions.map(({ topic, partition }, index) => ({
    topic,
    partition,
    from: spans[index].start,
    to: spans[index].end,
  })).filter(({ from, to }) => from < to);
}

async function findIn(
  context: CommandContext,
  { config, timeoutMs, ids }: UseSearch,
  ranges: readonly OffsetRange[],
  owner: Owner | null,
): Promise<string | null> {
  if (ranges.length === 0) return null;
  // An open transaction may still commit.
  const settings = new Map([
    ...config,
    ["isolation.level", "read_uncommitted"],
    ["allow.auto.create.topics", "false"],
    ["auto.offset.reset", "none"],
    ["fetch.max.wait.ms", "10"],
  ]);
  settings.delete("group.id");
  const consumer = createConsumer(context.host, settings, {
    isBulk: true,
    readRecord: RecordInPlace.read,
    takesWholeBatches: true,
    unpackMemory: new UnpackMemory(),
  });
  const progress = new TransferProgress(context, true);
  try {
    const reader = new RangeReader(
      consumer,
      ranges,
      readerOptions(context, waitLimits(timeoutMs, true)),
    );
    const offsetCount = reader.leftCount;
    let readCount = 0;
    for await (const { topic, partition, records } of reader) {
      for (const record of records) {
        for (const side of SIDES) {
          const bytes = record[side], id = bytes && schemaIdOf(bytes);
          if (id === null || !ids.has(id)) continue;
          // Without a subject, such a key is taken for a long, as in `TopicContents`.
          const isLong = side === "key" && bytes!.length === LONG_BYTES;
          if (isLong && owner?.side !== "key") continue;
          return `the ${side} of ${topic}:${partition} at offset ${record.offset} has schema ${id}`;
        }
      }
      progress.update(
        readCount += records.length,
        () => 1 - reader.leftCount / offsetCount,
      );
    }
    requireComplete(reader.missing.filter(({ cause }) => cause !== "deleted"));
    return null;
  } finally {
    progress.end();
    consumer.close();
  }
}
