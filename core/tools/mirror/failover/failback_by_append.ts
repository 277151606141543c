// Failback for a log that cannot be truncated, or a mirror topic with its own offsets.
// The records that clients wrote to the mirror topic are appended to the source topic,
// exactly once, and mirroring resumes after them on both sides. If clients wrote nothing, as
// in many rehearsals, a mirror topic with the source's offsets resumes where it was promoted.

import { NOT_MIRRORED } from "../sink/mirror_calls.ts";
import { type Missing, tailsOf } from "../offsets/lag.ts";
import { ensureStateTopic, shardOf, StateStore } from "../state_store.ts";
import { type FlowClients, mapAtOnce } from "../clients.ts";
import {
  mapIn,
  OffsetMap,
  type Point,
  subjectOf,
} from "../offsets/offset_map.ts";
import { divergenceOffset } from "./divergence.ts";
import type { MirroredTopic } from "../mirrored_topic.ts";
import type { TopicMapping } from "../partition.ts";
import { TranslatingSink } from "../sink/translating_sink.ts";
import {
  type FailbackContext,
  type FailbackMethod,
  InUse,
  reverseMapping,
} from "./failback_method.ts";
import { type Span, spansOf } from "../../../client/topic_lookups.ts";
import { sum } from "../../../platform/base/sum.ts";
import { copyAll } from "./copy_records.ts";
import { transition } from "./transition.ts";

/** The divergence point, on both sides. */
async function divergenceOf(
  mirrored: MirroredTopic,
  partition: number,
  own: Span | undefined,
): Promise<Point> {
  if (mirrored.keepsOffsets) {
    const offset = await divergenceOffset(mirrored, partition);
    return [offset, offset];
  }
  const map = mirrored.map(partition);
  if (map === null || own === undefined || !mirrored.hasOriginal) return [0, 0];
  const offset = Math.min(map.position, own.end);
  return [offset, map.inCopy(offset)?.offset ?? 0];
}

/** Whether the target has nothing but the source's records, at the source's offsets. */
function canResume(
  { keepsOffsets, hasOriginal }: MirroredTopic,
  starts: readonly number[],
  copies: readonly Span[],
): boolean {
  return keepsOffsets && hasOriginal &&
    copies.every(({ end }, partition) => end === (starts[partition] ?? 0));
}

export class FailbackByAppend implements FailbackMethod {
  readonly truncates = false;
  readonly #context: FailbackContext;
  /** The offsets from which the mirror topic's records are copied back. */
  readonly #starts: readonly number[];
  readonly #tail: readonly Missing[];
  /** The failback's state store, on the source. */
  readonly #store: StateStore;
  #mapping: TopicMapping | null = null;
  #maps: readonly OffsetMap[] = [];

  static async plan(
    context: FailbackContext,
    mirrored: MirroredTopic,
  ): Promise<FailbackByAppend> {
    const { clients, original, copy, topic, store } = mirrored;
    const spans = await spansOf(clients.source, original?.partitions ?? []);
    // Once records have been copied back, the source no longer shows the divergence
    // point.
    const stored = original === null ? null : store.failback(topic);
    const points = stored !== null
      ? []
      : await mapAtOnce(copy!.partitions, ({ partition }) =>
        divergenceOf(mirrored, partition, spans[partition]));
    const { starts, tail } = stored ?? {
      starts: points.map(([, offset]) => offset),
      tail: tailsOf(
        topic,
        spans.slice(0, points.length),
        points.map(([offset]) => offset),
      ),
    };
    const copies = await spansOf(clients.target, copy!.partitions);
    const counts = copies.map((
      { start, end },
      partition,
    ) => end - Math.max(start, starts[partition] ?? 0));
    return new FailbackByAppend(
      context,
      mirrored,
      starts,
      tail,
      sum(counts),
      canResume(mirrored, starts, copies),
    );
  }

  private constructor(
    context: FailbackContext,
    readonly mirrored: MirroredTopic,
    starts: readonly number[],
    tail: readonly Missing[],
    readonly toCopy: number,
    public keepsOffsets: boolean,
  ) {
    this.#tail = tail;
    this.#context = context;
    this.#starts = starts;
    this.#store = new StateStore(
      context.back.target,
      context.back.flow.names.stateTopic,
      shardOf(mirrored.topic),
    );
  }

  /** A mirror that resumes at the promotion copies the tail. */
  get tail(): readonly Missing[] {
    return this.keepsOffsets ? [] : this.#tail;
  }

  async copyBack(): Promise<void> {
    const { back } = this.#context;
    await ensureStateTopic(back);
    await transition(this.mirrored, {
      event: "beginReturn",
      entry: { starts: this.#starts, tail: this.#tail },
    });
    this.#mapping = {
      ...await reverseMapping(back, this.mirrored, NOT_MIRRORED),
      startAt: this.#starts,
    };
    await this.#copy();
  }

  async close(): Promise<void> {
    const { clients: { target, flow }, copy, copyName } = this.mirrored;
    await transition(this.mirrored, { event: "closeForReturn" });
    await this.#copy();
    await this.#store.readAll();
    this.#maps = copy!.partitions.map((place) => mapIn(this.#store, place)!);
    const spans = await spansOf(target, copy!.partitions);
    this.keepsOffsets = canResume(this.mirrored, this.#starts, spans);
    if (
      spans.every(({ end }, partition) => end <= this.#maps[partition].position)
    ) return;
    throw new InUse(
      `${copyName} is still written to at ${flow.target.alias}: stop those producers, and let their transactions end`,
    );
  }

  translate(partition: number, offset: number): number | null {
    const map = this.#maps[partition],
      found = map.inCopy(offset)?.offset ?? null;
    const hasReadOn = found !== null &&
      found > map.inCopy(map.origin.since[0])!.offset;
    if (hasReadOn || !this.mirrored.hasOriginal) return found;
    // A group that has read none of the records to copy back reads the source's tail
    // first.
    return this.mirrored.translation(partition).atSource(
      Math.min(offset, map.origin.since[0]),
    )?.offset ?? null;
  }

  async finish(): Promise<void> {
    const { source } = this.mirrored.mirrorState;
    if (!this.keepsOffsets) await this.#restartMaps();
    await transition(this.mirrored, {
      event: "finishReturn",
      mirrorState: this.keepsOffsets ? { state: "copy", source } : NOT_MIRRORED,
    });
  }

  async #restartMaps(): Promise<void> {
    const { clients: { source }, topic, store, copy } = this.mirrored;
    if (this.#tail.length > 0) {
      const earlier = store.skipped(topic, copy!.topicId).filter((
        { partition, offset },
      ) =>
        !this.#tail.some((each) =>
          each.partition === partition && each.offset === offset
        )
      );
      await store.setSkipped(topic, {
        copyId: copy!.topicId,
        ranges: [...earlier, ...this.#tail],
      });
    }
    const ids = {
      clusterId: source.cluster.metadata.clusterId,
      sourceId: this.#mapping!.copyId,
      copyId: copy!.topicId,
    };
    await store.write(this.#maps.flatMap((back, partition) => {
      const place = { topic, partition };
      const since: Point = [back.copyEnd, back.position];
      return OffsetMap.begin({ ...ids, since }, since, mapIn(store, place))
        .takeChanges(subjectOf(place));
    }));
  }

  #copy(): Promise<void> {
    const { back, rateLimit } = this.#context, store = this.#store;
    const sinkOf = (clients: FlowClients) =>
      new TranslatingSink({ clients, rateLimit, store });
    return copyAll(back, this.#context, [this.#mapping!], sinkOf);
  }
}
