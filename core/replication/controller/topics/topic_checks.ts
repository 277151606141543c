// Validates a client's topic request and chooses its replicas. It is pure, so that
// validate-only and real requests cannot differ. Errors have Kafka's codes and wording.

import type { LogDirs } from "../../../log/directories/log_dirs.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import { type AssignmentStart, assignReplicas } from "./assignment.ts";
import { nodesOf, placesOf } from "../../metadata/failure_domains.ts";
import type {
  CreatePartitionsOptions,
  CreateTopicOptions,
} from "../cluster.ts";
import type {
  ClusterImage,
  RegisteredBroker,
  TopicImage,
} from "../../metadata/cluster_image.ts";
import {
  brokersOfOfflineNodes,
  isFullyCordoned,
  offlineReplicaHolders,
  openBrokers,
  type PlacementFacts,
} from "../../metadata/cordoned_brokers.ts";
import { collidingNames, topicNameProblem } from "../../metadata/topic_name.ts";
import { brokersInMaintenance } from "../../metadata/maintenance.ts";
import { brokerList } from "../../metadata/replica_logs.ts";
import { automaticReplicationFactor } from "../../metadata/default_replicas.ts";

/** Replicas by partition. */
export type Assignments = readonly (readonly number[])[];

/** @throws {KafkaError} INVALID_TOPIC_EXCEPTION, TOPIC_ALREADY_EXISTS. */
export function checkNewTopicName(
  name: string,
  image: ClusterImage,
  logDirs?: Pick<LogDirs, "ignoresCase" | "topicNameProblem">,
): void {
  const problem = topicNameProblem(name);
  if (problem !== null) {
    throw new KafkaError("INVALID_TOPIC_EXCEPTION", problem);
  }
  // Its first partition would share a folder with a KRaft metadata log.
  if (name === "__cluster_metadata") {
    throw new KafkaError(
      "INVALID_REQUEST",
      `Creation of internal topic ${name} is prohibited.`,
    );
  }
  if (image.topics.has(name)) {
    throw new KafkaError(
      "TOPIC_ALREADY_EXISTS",
      `Topic '${name}' already exists.`,
    );
  }
  const diskProblem = logDirs?.topicNameProblem(name);
  if (diskProblem) throw new KafkaError("INVALID_TOPIC_EXCEPTION", diskProblem);
  const colliding = collidingNames(
    name,
    image.topics.keys(),
    logDirs?.ignoresCase,
  );
  if (colliding.length > 0) {
    throw new KafkaError(
      "INVALID_TOPIC_EXCEPTION",
      `Topic '${name}' collides with existing topics: ${colliding.join(", ")}` +
        (collidingNames(name, colliding).length === 0
          ? " (the file system of log.dirs ignores case)"
          : ""),
    );
  }
}

/**
 * The replicas of a new topic.
 *
 * @throws {KafkaError} INVALID_PARTITIONS, INVALID_REPLICATION_FACTOR, INVALID_REPLICA_ASSIGNMENT.
 */
export function assignNewTopic(
  options: CreateTopicOptions,
  image: ClusterImage,
  start: AssignmentStart,
  facts: PlacementFacts = {},
): Assignments {
  const { assignments } = options;
  if (assignments !== undefined && assignments.size > 0) {
    return checkAssignments(assignments, image, facts);
  }
  const partitionCount = options.partitionCount ?? 0;
  if (partitionCount <= 0) {
    throw new KafkaError(
      "INVALID_PARTITIONS",
      "Number of partitions must be larger than 0.",
    );
  }
  if (options.replicationFactor === undefined) {
    // ZooKeeper mode keeps no registration of an offline broker, but its replicas show it.
    facts = {
      ...facts,
      offline: facts.offline ?? offlineReplicaHolders(image),
    };
  }
  const replicationFactor = options.replicationFactor ??
    automaticReplicationFactor(image, facts.offline);
  const places = placesOf(
    chooseBrokers(image, replicationFactor, facts),
    image.brokers.values(),
  );
  return withUsableLeaders(
    assignReplicas(places, { partitionCount, replicationFactor }, start),
    image,
  );
}

/** Puts the brokers in maintenance, and then the offline ones, at the end of each replica list. */
function withUsableLeaders(
  rows: Assignments,
  image: ClusterImage,
): Assignments {
  const maintenance = brokersInMaintenance(image);
  const rank = (id: number): number =>
    image.brokers.has(id) ? Number(maintenance.has(id)) : 2;
  return rows.map((row) => row.toSorted((a, b) => rank(a) - rank(b)));
}

/** @throws {KafkaError} INVALID_REPLICATION_FACTOR. */
function chooseBrokers(
  image: ClusterImage,
  wanted: number,
  facts: PlacementFacts,
): RegisteredBroker[] {
  if (wanted <= 0) {
    throw new KafkaError(
      "INVALID_REPLICATION_FACTOR",
      "Replication factor must be larger than 0.",
    );
  }
  const brokers = openBrokers(image, wanted, facts);
  if (wanted <= brokers.length) {
    if (facts.offline !== undefined || nodesOf(brokers).length >= wanted) {
      return brokers;
    }
    // In ZooKeeper mode, offline brokers do not count for the factor, but they keep replicas apart.
    const offline = brokersOfOfflineNodes(image);
    return openBrokers(image, wanted, { ...facts, offline });
  }
  const cordoned = [...image.brokers.values(), ...facts.offline ?? []].filter((
    broker,
  ) => isFullyCordoned(image, broker)).map(({ id }) => id);
  throw new KafkaError(
    "INVALID_REPLICATION_FACTOR",
    `Replication factor: ${wanted} larger than available brokers: ${brokers.length}.` +
      (cordoned.length === 0
        ? ""
        : ` All log directories of ${
          brokerList(cordoned)
        } are in cordoned.log.dirs.`),
  );
}

function checkAssignments(
  assignments: ReadonlyMap<number, readonly number[]>,
  image: ClusterImage,
  facts: PlacementFacts,
): Assignments {
  const indexes = [...assignments.keys()].sort((a, b) => a - b);
  if (indexes.some((index, place) => index !== place)) {
    throw new KafkaError(
      "INVALID_REPLICA_ASSIGNMENT",
      "Partitions should be a consecutive 0-based integer sequence",
    );
  }
  const rows = indexes.map((index) => assignments.get(index) ?? []);
  if (new Set(rows.map((row) => row.length)).size > 1) {
    throw new KafkaError(
      "INVALID_REPLICA_ASSIGNMENT",
      "All partitions should have the same number of replicas",
    );
  }
  checkReplicas(rows, image, facts);
  return rows;
}

function checkReplicas(
  rows: Assignments,
  image: ClusterImage,
  { offline = [] }: PlacementFacts,
): void {
  for (const row of rows) {
    if (row.length === 0) {
      throw new KafkaError(
        "INVALID_REPLICA_ASSIGNMENT",
        "Cannot have replication factor of 0: a partition has no replicas.",
      );
    }
    if (new Set(row).size < row.length) {
      throw new KafkaError(
        "INVALID_REPLICA_ASSIGNMENT",
        `Duplicate brokers not allowed in replica assignment: ${
          row.join(", ")
        }.`,
      );
    }
  }
  const registered = new Map(
    [...image.brokers.values(), ...offline].map((
      broker,
    ) => [broker.id, broker]),
  );
  const ids = new Set(rows.flat());
  const unknown = ids.difference(registered);
  if (unknown.size > 0) {
    throw new KafkaError(
      "INVALID_REPLICA_ASSIGNMENT",
      `Unknown broker(s) in replica assignment: ${[...unknown].join(", ")}.`,
    );
  }
  for (const id of ids) rejectCordoned(image, registered.get(id)!);
  const leaderless = rows.find((row) =>
    !row.some((id) => image.brokers.has(id))
  );
  if (leaderless !== undefined) {
    throw new KafkaError(
      "INVALID_REPLICA_ASSIGNMENT",
      `All brokers of the replica assignment ${
        leaderless.join(", ")
      } are offline; a new partition needs a live replica.`,
    );
  }
}

/** @throws {KafkaError} INVALID_REPLICA_ASSIGNMENT if a broker has no log directory for a new replica. */
export function rejectCordoned(
  image: ClusterImage,
  broker: RegisteredBroker,
): void {
  if (!isFullyCordoned(image, broker)) return;
  throw new KafkaError(
    "INVALID_REPLICA_ASSIGNMENT",
    `Broker ${broker.id} cannot be assigned a replica, because all its log directories are in cordoned.log.dirs.`,
  );
}

/**
 * The replicas of partitions that are added to a topic.
 *
 * @throws {KafkaError} INVALID_PARTITIONS, INVALID_REPLICA_ASSIGNMENT,
 * INVALID_REPLICATION_FACTOR, REASSIGNMENT_IN_PROGRESS.
 */
export function assignAddedPartitions(
  topic: TopicImage,
  options: CreatePartitionsOptions,
  image: ClusterImage,
  facts: PlacementFacts = {},
): Assignments {
  const present = topic.partitions.length;
  const added = options.totalCount - present;
  if (added < 0) {
    throw new KafkaError(
      "INVALID_PARTITIONS",
      `Topic currently has ${present} partitions, which is higher than the requested ${options.totalCount}.`,
    );
  }
  if (added === 0) {
    throw new KafkaError(
      "INVALID_PARTITIONS",
      `Topic already has ${present} partitions.`,
    );
  }
  if (topic.partitions.some(isBeingReassigned)) {
    throw new KafkaError(
      "REASSIGNMENT_IN_PROGRESS",
      `A partition reassignment is in progress for the topic '${topic.name}'.`,
    );
  }
  const first = topic.partitions[0].replicas;
  if (options.assignments) {
    return checkAdded(
      options.assignments,
      { added, first, present },
      image,
      facts,
    );
  }
  // Continues from the placement of the topic's first partition.
  const brokers = chooseBrokers(image, first.length, facts);
  const ids = brokers.map(({ id }) => id).sort((a, b) => a - b);
  const at = ids.findIndex((id) => id >= first[0]);
  const place = Math.max(0, at);
  const start = { brokerIndex: place, shift: place, partitionIndex: present };
  const wanted = { partitionCount: added, replicationFactor: first.length };
  return withUsableLeaders(
    assignReplicas(placesOf(brokers, image.brokers.values()), wanted, start),
    image,
  );
}

function isBeingReassigned(
  partition: TopicImage["partitions"][number],
): boolean {
  return partition.addingReplicas.length + partition.removingReplicas.length >
    0;
}

function checkAdded(
  rows: Assignments,
  { added, first, present }: {
    added: number;
    first: readonly number[];
    present: number;
  },
  image: ClusterImage,
  facts: PlacementFacts,
): Assignments {
  if (rows.length !== added) {
    throw new KafkaError(
      "INVALID_REPLICA_ASSIGNMENT",
      `Increasing the number of partitions by ${added} but ${rows.length} assignments provided.`,
    );
  }
  checkReplicas(rows, image, facts);
  const odd = rows.findIndex((row) => row.length !== first.length);
  if (odd >= 0) {
    throw new KafkaError(
      "INVALID_REPLICA_ASSIGNMENT",
      "Inconsistent replication factor between partitions, partition 0 has " +
        `${first.length} while partitions [${
          present + odd
        }] have replication ` +
        `factors [${rows[odd].length}], respectively.`,
    );
  }
  return rows;
}
