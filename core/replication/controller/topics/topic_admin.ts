// Changes topics and configs on behalf of clients: validates against the image, writes
// to znodes, and waits until the image shows the change.

import { bytesEqual } from "../../../platform/base/bytes.ts";
import type { Host } from "../../../platform/host/host.ts";
import { CallBatches } from "../../../platform/host/turns.ts";
import { countCreation } from "../../../platform/coordination/recreation_guard.ts";
import type {
  ZnodeClient,
  ZnodeOperation,
} from "../../../platform/coordination/znode_client.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import { isZkError, ZkError } from "../../../platform/wire/zookeeper/errors.ts";
import { randomStart } from "./assignment.ts";
import type {
  ClusterOptions,
  ConfigChange,
  CreatedTopic,
  CreatePartitionsOptions,
  CreateTopicOptions,
  TopicReference,
} from "../cluster.ts";
import {
  type ClusterImage,
  NO_LEADER,
  type TopicImage,
} from "../../metadata/cluster_image.ts";
import {
  changeConfig,
  configOperations,
  readConfig,
} from "../../metadata/config_writes.ts";
import {
  assignAddedPartitions,
  type Assignments,
  assignNewTopic,
  checkNewTopicName,
} from "./topic_checks.ts";
import { find } from "../metadata_recovery/history.ts";
import { checkSameTopic } from "./same_topic.ts";
import { groupEntity } from "../../metadata/group_entity.ts";
import { randomUuid, ZERO_UUID } from "../../metadata/uuid.ts";
import {
  type ConfigEntity,
  DEFAULT_ENTITY,
  DELETE_TOPICS,
  deleteTopicPath,
  encodeTopic,
  parseTopic,
  topicPath,
} from "../../metadata/znode_layout.ts";
import type { PlacementFacts } from "../../metadata/cordoned_brokers.ts";

/** New topics that are written in one round of the event loop. */
const NEW_TOPICS_PER_BATCH = 32;

const TIMEOUT_MS = 30_000;

interface TopicAdminOptions {
  readonly host: Host;
  readonly znodes: ZnodeClient;
  readonly image: () => ClusterImage;
  readonly isDiskFull: (brokerId: number) => boolean;
  readonly offlineBrokers: ClusterOptions["offlineBrokers"];
  /** Number of the last configuration change that the image shows. */
  readonly configChangeSeen: () => number;
  /** Resolves to whether `test` came true of the image within `timeoutMs`. */
  readonly waitFor: (
    test: (image: ClusterImage) => boolean,
    timeoutMs: number,
  ) => Promise<boolean>;
}

/**
 * Executes clients' topic and config changes. The contracts are those of
 * `ClusterMembership`.
 */
export class TopicAdmin {
  readonly #options: TopicAdminOptions;
  readonly #writes: CallBatches;
  readonly #znodes: ZnodeClient;

  constructor(options: TopicAdminOptions) {
    this.#options = options;
    this.#writes = new CallBatches(options.host.clock, NEW_TOPICS_PER_BATCH);
    this.#znodes = options.znodes;
  }

  async createTopic(options: CreateTopicOptions): Promise<CreatedTopic> {
    const { name, validateOnly = false, config = new Map() } = options;
    const { host } = this.#options;
    await this.#seeDeletion(name);
    const { image, facts } = await this.#placement();
    checkNewTopicName(name, image);
    const start = randomStart(Math.max(1, image.brokers.size), host.random);
    const assignments = assignNewTopic(
      options,
      image,
      start,
      facts,
    );
    const topicId = validateOnly
      ? ZERO_UUID
      : randomUuid((count) => host.randomBytes(count));
    const created = {
      name,
      topicId,
      partitionCount: assignments.length,
      replicationFactor: assignments[0].length,
      assignments,
    };
    if (validateOnly) return created;
    const isOneReplicaChosen = created.replicationFactor === 1 &&
      (options.replicationFactor ?? options.assignments) !== undefined;
    await this.#writes.run(() =>
      this.#writeNewTopic(created, config, isOneReplicaChosen)
    );
    await this.#await(
      (now) => hasLeaders(now.topicsById.get(topicId), assignments.length),
      options.timeoutMs,
      `Topic '${name}' is created, but not all of its partitions have a leader yet.`,
    );
    return created;
  }

  /** The current image, with exactly the registered brokers that it lacks. */
  async #placement(): Promise<{ image: ClusterImage; facts: PlacementFacts }> {
    const { offlineBrokers, isDiskFull } = this.#options;
    for (;;) {
      const before = this.#options.image();
      const offline = await offlineBrokers?.(before);
      const image = this.#options.image();
      if (image.brokers === before.brokers) {
        return { image, facts: { offline, isDiskFull } };
      }
    }
  }

  /** A topic that another broker has just deleted may still be in this one's image. */
  async #seeDeletion(name: string): Promise<void> {
    const { image, waitFor } = this.#options;
    if (!image().topics.has(name)) return;
    if (await this.#znodes.exists(topicPath(name)) !== null) return;
    await waitFor((now) => !now.topics.has(name), TIMEOUT_MS);
  }

  async #writeNewTopic(
    { name, topicId, assignments }: CreatedTopic,
    config: ReadonlyMap<string, string>,
    isOneReplicaChosen: boolean,
  ): Promise<void> {
    const noChange = new Map<number, number[]>();
    const entity = { kind: "topics", name } as const;
    const left = await readConfig(this.#znodes, entity);
    try {
      await this.#znodes.multi([
        configOperations(entity, left, config)[0],
        {
          kind: "create",
          path: topicPath(name),
          data: encodeTopic({
            topicId,
            replicas: new Map(assignments.entries()),
            adding: noChange,
            removing: noChange,
            isOneReplicaChosen,
          }),
          mode: "persistent",
        },
        countCreation(topicPath(name)),
      ]);
    } catch (error) {
      if (!isZkError(error, "NODE_EXISTS")) throw error;
      // The response to an earlier attempt may have been lost with its connection.
      if (await this.#hasId(name, topicId)) return;
      const isEnding =
        await this.#znodes.exists(deleteTopicPath(name)) !== null;
      throw new KafkaError(
        "TOPIC_ALREADY_EXISTS",
        isEnding
          ? `Topic '${name}' is marked for deletion.`
          : `Topic '${name}' already exists.`,
      );
    }
  }

  async #holds(path: string, data: Uint8Array): Promise<boolean> {
    try {
      return bytesEqual((await this.#znodes.get(path)).data, data);
    } catch (error) {
      if (isZkError(error, "NO_NODE")) return false;
      throw error;
    }
  }

  async #hasId(name: string, topicId: string): Promise<boolean> {
    const path = topicPath(name);
    try {
      const { data } = await this.#znodes.get(path);
      return parseTopic(path, data).topicId === topicId;
    } catch (error) {
      if (isZkError(error, "NO_NODE")) return false;
      throw error;
    }
  }

  async createPartitions(
    options: CreatePartitionsOptions,
  ): Promise<{ readonly assignments: Assignments }> {
    const { name, validateOnly = false } = options;
    const { image, facts } = await this.#placement();
    const topic = this.#topic({ name }, image);
    const assignments = assignAddedPartitions(
      topic,
      options,
      image,
      facts,
    );
    if (validateOnly) return { assignments };
    await this.#addAssignments(topic, assignments);
    const count = topic.partitions.length + assignments.length;
    await this.#await(
      (now) => {
        const next = now.topics.get(topic.name);
        return next?.topicId === topic.topicId &&
          hasLeaders(next, count, topic.partitions.length);
      },
      options.timeoutMs,
      `Partitions are added to topic '${name}', but not all of them have a leader yet.`,
    );
    return { assignments };
  }

  /** Adds to the znode's content, which may be newer than the image; the write is guarded by its version. */
  async #addAssignments(topic: TopicImage, added: Assignments): Promise<void> {
    const path = topicPath(topic.name);
    const conditions = await checkSameTopic(this.#znodes, topic);
    const found = await find(this.#znodes, path);
    if (conditions === null || found === null) {
      throw new KafkaError("INVALID_PARTITIONS", concurrentChange(topic.name));
    }
    const { data: present, stat } = found;
    const now = parseTopic(path, present);
    if (now.adding.size > 0 || now.removing.size > 0) {
      throw new KafkaError(
        "REASSIGNMENT_IN_PROGRESS",
        `Topic '${topic.name}' is being reassigned; add partitions after ` +
          "that completes.",
      );
    }
    const { length } = topic.partitions;
    const isSeen = (now.topicId ?? ZERO_UUID) === topic.topicId &&
      now.replicas.size === length;
    if (!isSeen) {
      throw new KafkaError("INVALID_PARTITIONS", concurrentChange(topic.name));
    }
    const data = encodeTopic({
      ...now,
      replicas: new Map([
        ...now.replicas,
        ...added.map((row, index) => [length + index, row] as const),
      ]),
    });
    try {
      await this.#znodes.multi([...conditions, {
        kind: "set",
        path,
        data,
        version: stat.version,
      }]);
    } catch (error) {
      if (!isZkError(error, "BAD_VERSION", "NO_NODE")) throw error;
      // The response to an earlier attempt may have been lost with its connection.
      if (await this.#holds(path, data)) return;
      // The creation of any other topic fails the first condition.
      if (error instanceof ZkError && error.operationIndex === 0) {
        return await this.#addAssignments(topic, added);
      }
      throw new KafkaError("INVALID_PARTITIONS", concurrentChange(topic.name));
    }
  }

  async deleteTopic(
    reference: TopicReference,
    options: { readonly timeoutMs?: number } = {},
  ): Promise<void> {
    const topic = this.#topic(reference, this.#options.image());
    const { name, topicId } = topic;
    await this.#markForDeletion(topic);
    await this.#await(
      (now) => now.topics.get(name)?.topicId !== topicId,
      options.timeoutMs,
      `Topic '${name}' is marked for deletion, but not deleted yet.`,
    );
  }

  /** The marker has only the name, so it must not be written once that belongs to another topic. */
  async #markForDeletion(topic: TopicImage): Promise<void> {
    const path = deleteTopicPath(topic.name);
    for (;;) {
      const [conditions, marker] = await Promise.all([
        checkSameTopic(this.#znodes, topic),
        this.#znodes.exists(path),
      ]);
      if (conditions === null) return;
      try {
        await this.#znodes.multi([
          ...conditions,
          // A new marker makes the controller retry: it may have failed before.
          ...marker === null
            ? []
            : [{ kind: "delete", path, version: -1 } as const],
          { kind: "create", path, data: null, mode: "persistent" },
        ]);
        return;
      } catch (error) {
        const isConcurrent = isZkError(error, "BAD_VERSION", "NODE_EXISTS") ||
          (isZkError(error, "NO_NODE") &&
            await this.#znodes.exists(DELETE_TOPICS) !== null);
        if (!isConcurrent) throw error;
      }
    }
  }

  async setTopicConfig(name: string, config: ConfigChange): Promise<void> {
    const topic = this.#topic({ name }, this.#options.image());
    await this.#setConfig(
      { kind: "topics", name },
      config,
      () => this.#checkStillExists(topic),
    );
  }

  /** @throws {KafkaError} UNKNOWN_TOPIC_OR_PARTITION if the topic has been deleted. */
  async #checkStillExists(topic: TopicImage): Promise<ZnodeOperation[]> {
    const conditions = await checkSameTopic(this.#znodes, topic);
    if (conditions === null) throw unknownTopic(topic.name);
    return conditions;
  }

  async setBrokerConfig(
    brokerId: number | null,
    config: ConfigChange,
  ): Promise<void> {
    const name = brokerId === null ? DEFAULT_ENTITY : String(brokerId);
    await this.#setConfig({ kind: "brokers", name }, config);
  }

  async setGroupConfig(groupId: string, config: ConfigChange): Promise<void> {
    // The parent is created on first use, so that other clusters keep Kafka's layout.
    await this.#znodes.create("/config/groups", null, "persistent").catch(
      (error) => {
        if (!isZkError(error, "NODE_EXISTS")) throw error;
      },
    );
    await this.#setConfig(groupEntity(groupId), config);
  }

  async #setConfig(
    entity: ConfigEntity,
    config: ConfigChange,
    readConditions?: () => Promise<ZnodeOperation[]>,
  ): Promise<void> {
    const decide = typeof config === "function" ? config : () => config;
    const number = await changeConfig(
      this.#znodes,
      entity,
      decide,
      readConditions,
    );
    await this.#await(
      () => this.#options.configChangeSeen() >= number,
      TIMEOUT_MS,
      `The configuration of ${entity.kind}/${entity.name} was changed, but ` +
        "this broker has not received the update yet.",
    );
  }

  #topic(reference: TopicReference, image: ClusterImage): TopicImage {
    const topic = "name" in reference
      ? image.topics.get(reference.name)
      : image.topicsById.get(reference.topicId);
    if (topic !== undefined) return topic;
    if ("name" in reference) throw unknownTopic(reference.name);
    throw new KafkaError(
      "UNKNOWN_TOPIC_ID",
      `No topic has the id ${reference.topicId}.`,
    );
  }

  async #await(
    test: (image: ClusterImage) => boolean,
    timeoutMs = TIMEOUT_MS,
    otherwise: string,
  ): Promise<void> {
    // A client that does not wait never gets a success response.
    if (timeoutMs > 0 && await this.#options.waitFor(test, timeoutMs)) return;
    throw new KafkaError("REQUEST_TIMED_OUT", otherwise);
  }
}

/** Partitions before `firstNew` may be offline. */
function hasLeaders(
  topic: TopicImage | undefined,
  count: number,
  firstNew: number = 0,
): boolean {
  return topic !== undefined && topic.partitions.length >= count &&
    topic.partitions.slice(firstNew).every((partition) =>
      partition.leader !== NO_LEADER
    );
}

function unknownTopic(name: string): KafkaError {
  return new KafkaError(
    "UNKNOWN_TOPIC_OR_PARTITION",
    `The topic '${name}' does not exist.`,
  );
}

function concurrentChange(name: string): string {
  return `Topic '${name}' is being modified concurrently; try again.`;
}
