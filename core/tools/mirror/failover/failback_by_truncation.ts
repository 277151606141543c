// Failback between two kq clusters, which preserves all offsets.
//
// 1. The source topic becomes read-only, and is truncated where the two topics diverged.
// 2. It mirrors the promoted topic, which is closed once nearly all records are copied back.
// 3. The topic on the target becomes a mirror topic again, and then the source an ordinary topic.
//
// At no time may clients write to both.

import {
  applyMirrorState,
  callWhenApplied,
  type MirrorState,
  mirrorStateOf,
  NOT_MIRRORED,
  setMirrorState,
  sourceText,
} from "../sink/mirror_calls.ts";
import { ExactSink } from "../sink/exact_sink.ts";
import { commitOffsets } from "../offsets/groups.ts";
import { type Missing, openTransactions, tailsOf } from "../offsets/lag.ts";
import { type FlowClients, mapAtOnce } from "../clients.ts";
import { divergenceOffset } from "./divergence.ts";
import type { MirroredTopic } from "../mirrored_topic.ts";
import { isCompacted } from "../topic_settings.ts";
import type { TopicMapping } from "../partition.ts";
import { StaleState } from "../topic_errors.ts";
import {
  type FailbackContext,
  type FailbackMethod,
  InUse,
  reverseMapping,
} from "./failback_method.ts";
import {
  partitionsOf,
  type Span,
  spansOf,
} from "../../../client/topic_lookups.ts";
import { sum } from "../../../platform/base/sum.ts";
import type { GroupOffset } from "../../inventory/groups.ts";
import { copyAll, withRetries } from "./copy_records.ts";
import { transition } from "./transition.ts";

/** The mirror states of the source topic during and after its truncation. */
function sourceStatesOf(
  { clients, copy }: MirroredTopic,
): { readonly truncating: MirrorState; readonly following: MirrorState } {
  const source = sourceText(clients.flow.target.alias, copy!);
  return {
    truncating: { state: "copy", source: `${source}:cut` },
    following: { state: "copy", source },
  };
}

function isTruncated(mirrored: MirroredTopic): boolean {
  return mirrored.original === null ||
    mirrorStateOf(mirrored.original.settings).source ===
      sourceStatesOf(mirrored).following.source;
}

/** The failback plan for one source partition. */
interface Truncation extends Span {
  /** From this offset on, the partition's offsets and those of its groups differ from the mirror topic's. */
  readonly diverged: number;
  /** From this offset on, it is refilled from the mirror topic. */
  readonly truncateAt: number;
}

async function truncationOf(
  mirrored: MirroredTopic,
  partition: number,
  span: Span,
  copyStart: number,
): Promise<Truncation> {
  const diverged = isTruncated(mirrored)
    ? span.end
    : await divergenceOffset(mirrored, partition);
  if (diverged === span.end) {
    return {
      ...span,
      truncateAt: diverged,
      diverged: Math.max(diverged, mirrored.promotedOffsets[partition] ?? 0),
    };
  }
  // On any replica, the truncated records may have compacted away earlier ones.
  const isWhole = isCompacted(mirrored.original!.settings);
  return {
    ...span,
    diverged,
    truncateAt: isWhole ? Math.min(diverged, copyStart) : diverged,
  };
}

export class FailbackByTruncation implements FailbackMethod {
  readonly truncates = true;
  readonly keepsOffsets = true;
  readonly tail: readonly Missing[];
  readonly #context: FailbackContext;
  /** One entry per source partition. */
  readonly #plan: readonly Truncation[];
  #mapping: TopicMapping | null = null;
  #ends: readonly Span[] = [];

  static async plan(
    context: FailbackContext,
    mirrored: MirroredTopic,
  ): Promise<FailbackByTruncation> {
    const { clients, original, copy, topic } = mirrored;
    if (
      original !== null && mirrorStateOf(original.settings).state !== "none" &&
      !mirrored.isReversed
    ) {
      throw new InUse(
        `${topic} at ${clients.flow.source.alias} is a mirror topic of another ` +
          "flow: return that one first",
      );
    }
    const spans = await spansOf(clients.source, original?.partitions ?? []);
    const copies = await spansOf(clients.target, copy!.partitions);
    const plan = await mapAtOnce(
      spans,
      (span, index) =>
        truncationOf(mirrored, index, span, copies[index]?.start ?? 0),
    );
    const counts = copies
      .map(({ start, end }, partition) =>
        end - Math.max(start, plan[partition]?.truncateAt ?? 0)
      );
    return new FailbackByTruncation(context, mirrored, plan, sum(counts));
  }

  private constructor(
    context: FailbackContext,
    readonly mirrored: MirroredTopic,
    plan: readonly Truncation[],
    readonly toCopy: number,
  ) {
    this.#context = context;
    this.#plan = plan;
    const offsets = plan.map(({ diverged }) => diverged);
    this.tail = tailsOf(mirrored.topic, plan, offsets);
  }

  async copyBack(offsets: readonly GroupOffset[]): Promise<void> {
    const { following } = sourceStatesOf(this.mirrored);
    await transition(this.mirrored, { event: "beginReturn" });
    if (!isTruncated(this.mirrored)) await this.#truncate(offsets);
    this.#mapping = {
      ...await reverseMapping(this.#context.back, this.mirrored, following),
      mirrorSource: following.source,
    };
    await this.#copy();
  }

  async #truncate(offsets: readonly GroupOffset[]): Promise<void> {
    const { clients: { source, flow }, topic, original } = this.mirrored;
    const { truncating, following } = sourceStatesOf(this.mirrored);
    const ends = await applyMirrorState(source, topic, truncating);
    if (
      ends.some(({ endOffset }, partition) =>
        endOffset > this.#plan[partition].end
      )
    ) {
      await setMirrorState(source, topic, mirrorStateOf(original!.settings));
      throw new InUse(
        `${topic} is still written to at ${flow.source.alias}: stop those producers`,
      );
    }
    const beyond = offsets.filter(({ partition, offset }) =>
      offset > this.#plan[partition]?.diverged
    );
    const [active] = await commitOffsets(
      source,
      beyond.map((each) => ({
        ...each,
        offset: this.#plan[each.partition].diverged,
      })),
    );
    if (active !== undefined) {
      throw new InUse(
        `group ${active} has members at ${flow.source.alias}: stop them`,
      );
    }
    await callWhenApplied(
      source,
      "cut",
      this.#plan.map(({ truncateAt }, partition) => ({
        topic,
        partition,
        mirrorState: truncating,
        offset: truncateAt,
      })),
    );
    await applyMirrorState(source, topic, following);
  }

  async close(): Promise<void> {
    await transition(this.mirrored, { event: "closeForReturn" });
    const { clients, copyName, mirrorState } = this.mirrored;
    if (mirrorState.state !== "copy") {
      await withRetries(clients, async () => {
        if (await openTransactions(this.mirrored) === 0) return;
        throw new StaleState(
          `a transaction is open in ${copyName} at ${clients.flow.target.alias}, which takes no more records: let it end`,
        );
      });
    }
    await this.#copy();
    this.#ends = await spansOf(
      this.#context.back.target,
      partitionsOf(this.mirrored.topic, this.#mapping!.partitionCount),
    );
  }

  translate(partition: number, offset: number): number {
    return Math.min(offset, this.#ends[partition].end);
  }

  async finish(): Promise<void> {
    const { clients: { flow }, topic } = this.mirrored;
    const source = sourceText(flow.source.alias, {
      name: topic,
      topicId: this.#mapping!.copyId,
    });
    await transition(this.mirrored, {
      event: "finishReturn",
      mirrorState: { state: "copy", source },
    });
    await applyMirrorState(this.#context.back.target, topic, NOT_MIRRORED);
  }

  #copy(): Promise<void> {
    const { back, rateLimit } = this.#context;
    const sinkOf = (clients: FlowClients) => new ExactSink(clients, rateLimit);
    return copyAll(back, this.#context, [this.#mapping!], sinkOf);
  }
}
