// A cluster as kq doctor's checks see it. Data that several checks need is fetched
// once.

import {
  type Admin,
  type ConfigEntry,
  ConfigResourceType,
  type GroupListing,
} from "../../client/admin.ts";
import type { MbeanValues } from "../../client/admin/mbeans.ts";
import { isUnsupported } from "../../client/client_error.ts";
import {
  type ClusterMetadata,
  type ClusterNode,
  partitionKey,
  type PartitionMetadata,
  type TopicMetadata,
} from "../../client/metadata.ts";
import type { Host } from "../../platform/host/host.ts";
import type { NameService } from "../../platform/host/name_service.ts";
import { type ClusterHealth, clusterHealth } from "../health/cluster_health.ts";
import { REDRIVE_GROUP } from "../queues/dead_letters.ts";
import {
  type FailedGroup,
  type GroupLag,
  isActive,
  unknownLag,
} from "../groups/groups.ts";
import {
  hiddenByAcls,
  offlineBrokers,
  offlineCoordinators,
} from "../access/visibility.ts";
import { type Observations, observedFacts } from "../groups/group_facts.ts";
import { SHARE } from "../groups/group_positions.ts";
import { groupLags } from "../groups/group_lags.ts";
import { type NotChecked, notChecked } from "../cli/check_result.ts";

/** Information that this cluster does not provide, which is not a problem. */
export class NotAvailableError extends Error {}

/** Values by key, without those that are secret or not set. */
export type Texts = ReadonlyMap<string, string>;

type Listed = "brokers" | "topics" | "partitions" | "groups";

export class ExaminedCluster {
  /** As fetched at the start. */
  readonly metadata: ClusterMetadata;
  readonly #brokers: readonly ClusterNode[];
  readonly #topics: readonly TopicMetadata[];
  /** The lists that the checks have read. */
  readonly #listed = new Set<Listed>();
  readonly #asked = new Map<string, Promise<unknown>>();

  /** @throws {ClusterUnreachableError} */
  static async open(host: Host, names: NameService, admin: Admin) {
    const { cluster } = admin;
    await cluster.fetchMetadata(null, { deadlineMs: cluster.deadline() });
    return new ExaminedCluster(host, names, admin);
  }

  private constructor(
    readonly host: Host,
    readonly names: NameService,
    readonly admin: Admin,
  ) {
    const { nodes, topics } = this.metadata = admin.cluster.metadata;
    this.#brokers = [...nodes.values()].sort((a, b) => a.id - b.id);
    this.#topics = [...topics.values()]
      .filter(({ partitions }) => partitions.length > 0)
      .sort((a, b) => a.name < b.name ? -1 : 1);
  }

  /** Only those that are running. */
  get brokers(): readonly ClusterNode[] {
    this.#listed.add("brokers");
    return this.#brokers;
  }

  get topics(): readonly TopicMetadata[] {
    this.#listed.add("topics");
    return this.#topics;
  }

  /** Only partitions with a leader; requests for the others would wait until the timeout. */
  get partitions(): readonly PartitionMetadata[] {
    this.#listed.add("partitions");
    return this.topics.flatMap(({ partitions }) => partitions)
      .filter(({ leader }) => this.metadata.nodes.has(leader));
  }

  groups(): Promise<GroupListing[]> {
    this.#listed.add("groups").add("partitions").add("topics");
    return this.#once("group names", () => this.admin.listGroups());
  }

  logDirs(): ReturnType<Admin["describeLogDirs"]> {
    this.#listed.add("brokers");
    return this.admin.describeLogDirs();
  }

  /** What is missing from the lists that the checks have read so far. */
  async gaps(): Promise<string[]> {
    const { admin } = this;
    const has = (list: Listed) => this.#listed.has(list);
    const offlineCount = this.#topics.flatMap(({ partitions }) => partitions)
      .filter(({ leader }) => !this.metadata.nodes.has(leader)).length;
    const reasons = await Promise.all([
      has("brokers") && offlineBrokers(admin),
      has("topics") && hiddenByAcls(admin, "topics"),
      has("partitions") && offlineCount > 0 &&
      `partitions without a leader: ${offlineCount}`,
      has("groups") && hiddenByAcls(admin, "groups"),
      has("groups") && offlineCoordinators(admin, "groups"),
    ]);
    return reasons.flatMap((reason) => reason || []);
  }

  brokerEntries(id: number): Promise<readonly ConfigEntry[]> {
    return this.#once(`broker ${id}`, async () => {
      const [{ error, entries }] = await this.admin.describeConfigs([
        { type: ConfigResourceType.broker, name: String(id) },
      ]);
      if (error !== null) throw error;
      return entries;
    });
  }

  async brokerTexts(id: number): Promise<Texts> {
    return textsOf(await this.brokerEntries(id));
  }

  async topicTexts(name: string): Promise<Texts> {
    return textsOf(await this.topicEntries(name));
  }

  /** Empty for a topic that has been deleted since. */
  async topicEntries(name: string): Promise<readonly ConfigEntry[]> {
    const all = await this.#once("topics", async () => {
      const type = ConfigResourceType.topic;
      const described = await this.admin.describeConfigs(
        this.topics.map(({ name }) => ({ type, name })),
      );
      return new Map(described.map((each) => [each.resource.name, each]));
    });
    const { error, entries = [] } = all.get(name) ?? {};
    if (error && error.errorName !== "UNKNOWN_TOPIC_OR_PARTITION") throw error;
    return entries;
  }

  /** `null` if the broker is not kq. */
  beans(id: number, ...patterns: string[]): Promise<MbeanValues[] | null> {
    return this.admin.readMbeans(id, patterns).catch((error) => {
      if (isUnsupported(error)) return null;
      throw error;
    });
  }

  /** One attribute of one bean. */
  async measure(id: number, bean: string, attribute: string): Promise<number> {
    const beans = await this.beans(id, bean);
    if (beans === null) {
      throw new NotAvailableError("only kq brokers report this");
    }
    const value = beans[0]?.attributes[attribute];
    if (typeof value === "number") return value;
    throw new NotAvailableError(
      `broker ${id} does not report its ${attribute}`,
    );
  }

  /** By `partitionKey`; -1 if no record is that recent. */
  async offsetsAt(timestampMs: number): Promise<Map<string, number>> {
    return await this.#once(`offsets ${timestampMs}`, async () => {
      const found = await this.admin.listOffsets(
        this.partitions.map((
          { topic, partition },
        ) => ({ topic, partition, timestampMs })),
      );
      return new Map(found.map((each) => {
        if (each.error !== null) throw each.error;
        return [partitionKey(each), each.value!.offset];
      }));
    });
  }

  health(): Promise<ClusterHealth> {
    this.#listed.add("topics");
    return this.#once("health", () => clusterHealth(this.admin));
  }

  /** What the coordinators have observed of the groups that commit offsets. */
  observations(): Promise<Observations> {
    return this.#once("observations", async () =>
      observedFacts(
        this.admin.cluster,
        (await this.groups()).filter(({ type, group }) =>
          type !== SHARE && group !== REDRIVE_GROUP
        ),
      ));
  }

  /** Groups without members, and without a consumer that commits without joining. */
  idleGroups(): Promise<(GroupLag | FailedGroup)[]> {
    return this.#once("groups", async () => {
      const { groups: observed } = await this.observations();
      const names = (await this.groups())
        .filter(({ state, group }) =>
          state !== "Stable" && group !== REDRIVE_GROUP &&
          !observed.get(group)?.partitions.some(({ client }) => client !== null)
        )
        .map(({ group }) => group);
      return (await groupLags(this.admin, names))
        .filter((each) => each.error !== null || !isActive(each.group));
    });
  }

  #once<T>(key: string, ask: () => Promise<T>): Promise<T> {
    if (!this.#asked.has(key)) this.#asked.set(key, ask());
    return this.#asked.get(key) as Promise<T>;
  }
}

/** What a check of a group's lag cannot see. */
export function lagGaps(each: GroupLag | FailedGroup): NotChecked[] {
  const reason = each.error ?? unknownLag(each.partitions);
  return reason === null ? [] : [notChecked("all groups", reason)];
}

function textsOf(entries: readonly ConfigEntry[]): Texts {
  return new Map(
    entries.flatMap(({ name, value }) => value === null ? [] : [[name, value]]),
  );
}
