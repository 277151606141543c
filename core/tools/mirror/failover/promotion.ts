// Failover, which `kq mirror promote` runs: mirror topics stop following their source, and
// become writable by clients.
//
// 1. `costs` finds the records that would be lost or read again, for the user to confirm.
// 2. `catchUp` copies the remaining records and group offsets, if the source responds.
// 3. `run` closes the topics, so that no mirror can write to them, and commits the groups'
//    offsets on the target. Then it records the end offsets for a failback, aborts the
//    transactions that the source left open, and opens the topics to clients.
//
// Each step is recorded on the target (`transition.ts`), so running it again completes an
// interrupted promotion. The source is only read, and need not be reachable. Nothing stops the
// source's producers. A running mirror sees the new state, and leaves the topics alone.

import { recordsOfTopic } from "../../../client/batches/fetch_batches.ts";
import { intervalMs } from "../flow_config.ts";
import {
  activeGroups,
  commitOffsets,
  differsOnlyInMetadata,
  groupKey,
} from "../offsets/groups.ts";
import { openTransactions } from "../offsets/lag.ts";
import { type FlowClients, mapAtOnce } from "../clients.ts";
import { decodeCheckpoint } from "../offsets/mm2_records.ts";
import type { MirroredTopic } from "../mirrored_topic.ts";
import { knownTopic, spansOf } from "../../../client/topic_lookups.ts";
import { sum } from "../../../platform/base/sum.ts";
import { type GroupOffset, readOffsets } from "../../inventory/groups.ts";
import { withSharePositions } from "../offsets/share_positions.ts";
import { isRewound } from "../offsets/synced_offsets.ts";
import { transition } from "./transition.ts";
import { fenceWriters } from "../sink/writers.ts";
import { type Backlog, backlogOf, catchUp } from "./catch_up.ts";
import { asError } from "../../../client/client_error.ts";
import { reportError } from "../../../client/unexpected_errors.ts";

/** The cost of a failover for one topic. */
export interface Cost {
  readonly mirrored: MirroredTopic;
  /** Records that consumers will not get. */
  readonly lost: number;
  /** Records that the promotion copies first. */
  readonly toCopy: number;
  /** Whether the promotion first copies all that the source has. */
  readonly catchesUp: boolean;
  /** The most records that a group reads a second time. */
  readonly readAgain: ReadonlyMap<string, number>;
  /** Transactions that the source left open, counted once per partition. */
  readonly aborted: number;
}

/** A group's position in a mirror topic; `isFinal` if it has certainly read no further. */
type GroupPosition = GroupOffset & {
  readonly isFinal: boolean;
  /** Whether it replaces this higher offset on the target. */
  readonly rewinds?: (targetOffset: number) => boolean;
  /** How far the group stays behind this position, because it has members on the target. */
  readonly behind?: number;
};

export class Promotion {
  readonly #clients: FlowClients;
  readonly #topics: readonly MirroredTopic[];

  /** @param topics Mirror topics that are not promoted yet. */
  constructor(
    clients: FlowClients,
    topics: readonly MirroredTopic[],
    /** Why the source is not contacted, or no longer: it may be partly available. */
    public sourceError: Error | null,
  ) {
    this.#clients = clients;
    this.#topics = topics;
  }

  /** When a mirror last reached the source; the oldest such time among the topics. */
  get lastSeenMs(): number | null {
    const times = this.#topics.flatMap(({ store, topic }) =>
      store.seen(topic)?.timeMs ?? []
    );
    return times.length === 0 ? null : Math.min(...times);
  }

  /** Without the source, `lost` is based on a mirror's last observation. */
  async costs(mayCatchUp: boolean): Promise<Cost[]> {
    const backlogs = await this.#backlogs();
    const { all } = await this.#groupPositions();
    const byTopic = Map.groupBy(all, ({ topic }) => topic);
    return await mapAtOnce(this.#topics, async (mirrored, index) => {
      const { clients, copy, copyName } = mirrored;
      const spans = await spansOf(clients.target, copy!.partitions);
      const positions = byTopic.get(copyName) ?? [];
      const backlog = backlogs[index];
      const missing = backlog?.recordCount ?? await lastSeenMissing(mirrored);
      const catchesUp = mayCatchUp && backlog?.canCopy === true;
      const toCopy = catchesUp ? missing : 0;
      const readAgain = new Map<string, number>();
      for (
        const { group, partition, offset, isFinal, behind = 0 } of positions
      ) {
        const end = mirrored.map(partition)?.copyEnd ??
          spans[partition]?.end ?? 0;
        readAgain.set(
          group,
          (readAgain.get(group) ?? 0) + behind +
            (isFinal ? 0 : Math.max(0, end - offset)),
        );
      }
      // A group that still consumes on the source may also read the records that are yet to be copied.
      const unsettled = positions.filter(({ isFinal, behind }) =>
        !isFinal || behind !== undefined
      );
      for (const group of new Set(unsettled.map(({ group }) => group))) {
        readAgain.set(group, readAgain.get(group)! + toCopy);
      }
      return {
        mirrored,
        lost: missing - toCopy,
        toCopy,
        catchesUp,
        readAgain,
        aborted: await openTransactions(mirrored),
      };
    });
  }

  /**
   * Copies the remaining records and group offsets, as a running mirror would.
   *
   * @throws If that fails, unless a part of the source was already down. No topic is closed yet.
   */
  async catchUp(
    topics: readonly MirroredTopic[],
    note: (line: string) => void,
  ): Promise<void> {
    if (topics.length === 0) return;
    const isPlanned = this.sourceError === null;
    try {
      await catchUp(await mapAtOnce(topics, backlogOf), note);
    } catch (error) {
      if (isPlanned) throw error;
      note(asError(error).message);
    }
    if (!isPlanned) return;
    await this.#commitGroupOffsets();
    if (this.sourceError !== null) throw this.sourceError;
  }

  /** The topics with records that only the source has, as far as it responds. */
  async leftOnSource(): Promise<Backlog[]> {
    return (await this.#backlogs()).filter((each) => each !== null).filter((
      { recordCount },
    ) => recordCount > 0);
  }

  /**
   * @param beforeOpening Runs when no mirror writes any more, and no client yet.
   * @returns The groups that already consume on the target, and so keep their offsets.
   */
  async run(beforeOpening: () => Promise<void>): Promise<Set<string>> {
    const { target } = this.#clients;
    const shards = [...Map.groupBy(this.#topics, ({ store }) => store)];
    await this.#transition("close");
    // Brokers do not know that a topic with translated offsets is closed.
    await mapAtOnce(shards, async ([store, own]) => {
      const translated = own.flatMap((each) =>
        each.keepsOffsets ? [] : each.topic
      );
      if (translated.length > 0) {
        await fenceWriters(this.#clients, store, translated);
      }
    });
    const active = await this.#commitGroupOffsets();
    await beforeOpening();
    await this.#transition("promote");
    // If this fails, the topics are still promoted, and the next mirror records that.
    if (knownTopic(target, this.#clients.flow.names.stateTopic) !== null) {
      await Promise.all(
        shards.map(([store, own]) =>
          store.notePromoted(own.map(({ topic }) => topic)).catch((error) =>
            reportError(
              this.#clients.host,
              `cannot record the promotion, which the next mirror will do: ${error.message}`,
            )
          )
        ),
      );
    }
    return active;
  }

  async #transition(event: "close" | "promote"): Promise<void> {
    await mapAtOnce(this.#topics, (each) => transition(each, { event }));
  }

  /** @returns The groups that have members on the target. */
  async #commitGroupOffsets(): Promise<Set<string>> {
    const { moved } = await this.#groupPositions();
    return await commitOffsets(this.#clients.target, moved);
  }

  /** `null` once the source has failed, so that a failover waits for it only once. */
  async #fromSource<T>(read: () => Promise<T>): Promise<T | null> {
    if (this.sourceError !== null) return null;
    return await read().catch((error) => {
      this.sourceError = error;
      return null;
    });
  }

  /** `null` for a topic that the source does not serve. */
  #backlogs(): Promise<(Backlog | null)[]> {
    return mapAtOnce(
      this.#topics,
      async (each) =>
        each.original && await this.#fromSource(() => backlogOf(each)),
    );
  }

  /** The furthest of the positions on the target, in the checkpoints and on the source, unless the group was rewound. */
  async #groupPositions() {
    const { target, flow: { names } } = this.#clients;
    const copies = new Set(this.#topics.map(({ copyName }) => copyName));
    const isSelected = ({ topic, group }: GroupOffset) =>
      copies.has(topic) && names.choosesGroup(group);
    const present = (await readOffsets(target, names)).filter(isSelected);
    const positions = new Map<string, GroupPosition>(
      present.map((each) => [groupKey(each), { ...each, isFinal: false }]),
    );
    const moved = new Map<string, GroupPosition>();
    // Offsets that the mirror has committed are newer than its checkpoints.
    const isSynced =
      intervalMs(this.#clients.flow.config, "sync.group.offsets") !== null;
    const checkpoints = [...await this.#checkpoints()].filter((each) =>
      !isSynced || !positions.has(groupKey(each))
    );
    const onSource = await this.#fromSource(() => this.#positionsOnSource()) ??
      [];
    const reported = new Map([...checkpoints, ...onSource].map((
      each,
    ) => [groupKey(each), each]));
    const active = await activeGroups(target, onSource);
    // The metadata of a checkpoint may be older than the target's.
    const current = new Set(onSource);
    for (const [key, position] of reported) {
      if (!isSelected(position)) continue;
      const offset = positions.get(key)?.offset ?? -1;
      const moves = position.offset > offset ||
        (current.has(position) &&
          differsOnlyInMetadata(position, positions.get(key))) ||
        (position.offset < offset && position.rewinds?.(offset) === true);
      if (moves) moved.set(key, position);
      positions.set(key, {
        ...position,
        offset: moves ? position.offset : offset,
        behind: active.has(position.group)
          ? Math.max(0, position.offset - Math.max(0, offset))
          : undefined,
      });
    }
    return { all: [...positions.values()], moved: [...moved.values()] };
  }

  async #checkpoints(): Promise<Iterable<GroupPosition>> {
    const { target, flow: { names } } = this.#clients;
    const last = new Map<string, GroupPosition>();
    for await (
      const { key, value } of recordsOfTopic(target, names.checkpoints)
    ) {
      if (key === null || value === null) continue;
      const point = decodeCheckpoint(key, value);
      last.set(groupKey(point), {
        ...point,
        offset: point.downstream,
        isFinal: false,
      });
    }
    return last.values();
  }

  async #positionsOnSource(): Promise<GroupPosition[]> {
    const { source, flow: { names } } = this.#clients;
    const topics = this.#topics.filter((each) => each.hasOriginal);
    if (topics.length === 0) return [];
    const offsets = await withSharePositions(
      source,
      await readOffsets(source, names),
    );
    const active = await activeGroups(source, offsets);
    const byTopic = Map.groupBy(offsets, ({ topic }) => topic);
    return (await mapAtOnce(topics, async (mirrored) => {
      const positions = await mirrored.positions();
      return (byTopic.get(mirrored.topic) ?? []).flatMap((each) => {
        if (each.partition >= positions.length) return [];
        const found = mirrored.translation(each.partition).inCopy(
          Math.min(each.offset, positions[each.partition]),
        );
        if (found === null) return [];
        return {
          ...each,
          topic: mirrored.copyName,
          offset: found.offset,
          rewinds: (targetOffset: number) =>
            isRewound(mirrored.store, each, targetOffset),
          isFinal: found.isExact && !active.has(each.group) &&
            // A share group may have acknowledged records after its start offset.
            (!each.isShare ||
              each.offset + (each.backlog ?? 0) >=
                positions[each.partition]),
        };
      });
    })).flat();
  }
}

async function lastSeenMissing(mirrored: MirroredTopic): Promise<number> {
  const [, ends = []] =
    mirrored.store.seen(mirrored.topic)?.ends.find(([topic]) =>
      topic === mirrored.topic
    ) ??
      [];
  const positions = await mirrored.positions();
  return sum(
    ends.map((end, partition) =>
      Math.max(0, end - (positions[partition] ?? 0))
    ),
  );
}
