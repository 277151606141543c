// The first step of a planned promotion: the mirror topics get all that the source has. A running
// mirror copies the records for as long as it makes progress, and otherwise this process does.

import { asError } from "../../../client/client_error.ts";
import { spansOf } from "../../../client/topic_lookups.ts";
import { sum } from "../../../platform/base/sum.ts";
import { sleep } from "../../../platform/host/host.ts";
import {
  batchIsControl,
  batchIsTransactional,
} from "../../../platform/record/batch_header.ts";
import { orThrow } from "../../inventory/read_errors.ts";
import { FlowLog } from "../flow_log.ts";
import type { MirroredTopic } from "../mirrored_topic.ts";
import { type FlowClients, mapAtOnce, tryAll } from "../clients.ts";
import { keepsOffsets, type Sink } from "../partition.ts";
import { TopicMapper } from "../topic_mapper.ts";
import { RateLimit } from "../rate_limit.ts";
import { ExactSink } from "../sink/exact_sink.ts";
import { TranslatingSink } from "../sink/translating_sink.ts";
import { TopicStoppedError } from "../topic_errors.ts";
import { copyAll, withRetries } from "./copy_records.ts";
import { batchesFrom, hasDiverged } from "./divergence.ts";
import { transition } from "./transition.ts";

/** How long a running mirror may make no progress. */
const MIRROR_IDLE_MS = 5000;
/** A mirror that reached the source this recently is probably running. */
const MIRROR_ALIVE_MS = 10_000;
const POLL_MS = 200;
/** A fetch on a slow link takes longer than other requests. */
const STALL_TIMEOUTS = 6;

/** What a mirror topic lacks. */
export interface Backlog {
  readonly mirrored: MirroredTopic;
  /** The source offsets up to which the partitions must be mirrored. */
  readonly ends: readonly number[];
  readonly recordCount: number;
  /** False if the source's records do not continue the mirror topic. */
  readonly canCopy: boolean;
}

export async function backlogOf(mirrored: MirroredTopic): Promise<Backlog> {
  const { clients: { source }, original, hasOriginal, state } = mirrored;
  if (!mirrored.keepsOffsets) await mirrored.store.read();
  // The target is read first, so that it never seems to be ahead.
  const positions = hasOriginal ? await mirrored.positions() : [];
  const spans = await spansOf(source, original!.partitions);
  const highWatermarks = spans.map(({ end }) => end);
  const ends = mirrored.keepsOffsets
    ? highWatermarks
    : await committedEnds(mirrored, highWatermarks);
  const recordCount = sum(
    spans.map(({ start }, partition) =>
      Math.max(0, ends[partition] - Math.max(start, positions[partition] ?? 0))
    ),
  );
  const canContinue = state === "mirroring" ||
    (mirrored.allows("resume") && mirrored.promotedOffsets.length === 0);
  const canCopy = hasOriginal && canContinue &&
    (recordCount === 0 || !await hasDiverged(mirrored, spans, positions));
  return { mirrored, ends, recordCount, canCopy };
}

/** The last stable offsets, unless an open transaction holds back other producers' records. */
async function committedEnds(
  { clients: { source }, topic, original }: MirroredTopic,
  highWatermarks: readonly number[],
): Promise<number[]> {
  const stable = await spansOf(source, original!.partitions, "read_committed");
  return await mapAtOnce(stable, async ({ end: offset }, partition) => {
    const end = highWatermarks[partition];
    for await (
      const batch of batchesFrom(source, { topic, partition, offset }, end)
    ) {
      if (!batchIsTransactional(batch) || batchIsControl(batch)) return end;
    }
    return offset;
  });
}

/** @throws {TopicStoppedError} With the topics that could not be completed. */
export async function catchUp(
  backlogs: readonly Backlog[],
  note: (line: string) => void,
): Promise<void> {
  const shards = Map.groupBy(
    backlogs.filter(({ canCopy }) => canCopy),
    ({ mirrored }) => mirrored.store,
  );
  await tryAll([...shards.values()], (own) => catchUpShard(own, note));
}

async function catchUpShard(
  backlogs: readonly Backlog[],
  note: (line: string) => void,
): Promise<void> {
  const { clients: { host: { clock }, timeoutMs }, store } =
    backlogs[0].mirrored;
  const isRecent = (timeMs = -Infinity): boolean =>
    clock.wallMs() - timeMs < MIRROR_ALIVE_MS;
  let pending = backlogs, leastLeft = Infinity, progressMs = 0;
  let failure: Error | null = null;
  for (;; await sleep(clock, POLL_MS)) {
    await store.read();
    const left = await mapAtOnce(pending, remainingWork);
    pending = pending.filter((_, index) => left[index] > 0);
    if (pending.length === 0) return;
    if (sum(left) < leastLeft) {
      leastLeft = sum(left);
      progressMs = clock.monotonicMs();
      failure = null;
    }
    const topics = pending.map(({ mirrored }) => mirrored);
    const idleMs = clock.monotonicMs() - progressMs;
    if (
      failure instanceof TopicStoppedError ||
      (failure !== null && idleMs > timeoutMs)
    ) {
      throw new TopicStoppedError(
        `cannot copy the last records of ${
          topics.map(({ topic }) => topic).join(", ")
        }: ${failure.message}`,
      );
    }
    for (const each of topics) {
      if (each.allows("resume")) await transition(each, { event: "resume" });
    }
    const unattended = topics.filter(({ topic }) =>
      idleMs >= MIRROR_IDLE_MS || !isRecent(store.seen(topic)?.timeMs)
    );
    if (unattended.length === 0) continue;
    // Only an open transaction lets a copy end without progress.
    failure = await copy(unattended, isRecent(store.allSeen[0]?.timeMs), note)
      .then(
        () => new Error("they follow a transaction that is open on the source"),
        asError,
      );
  }
}

/** The offsets and partitions that a mirror topic still lacks. */
async function remainingWork({ mirrored, ends }: Backlog): Promise<number> {
  if (mirrored.lacksPartitions) await mirrored.reloadCopy();
  const positions = await mirrored.positions();
  return sum(
    ends.map((end, partition) =>
      Math.max(0, end - (positions[partition] ?? -1))
    ),
  );
}

/** @param isGuest A running mirror uses the shard's transactional id. */
async function copy(
  topics: readonly MirroredTopic[],
  isGuest: boolean,
  note: (line: string) => void,
): Promise<void> {
  const [{ clients, store }] = topics, { clock } = clients.host;
  const mapper = new TopicMapper(clients, store, new FlowLog(clock, () => {}));
  const mappings = await withRetries(clients, async () => {
    const names = topics.map(({ topic }) => topic);
    const all = (await mapper.mapTopics(names)).map(orThrow);
    // A promotion needs every partition.
    for (const { unwritable = [] } of all) {
      for (const [, error] of unwritable) throw error;
    }
    return all;
  });
  const rateLimit = new RateLimit(clock);
  const stallMs = STALL_TIMEOUTS * clients.timeoutMs;
  const guest = isGuest ? "promote" : undefined;
  for (const [isExact, own] of Map.groupBy(mappings, keepsOffsets)) {
    const sinkOf = (clients: FlowClients): Sink =>
      isExact
        ? new ExactSink(clients, rateLimit)
        : new TranslatingSink({ clients, store, rateLimit, guest });
    await copyAll(clients, { rateLimit, note, stallMs }, own, sinkOf);
  }
}
