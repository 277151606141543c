// The state of a KRaft cluster, built by replaying its metadata records. Pure.

import { DecodeError } from "../../platform/wire/reader.ts";
import {
  ConfigResource,
  type MetadataRecord,
  NO_LEADER_CHANGE,
  type RecordOf,
} from "./records.ts";

export interface KraftTopic {
  readonly name: string;
  readonly topicId: string;
  /** By partition index. */
  readonly partitions: RecordOf<"partition">[];
}

/** The dynamic settings of one topic, broker, group or client metrics subscription. */
export interface KraftConfig {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly values: Map<string, string>;
}

export class KraftImage {
  /** Levels above 0, by feature name. */
  readonly features = new Map<string, number>();
  /** By topic id. */
  readonly topics = new Map<string, KraftTopic>();
  readonly configs = new Map<string, KraftConfig>();
  readonly acls = new Map<string, RecordOf<"acl">>();
  readonly credentials = new Map<string, RecordOf<"scram">>();
  readonly quotas = new Map<string, RecordOf<"quota">>();
  readonly tokens = new Map<string, RecordOf<"token">>();
  nextProducerId = 0;
  /** 0 never migrated from ZooKeeper, 1 and 2 in progress, 3 finished. */
  zkMigrationState = 0;
  /** The records of an open transaction; they take effect when it ends. */
  #pending: MetadataRecord[] | null = null;

  /** The settings of one resource; `undefined` if it has none. */
  config(type: number, name: string): Map<string, string> | undefined {
    return this.configs.get(`${type}/${name}`)?.values;
  }

  /** @throws {DecodeError} If the record is about a topic or partition that does not exist. */
  replay(record: MetadataRecord): void {
    switch (record.kind) {
      case "beginTransaction":
        this.#pending = [];
        break;
      case "endTransaction":
        for (const each of this.#pending ?? []) this.#apply(each);
        this.#pending = null;
        break;
      case "abortTransaction":
        this.#pending = null;
        break;
      default:
        if (this.#pending === null) this.#apply(record);
        else this.#pending.push(record);
    }
  }

  #apply({ kind, data }: MetadataRecord): unknown {
    switch (kind) {
      case "topic":
        return this.topics.set(data.topicId, { ...data, partitions: [] });
      case "partition":
        return this.#topic(data.topicId).partitions[data.partitionId] = data;
      case "partitionChange":
        return this.#changePartition(data);
      case "clearElr":
        return this.#clearElr(data.topicName);
      case "removeTopic":
        this.configs.delete(
          `${ConfigResource.TOPIC}/${this.#topic(data.topicId).name}`,
        );
        return this.topics.delete(data.topicId);
      case "config":
        return this.#setConfig(data);
      case "acl":
        return this.acls.set(data.id, data);
      case "removeAcl":
        return this.acls.delete(data.id);
      case "scram":
        return this.credentials.set(`${data.mechanism}/${data.name}`, data);
      case "removeScram":
        return this.credentials.delete(`${data.mechanism}/${data.name}`);
      case "quota":
        return data.remove
          ? this.quotas.delete(quotaKey(data))
          : this.quotas.set(quotaKey(data), data);
      case "token":
        return this.tokens.set(data.tokenId, data);
      case "removeToken":
        return this.tokens.delete(data.tokenId);
      case "producerIds":
        return this.nextProducerId = data.nextProducerId;
      case "feature":
        return data.featureLevel === 0
          ? this.features.delete(data.name)
          : this.features.set(data.name, data.featureLevel);
      case "zkMigration":
        return this.zkMigrationState = data.zkMigrationState;
    }
  }

  #topic(topicId: string): KraftTopic {
    const topic = this.topics.get(topicId);
    if (topic !== undefined) return topic;
    throw new DecodeError(`a record names the unknown topic id ${topicId}`, 0);
  }

  #changePartition(change: RecordOf<"partitionChange">): void {
    const { name, partitions } = this.#topic(change.topicId);
    const old = partitions[change.partitionId];
    if (old === undefined) {
      throw new DecodeError(
        `a record changes the unknown partition ${name}-${change.partitionId}`,
        0,
      );
    }
    const isElection = change.leader !== NO_LEADER_CHANGE;
    partitions[change.partitionId] = {
      ...old,
      replicas: change.replicas ?? old.replicas,
      isr: change.isr ?? old.isr,
      removingReplicas: change.removingReplicas ?? old.removingReplicas,
      addingReplicas: change.addingReplicas ?? old.addingReplicas,
      eligibleLeaderReplicas: change.eligibleLeaderReplicas ??
        old.eligibleLeaderReplicas,
      lastKnownElr: change.lastKnownElr ?? old.lastKnownElr,
      leader: isElection ? change.leader : old.leader,
      leaderEpoch: old.leaderEpoch + (isElection ? 1 : 0),
      partitionEpoch: old.partitionEpoch + 1,
    };
  }

  /** @param topicName Empty for all topics. */
  #clearElr(topicName: string): void {
    for (const { name, partitions } of this.topics.values()) {
      if (topicName !== "" && topicName !== name) continue;
      partitions.forEach((partition) => {
        partition.eligibleLeaderReplicas = null;
        partition.lastKnownElr = null;
      });
    }
  }

  #setConfig(record: RecordOf<"config">): void {
    const { resourceType, resourceName, name, value } = record;
    const key = `${resourceType}/${resourceName}`;
    const config = this.configs.get(key) ??
      { resourceType, resourceName, values: new Map() };
    if (value === null) config.values.delete(name);
    else config.values.set(name, value);
    if (config.values.size === 0) this.configs.delete(key);
    else this.configs.set(key, config);
  }
}

/** The parts of an entity come in any order. */
function quotaKey({ entity, key }: RecordOf<"quota">): string {
  return [key, ...entity.map((part) => JSON.stringify(part)).sort()].join();
}
