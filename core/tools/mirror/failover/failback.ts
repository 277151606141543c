// Failback, which `kq mirror return` runs after a promotion:
//
// 1. `plan` chooses each topic's method: truncation if both clusters are kq and offsets were
//    kept, and otherwise append.
// 2. `copyBack` copies the new records to the source, while clients keep using the target.
// 3. `finish` closes the target's topics, copies the last records and the group offsets, and
//    makes the topics mirror topics again.

import { FailbackByAppend } from "./failback_by_append.ts";
import { canKeepOffsets } from "../sink/mirror_calls.ts";
import { FailbackByTruncation } from "./failback_by_truncation.ts";
import {
  activeGroups,
  commitOffsets,
  differsOnlyInMetadata,
  groupKey,
} from "../offsets/groups.ts";
import { type FlowClients, mapAtOnce, tryAll } from "../clients.ts";
import type { MirroredTopic } from "../mirrored_topic.ts";
import {
  type FailbackContext,
  type FailbackMethod,
  InUse,
} from "./failback_method.ts";
import { refresh, spansOf } from "../../../client/topic_lookups.ts";
import { sum } from "../../../platform/base/sum.ts";
import {
  ALL_GROUPS,
  type GroupOffset,
  readOffsets,
} from "../../inventory/groups.ts";
import { withSharePositions } from "../offsets/share_positions.ts";

export function canFailBack(mirrored: MirroredTopic): boolean {
  return mirrored.allows("beginReturn") &&
    (mirrored.promotedOffsets.length > 0 || mirrored.isReversed);
}

export class Failback {
  readonly #clients: FlowClients;

  static async plan(
    clients: FlowClients,
    context: FailbackContext,
    topics: readonly MirroredTopic[],
  ): Promise<Failback> {
    await refresh(context.back.target, []);
    const canTruncate = await canKeepOffsets(clients.source);
    const methods = await mapAtOnce(
      topics,
      (each): Promise<FailbackMethod> =>
        canTruncate && each.keepsOffsets
          ? FailbackByTruncation.plan(context, each)
          : FailbackByAppend.plan(context, each),
    );
    return new Failback(clients, methods);
  }

  private constructor(
    clients: FlowClients,
    readonly methods: readonly FailbackMethod[],
  ) {
    this.#clients = clients;
  }

  /** The groups' committed offsets for these topics, on one of the clusters. */
  async offsets(role: "source" | "target"): Promise<GroupOffset[]> {
    const names = new Set(
      this.methods.map(({ mirrored }) =>
        role === "source" ? mirrored.topic : mirrored.copyName
      ),
    );
    // On the source, a truncation affects every group, mirrored or not.
    const choice = role === "source" ? ALL_GROUPS : this.#clients.flow.names;
    return (await readOffsets(this.#clients[role], choice)).filter((
      { topic },
    ) => names.has(topic));
  }

  /** @throws {InUse} If a group has members there. */
  async checkIdle(
    role: "source" | "target",
    offsets: readonly GroupOffset[],
  ): Promise<void> {
    const [group] = await activeGroups(this.#clients[role], offsets);
    if (group !== undefined) throw this.#inUse(group, role);
  }

  /**
   * Per topic, the records read again by groups that are still consuming, or whose source
   * position is only approximate.
   */
  async readAgain(offsets: readonly GroupOffset[]): Promise<number[]> {
    const { target } = this.#clients;
    const active = await activeGroups(target, offsets);
    const byCopy = Map.groupBy(offsets, ({ topic }) => topic);
    return await mapAtOnce(this.methods, async ({ mirrored }) => {
      const spans = await spansOf(target, mirrored.copy!.partitions);
      return sum(
        (byCopy.get(mirrored.copyName) ?? []).map(
          ({ group, partition, offset }) => {
            if (active.has(group)) {
              return Math.max(0, spans[partition].end - offset);
            }
            const map = mirrored.map(partition), found = map?.atSource(offset);
            if (map === null || found?.isExact) return 0;
            return offset - (found ? map.inCopy(found.offset)!.offset : 0);
          },
        ),
      );
    });
  }

  async copyBack(): Promise<void> {
    const offsets = Map.groupBy(
      await this.offsets("source"),
      ({ topic }) => topic,
    );
    await this.#each((method) =>
      method.copyBack(offsets.get(method.mirrored.topic) ?? [])
    );
  }

  /**
   * Call after `copyBack`.
   * @param beforeOpening Runs when all records are copied, and no client writes yet.
   * @returns The target's offsets that are not committed, because the source's are higher.
   */
  async finish(
    beforeOpening: () => Promise<void>,
  ): Promise<(GroupOffset & { readonly keptOffset: number })[]> {
    await this.#each((method) => method.close());
    await this.checkIdle("target", await this.offsets("target"));
    const methods = new Map(
      this.methods.map((method) => [method.mirrored.copyName, method]),
    );
    const present = new Map(
      (await this.offsets("source")).map((each) => [groupKey(each), each]),
    );
    const positions = await withSharePositions(
      this.#clients.target,
      await this.offsets("target"),
    );
    const translated = positions.map((each) => {
      const method = methods.get(each.topic)!, { topic } = method.mirrored;
      return {
        ...each,
        topic,
        offset: method.translate(each.partition, each.offset) ?? -1,
        keptOffset: present.get(groupKey({ ...each, topic }))?.offset ?? -1,
      };
    });
    const further = translated.filter((each) =>
      each.offset > each.keptOffset ||
      differsOnlyInMetadata(each, present.get(groupKey(each)))
    );
    const [active] = await commitOffsets(this.#clients.source, further);
    if (active !== undefined) throw this.#inUse(active, "source");
    await beforeOpening();
    await this.#each((method) => method.finish());
    return translated.filter(({ offset, keptOffset }) =>
      offset >= 0 && offset < keptOffset
    );
  }

  /** Topics of one shard use the same transactional id, so they run sequentially. */
  async #each(step: (method: FailbackMethod) => Promise<void>): Promise<void> {
    const shards = Map.groupBy(this.methods, ({ mirrored }) => mirrored.store);
    await tryAll([...shards.values()], async (methods) => {
      for (const method of methods) await step(method);
    });
  }

  #inUse(group: string, role: "source" | "target"): InUse {
    return new InUse(
      `group ${group} has members at ${
        this.#clients.flow[role].alias
      }: stop them, so that nothing is read twice`,
    );
  }
}
