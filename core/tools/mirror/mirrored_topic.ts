// A source topic and its mirror topic, as the clusters store them. If offsets are kept, the state
// is in the mirror topic's settings. If they are translated, it is in the state store.

import { refresh, spansOf } from "../../client/topic_lookups.ts";
import { orThrow } from "../inventory/read_errors.ts";
import { describe, type Described } from "../inventory/topics.ts";
import { mayBeSameTopic } from "../transfer/topic_identity.ts";
import type { FlowClients } from "./clients.ts";
import { type Found, mapIn, type OffsetMap } from "./offsets/offset_map.ts";
import {
  type MirrorState,
  mirrorStateOf,
  NOT_MIRRORED,
  sourceOf,
  sourceText,
} from "./sink/mirror_calls.ts";
import type { StateStore } from "./state_store.ts";
import {
  nextState,
  stateOf,
  type TopicEvent,
  type TopicState,
} from "./topic_state.ts";

export class MirroredTopic {
  readonly copyName: string;
  readonly keepsOffsets: boolean;
  /** Only `transition` changes these two. The second is derived from the first and the store. */
  mirrorState: MirrorState;
  state: TopicState;

  constructor(
    readonly clients: FlowClients,
    readonly store: StateStore,
    readonly topic: string,
    /** The source topic; `null` if it is missing, or the source is unreachable. */
    readonly original: Described | null,
    /** The topic on the target; `null` if it is missing. */
    public copy: Described | null,
  ) {
    this.copyName = clients.flow.names.copyOf(topic);
    this.mirrorState = copy ? mirrorStateOf(copy.settings) : NOT_MIRRORED;
    const from = sourceOf(this.mirrorState);
    this.keepsOffsets = this.mirrorState.state !== "none" &&
      from.topic === topic && from.alias === clients.flow.source.alias;
    this.state = stateOf({
      existsOnTarget: copy !== null,
      mirrorState: this.#storedState,
      wasPromoted: store.wasPromoted(topic),
      isReversed: this.isReversed,
      hasFailbackEntry: store.failback(topic) !== null,
    });
  }

  allows(event: TopicEvent): boolean {
    return nextState(this.state, event) !== null;
  }

  /** Whether a failback by truncation has made the source topic follow the target. */
  get isReversed(): boolean {
    return this.keepsOffsets && this.original !== null &&
      mirrorStateOf(this.original.settings).source.startsWith(
        sourceText(this.clients.flow.target.alias, this.copy!),
      );
  }

  get lacksPartitions(): boolean {
    return this.copy!.partitions.length < this.original!.partitions.length;
  }

  /** Reads the partitions and settings of the mirror topic again. */
  async reloadCopy(): Promise<void> {
    const { target } = this.clients;
    await refresh(target, [this.copyName]);
    this.copy = orThrow((await describe(target, [this.copyName]))[0]) ??
      this.copy;
  }

  /** Whether the topic on the target is this flow's mirror topic. */
  get isCopied(): boolean {
    return this.keepsOffsets || this.map(0) !== null;
  }

  /** Whether the source is reachable and has the same topic that was mirrored. */
  get hasOriginal(): boolean {
    const id = this.keepsOffsets
      ? sourceOf(this.mirrorState).topicId
      : this.map(0)?.origin.sourceId;
    return this.original !== null &&
      mayBeSameTopic(id ?? this.original.topicId, this.original.topicId);
  }

  /** Like `MirrorState.state`, for both kinds of mirror topic. */
  get #storedState(): MirrorState["state"] {
    if (this.keepsOffsets) return this.mirrorState.state;
    if (!this.isCopied) return "none";
    const offsets = this.store.promotedOffsets(this.topic);
    return offsets === null
      ? "copy"
      : offsets.length === 0
      ? "closed"
      : "promoted";
  }

  /** The mirror topic's end offsets at its promotion; empty before that. */
  get promotedOffsets(): readonly number[] {
    return (this.keepsOffsets
      ? this.mirrorState.promotedOffsets
      : this.store.promotedOffsets(this.topic)) ?? [];
  }

  map(partition: number): OffsetMap | null {
    if (this.keepsOffsets || this.copy === null) return null;
    const map = mapIn(this.store, { topic: this.topic, partition });
    return map !== null && mayBeSameTopic(map.origin.copyId, this.copy.topicId)
      ? map
      : null;
  }

  /** The offsets up to which the source partitions are mirrored. */
  async positions(): Promise<readonly number[]> {
    const partitions = this.copy?.partitions ?? [];
    if (!this.keepsOffsets) {
      return partitions.map(({ partition }) =>
        this.map(partition)?.position ?? 0
      );
    }
    return this.mirrorState.promotedOffsets ??
      (await spansOf(this.clients.target, partitions)).map(({ end }) => end);
  }

  /** Translates one partition's offsets between the two sides. */
  translation(partition: number): Pick<OffsetMap, "inCopy" | "atSource"> {
    const plain = (offset: number): Found | null =>
      this.keepsOffsets ? { offset, isExact: true } : null;
    return this.map(partition) ?? { inCopy: plain, atSource: plain };
  }
}
