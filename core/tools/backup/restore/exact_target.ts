// Restores into kq with the original offsets, transactions and batches. While it is being
// restored, a topic is a mirror topic, which rejects producers:
//
//   mirror.state=copy     batches are appended at the expected log end offset
//   mirror.state=closed   open transactions are aborted, group offsets are committed
//   no mirror.state       clients may write; mirror.source is removed last

import { concatBytes } from "../../../platform/base/bytes.ts";
import { MIB } from "../../../platform/base/units.ts";
import type { Admin } from "../../../client/admin.ts";
import {
  callLeaders,
  callWhenApplied,
  isStateMismatch,
  type MirrorCall,
  type MirrorState,
  mirrorStateOf,
  NOT_MIRRORED,
  setMirrorState,
} from "../../mirror/sink/mirror_calls.ts";
import { splitBatches } from "../../../client/batches/batch_views.ts";
import { changeSettings } from "../../mirror/topic_settings.ts";
import { batchLastOffset } from "../../../platform/record/batch_header.ts";
import { FrameMemory } from "../../../platform/rpc/frame_memory.ts";
import {
  checkInterrupted,
  isTransient,
  type Job,
  retrying,
} from "../../transfer/retries.ts";
import { type Settings, type SnapshotPartition } from "../snapshot.ts";
import type {
  FoundTopic,
  PartitionWrite,
  RestoredTopic,
  RestoreTarget,
} from "./target.ts";
import { partitionsOf } from "../../../client/topic_lookups.ts";
import { valuesOf } from "../../../client/results.ts";
import { sum } from "../../../platform/base/sum.ts";
import { DRAINING_SETTINGS, isCopiedToTier, TierPacer } from "./tier_pacer.ts";
import { mapConcurrently } from "../../../platform/base/concurrency.ts";
import { readSettings } from "../../inventory/topics.ts";
import { hasName, orThrow } from "../../inventory/read_errors.ts";
import { requireOnTopics } from "../../access/permissions.ts";
import { paddingBatch } from "../../transfer/last_batch.ts";

/** Smaller runs of batches are joined, because every append waits for the replicas. */
const APPEND_MIN_BYTES = MIB / 2;
const TOPICS_AT_ONCE = 8;

export class ExactTarget implements RestoreTarget {
  /** Topics that an earlier run has written completely. */
  readonly #closed = new Set<string>();
  readonly #memory = new FrameMemory();
  /** By tiered topic: undoes `DRAINING_SETTINGS`; `null` deletes a setting. */
  readonly #finalSettings = new Map<string, Map<string, string | null>>();
  #pacer: TierPacer | null = null;

  constructor(private readonly job: Job, private readonly admin: Admin) {}

  async requirePermissions(topics: readonly RestoredTopic[]): Promise<void> {
    for (const operation of ["Write", "Alter", "AlterConfigs"] as const) {
      await requireOnTopics(
        this.admin,
        operation,
        topics.map(({ name }) => name),
      );
    }
  }

  async inspect(topics: readonly RestoredTopic[]) {
    const states =
      (await readSettings(this.admin, topics.map(({ name }) => name)))
        .map((settings) => mirrorStateOf(orThrow(settings)));
    const isOwn = (index: number) =>
      states[index].source === topics[index].label;
    // The labels are removed only after every topic is open.
    const isReleasing = states.every(({ state }) => state === "none") &&
      topics.some((_, index) => isOwn(index));
    return new Map(
      topics.map(({ name, label }, index): [string, FoundTopic] => {
        const { state, source } = states[index];
        if (isOwn(index) && state === "closed") this.#closed.add(name);
        return [name, {
          label: source || (isReleasing ? label : null),
          isDone: state === "none",
        }];
      }),
    );
  }

  creationSettings({ label }: RestoredTopic): Settings {
    return { "mirror.state": "copy", "mirror.source": label };
  }

  async planTiering(topics: readonly RestoredTopic[]): Promise<void> {
    const sizes = topics.flatMap(({ source }) => source.partitions).map((
      { sizeBytes },
    ) => sizeBytes);
    this.#pacer = await TierPacer.open(this.job, this.admin, sum(sizes));
  }

  async prepare({ name }: RestoredTopic, settings: Settings): Promise<void> {
    if (!isCopiedToTier(settings)) return;
    const keys = Object.keys(DRAINING_SETTINGS);
    this.#finalSettings.set(
      name,
      new Map(keys.map((key) => [key, settings[key] ?? null])),
    );
    if (this.#pacer === null) return;
    await changeSettings(
      this.admin,
      name,
      new Map(Object.entries(DRAINING_SETTINGS)),
    );
  }

  async write(
    topic: RestoredTopic,
    partition: number,
    { groupOffsets, onOffset }: PartitionWrite,
  ): Promise<number[]> {
    const source = topic.source.partitions[partition];
    const mirrorState = stateIn(topic, "copy");
    const call = { topic: topic.name, partition, mirrorState };
    if (!this.#closed.has(topic.name)) {
      await retrying(
        this.job,
        (progressed) =>
          this.#append(call, source, (offset) => {
            progressed();
            onOffset(offset);
          }),
        // An append whose response was lost has moved the log end offset.
        (error) =>
          isTransient(error) || hasName(error, "OFFSET_OUT_OF_RANGE") ||
          isStateMismatch(error as Error),
      );
    }
    onOffset(source.endOffset);
    return [...groupOffsets];
  }

  seal(topics: readonly RestoredTopic[]): Promise<void> {
    return this.#forEach(topics, async (topic) => {
      const mirrorState = stateIn(topic, "closed");
      const settings = this.#finalSettings.get(topic.name);
      if (settings) await changeSettings(this.admin, topic.name, settings);
      await this.#apply(topic, mirrorState, "abort");
    });
  }

  async release(topics: readonly RestoredTopic[]): Promise<void> {
    await this.#forEach(
      topics,
      (topic) => setMirrorState(this.admin, topic.name, stateIn(topic, "none")),
    );
    // A producer that starts right after the restore must not be rejected.
    await this.#forEach(topics, (each) => this.#apply(each, NOT_MIRRORED));
  }

  /** Sets the state, and sends a request to the leaders once they have applied it. */
  async #apply(
    { name, source }: RestoredTopic,
    mirrorState: MirrorState,
    action: "describe" | "abort" = "describe",
  ): Promise<void> {
    await setMirrorState(this.admin, name, mirrorState);
    const calls = partitionsOf(name, source.partitions.length).map((
      partition,
    ) => ({ ...partition, mirrorState }));
    await callWhenApplied(this.admin, action, calls);
  }

  async #append(
    call: MirrorCall,
    source: SnapshotPartition,
    onOffset: (offset: number) => void,
  ): Promise<void> {
    const send = async (action: "describe" | "append", own: MirrorCall) =>
      valuesOf(await callLeaders(this.admin, action, [own]))[0];
    const log = await send("describe", call);
    let offset = log.endOffset;
    const append = async (records: Uint8Array) => {
      checkInterrupted(this.job);
      const { startOffset } = source;
      await send("append", { ...call, offset, startOffset, records });
      offset = batchLastOffset(splitBatches(records).at(-1)!) + 1;
      if (this.#finalSettings.has(call.topic)) {
        await this.#pacer?.appended(call, offset, records.length);
      }
      onOffset(offset);
    };
    if (offset > 0 && log.startOffset < source.startOffset) {
      // The first append was interrupted before it had moved the log start offset.
      valuesOf(
        await this.admin.deleteRecords([{
          ...call,
          beforeOffset: source.startOffset,
        }]),
      );
    }
    const memory = this.#memory;
    for await (
      const records of joinSmall(source.read(offset, memory), memory)
    ) {
      await append(records);
      memory.give(records);
    }
    if (offset < source.endOffset) await append(paddingBatch(source.endOffset));
  }

  async #forEach(
    topics: readonly RestoredTopic[],
    step: (topic: RestoredTopic) => Promise<void>,
  ): Promise<void> {
    await mapConcurrently(
      topics,
      TOPICS_AT_ONCE,
      (topic) => retrying(this.job, () => step(topic)),
    );
  }
}

function stateIn(
  { label }: RestoredTopic,
  state: MirrorState["state"],
): MirrorState {
  return { state, source: label };
}

async function* joinSmall(
  runs: AsyncIterable<Uint8Array>,
  memory: FrameMemory,
): AsyncGenerator<Uint8Array, void> {
  let parts: Uint8Array[] = [], sizeBytes = 0;
  for await (const run of runs) {
    parts.push(run);
    if ((sizeBytes += run.length) < APPEND_MIN_BYTES) continue;
    const joined = parts.length === 1 ? run : concatBytes(parts);
    if (joined !== run) { for (const part of parts) memory.give(part); }
    yield joined;
    parts = [], sizeBytes = 0;
  }
  if (parts.length > 0) yield concatBytes(parts);
}
