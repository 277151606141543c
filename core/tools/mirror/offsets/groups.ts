// Group offsets: read from one cluster and committed for the same groups on the other.

import { HOUR_MS } from "../../../platform/base/units.ts";
import type { Admin } from "../../../client/admin.ts";
import { alterGroupOffsets } from "../../../client/admin/group_offsets.ts";
import { alterShareGroupOffsets } from "../../../client/admin/share_offsets.ts";
import { partitionKey, type TopicPartition } from "../../../client/metadata.ts";
import { apiKeys } from "../../../platform/wire/kafka/api_keys.ts";
import { type FlowClients, mapAtOnce } from "../clients.ts";
import { type Checkpoint, encodeCheckpoint } from "./mm2_records.ts";
import { emit } from "../sink/producing.ts";
import type { MirroredPartition } from "../partition.ts";
import { throwFirst } from "../../../client/results.ts";
import {
  type GroupOffset,
  offsetsOf,
  readGroupTypes,
} from "../../inventory/groups.ts";
import { explained } from "../topic_errors.ts";
import { isRewound, syncedEntries } from "./synced_offsets.ts";
import type { StateStore } from "../state_store.ts";
import { hasName } from "../../inventory/read_errors.ts";

/** The group coordinator's errors for a non-member's commit while the group has members. */
const HAS_MEMBERS = new Set([
  "UNKNOWN_MEMBER_ID",
  "ILLEGAL_GENERATION",
  "REBALANCE_IN_PROGRESS",
  "NON_EMPTY_GROUP",
]);

export function groupKey(
  each: TopicPartition & { readonly group: string },
): string {
  return `${partitionKey(each)} ${each.group}`;
}

/** Kafka Streams commits the same offset again when only its metadata has changed. */
export function differsOnlyInMetadata(
  wanted: GroupOffset,
  present: GroupOffset | undefined,
): boolean {
  return !wanted.isShare && wanted.offset === present?.offset &&
    wanted.metadata !== present.metadata;
}

/** Whether a broker that responds is too old for an API. */
export async function lacksApi(
  admin: Admin,
  api: keyof typeof apiKeys,
): Promise<boolean> {
  return (await admin.apiVersions()).some(({ error, apis }) =>
    error === null && !apis.some(({ key }) => key === apiKeys[api])
  );
}

export async function hasShareGroups(admin: Admin): Promise<boolean> {
  return (await admin.apiVersions()).some(({ apis }) =>
    apis.some(({ key }) => key === apiKeys.AlterShareGroupOffsets)
  );
}

/** Without the share groups, if the cluster has none; `kq mirror check` names those. */
async function supportedBy<T extends Pick<GroupOffset, "isShare">>(
  admin: Admin,
  offsets: readonly T[],
): Promise<readonly T[]> {
  const committed = offsets.filter(({ isShare }) => !isShare);
  return committed.length === offsets.length || await hasShareGroups(admin)
    ? offsets
    : committed;
}

/** The warning for a source whose groups cannot all be listed; otherwise `null`. */
export async function unlistedGroups(
  { source, flow }: FlowClients,
): Promise<string | null> {
  const isOld = await lacksApi(source, "CreateTopics");
  if (!isOld || flow.names.namedGroups.length === flow.config.groups.length) {
    return null;
  }
  return `${flow.source.alias} cannot list groups without members (it takes Kafka 0.10.1 or later): name them in groups, without patterns`;
}

/** Those of the groups that have members. @param onUnknown Called for a group that cannot be described. */
export async function activeGroups(
  admin: Admin,
  offsets: readonly GroupOffset[],
  onUnknown?: (group: string, error: Error) => void,
): Promise<Set<string>> {
  const [consumerGroups, shareGroups] = [false, true].map((wanted) =>
    new Set(
      offsets.filter(({ isShare = false }) => isShare === wanted).map((
        { group },
      ) => group),
    )
  );
  const described = await admin.describeGroups([...consumerGroups]);
  for (const { group, error } of described) {
    if (error !== null && !hasName(error, "GROUP_ID_NOT_FOUND")) {
      onUnknown?.(group, error);
    }
  }
  const listed = shareGroups.size === 0 ? [] : await admin.listGroups();
  return new Set([
    ...described.filter(({ value }) =>
      value !== null && value.members.length > 0
    ),
    ...listed.filter(({ group, state }) =>
      shareGroups.has(group) && state === "Stable"
    ),
  ].map(({ group }) => group));
}

/**
 * @param options `isRoutine`: the running mirror follows the groups' progress, which the audit log does not call a reset.
 * @returns The groups that have members, and so keep their offsets.
 */
export async function commitOffsets(
  admin: Admin,
  offsets: readonly GroupOffset[],
  { isRoutine = false }: { readonly isRoutine?: boolean } = {},
): Promise<Set<string>> {
  const { cluster } = admin;
  const results = await mapAtOnce([
    ...Map.groupBy(await supportedBy(admin, offsets), ({ group }) => group),
  ], async ([group, own]) => {
    const alter = own[0].isShare ? alterShareGroupOffsets : alterGroupOffsets;
    const options = { deadlineMs: cluster.deadline(), isRoutine };
    const error = await alter(cluster, group, own, options)
      .then(
        (each) => each.find(({ error }) => error !== null)?.error ?? null,
        (thrown) => thrown,
      );
    return {
      group,
      error: error &&
        explained(error, `cannot set the offsets of group ${group}`),
      isActive: HAS_MEMBERS.has(error?.errorName),
    };
  });
  throwFirst(results.filter(({ isActive }) => !isActive));
  return new Set(
    results.filter(({ isActive }) => isActive).map(({ group }) => group),
  );
}

interface Change extends Checkpoint {
  readonly isShare?: boolean;
  readonly sourceTopic: string;
  /** This process has synced the same offset within the last hour. */
  readonly isCurrent: boolean;
  readonly done: () => void;
}

interface Synced extends Checkpoint {
  readonly atMs: number;
}

/** Follows the source's groups, for one of the two ways to sync their offsets. */
export class GroupFollower {
  readonly #clients: FlowClients;
  readonly #synced = new WeakMap<MirroredPartition, Map<string, Synced>>();
  /** The flow's members at the last `commit`. */
  #memberIds: ReadonlySet<string> = new Set();

  constructor(clients: FlowClients) {
    this.#clients = clients;
  }

  /** A group that has advanced on the target is not rewound, unless it was rewound on the source. */
  commit(
    topics: ReadonlyMap<string, readonly MirroredPartition[]>,
    storeOf: (topic: string) => StateStore | undefined,
    memberIds: ReadonlySet<string>,
  ): Promise<void> {
    const { target } = this.#clients;
    return this.#follow(topics, async (all, isDeleted) => {
      // Commits are not fenced, so a process that joins again after a pause may just have committed old offsets.
      const comparesAll = !memberIds.isSubsetOf(this.#memberIds);
      // Only once, even if this round fails: a comparison also undoes a deliberate rewind.
      this.#memberIds = memberIds;
      const changes = await supportedBy(
        target,
        all.filter(({ isCurrent }) => comparesAll || !isCurrent),
      );
      const { offsets, failed } = await offsetsOf(
        target,
        new Map(
          changes.map(({ group, isShare }) => [group, isShare ? "share" : ""]),
        ),
      );
      const present = new Map(
        offsets.map((each) => [groupKey(each), each.offset]),
      );
      const known = changes.filter(({ group }) =>
        !failed.some((each) => each.group === group)
      );
      const due = known.filter((change) => {
        const { sourceTopic: topic, upstream, downstream } = change;
        const store = storeOf(topic);
        const offset = present.get(groupKey(change)) ?? -1;
        if (change.isCurrent) return offset >= 0 && offset < downstream;
        // Setting a share group's start offset discards its acknowledgements after that offset.
        if (change.isShare && offset === downstream) return false;
        return offset <= downstream ||
          (store !== undefined &&
            isRewound(store, { ...change, topic, offset: upstream }, offset));
      });
      const active = await commitOffsets(
        target,
        due.map((each) => ({ ...each, offset: each.downstream })),
        { isRoutine: true },
      );
      const committed = Map.groupBy(
        due.filter(({ group }) => !active.has(group)),
        ({ sourceTopic }) => sourceTopic,
      );
      await Promise.all(
        [...Map.groupBy(committed, ([topic]) => storeOf(topic))].map((
          [store, own],
        ) =>
          store?.write(
            own.flatMap(([topic, commits]) =>
              syncedEntries(store, topic, commits, isDeleted)
            ),
          )
        ),
      );
      for (const { group, done } of known) if (!active.has(group)) done();
      throwFirst(failed);
    });
  }

  emitCheckpoints(
    topics: ReadonlyMap<string, readonly MirroredPartition[]>,
  ): Promise<void> {
    const { target, flow: { names, config } } = this.#clients;
    const topic = {
      name: names.checkpoints,
      replicas: config["checkpoints.topic.replication.factor"],
    };
    return this.#follow(topics, async (all) => {
      const changes = all.filter(({ isCurrent }) => !isCurrent);
      await emit(
        target,
        topic,
        changes.filter(({ isShare }) => !isShare).map(encodeCheckpoint),
      );
      for (const { done } of changes) done();
    });
  }

  async #follow(
    topics: ReadonlyMap<string, readonly MirroredPartition[]>,
    sync: (
      changes: Change[],
      isDeleted: (group: string) => boolean,
    ) => Promise<void>,
  ): Promise<void> {
    if (topics.size === 0) return;
    const { source, flow } = this.#clients;
    const types = await readGroupTypes(source, flow.names);
    const { offsets, failed } = await offsetsOf(source, types);
    await sync(
      offsets.flatMap((each) => {
        const partition = topics.get(each.topic)?.[each.partition];
        return partition === undefined || partition.sourceEnd < 0 ||
            partition.stopped
          ? []
          : this.#changeOf(partition, each) ?? [];
      }),
      (group) => !types.has(group),
    );
    throwFirst(failed);
  }

  #changeOf(
    partition: MirroredPartition,
    { group, offset: upstream, metadata, isShare }: GroupOffset,
  ): Change | null {
    const translated = partition.translate(upstream);
    if (translated === null) return null;
    const synced = this.#synced.get(partition) ?? new Map<string, Synced>();
    this.#synced.set(partition, synced);
    const former = synced.get(group),
      atMs = this.#clients.host.clock.monotonicMs();
    // An offset map gets coarser with age, so a group that was not rewound keeps its
    // previous offset.
    const downstream = former !== undefined && upstream >= former.upstream
      ? Math.max(translated, former.downstream)
      : translated;
    // Repeated periodically, because the offsets of a group without members expire.
    const isCurrent = former?.upstream === upstream &&
      former.downstream === downstream &&
      former.metadata === metadata && atMs - former.atMs < HOUR_MS;
    const point = {
      group,
      topic: partition.mapping.copy,
      partition: partition.partition,
      upstream,
      downstream,
      metadata,
    };
    return {
      ...point,
      isShare,
      sourceTopic: partition.topic,
      isCurrent,
      done: () => isCurrent || synced.set(group, { ...point, atMs }),
    };
  }
}
