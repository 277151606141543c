// The public interfaces of the clients. A member of a client's class is public only if it is
// listed here, and a released member stays. Its signature and description are in the class.

import type * as admins from "../admin.ts";
import type * as consumers from "../consumer.ts";
import type * as groupConsumers from "../group_consumer.ts";
import type * as producers from "../producer.ts";
import type * as shareConsumers from "../share/share_consumer.ts";

/** Manages the topics, configs, groups and transactions of a cluster. */
export type Admin = Pick<
  admins.Admin,
  | "abortTransaction"
  | "alterConfigs"
  | "alterGroupOffsets"
  | "alterPartitionReassignments"
  | "alterQuotas"
  | "alterReplicaLogDirs"
  | "alterShareGroupOffsets"
  | "apiVersions"
  | "close"
  | "compactPartitions"
  | "createAcls"
  | "createPartitions"
  | "createTopics"
  | "deleteAcls"
  | "deleteGroupOffsets"
  | "deleteGroups"
  | "deleteRecords"
  | "deleteShareGroupOffsets"
  | "deleteTopics"
  | "deleteUsers"
  | "describeAcls"
  | "describeCluster"
  | "describeCompaction"
  | "describeConfigs"
  | "describeGroups"
  | "describeLogDirs"
  | "describeMembers"
  | "describeProducers"
  | "describeQuotas"
  | "describeReplicaLogs"
  | "describeTopics"
  | "describeTransactions"
  | "electLeaders"
  | "fenceProducers"
  | "incrementalAlterConfigs"
  | "listConfigResources"
  | "listDeletedTopics"
  | "listGroupOffsets"
  | "listGroups"
  | "listOffsets"
  | "listPartitionReassignments"
  | "listShareGroupOffsets"
  | "listTopics"
  | "listTransactions"
  | "listUsers"
  | "purgeDeletedTopics"
  | "readMbeans"
  | "removeMembers"
  | "replicaEndOffsets"
  | "setPasswords"
  | "undeleteTopic"
>;

/** Reads the partitions that you assign. */
export type Consumer = Pick<
  consumers.Consumer,
  | "assign"
  | "assignment"
  | "beginningOffsets"
  | "close"
  | "currentPosition"
  | "endOffsets"
  | "lag"
  | "metrics"
  | "obstacles"
  | "offsetsForTimes"
  | "partitionsFor"
  | "pause"
  | "poll"
  | "position"
  | "positions"
  | "resume"
  | "seek"
  | "seekToBeginning"
  | "seekToEnd"
  | "seekToTimestamp"
  | "wakeup"
  | typeof Symbol.asyncIterator
>;

/** Reads topics as a member of a consumer group. */
export type GroupConsumer = Pick<
  groupConsumers.GroupConsumer,
  | keyof Consumer
  | "assign"
  | "close"
  | "commitAsync"
  | "commitSync"
  | "committed"
  | "generationId"
  | "groupMetadata"
  | "memberId"
  | "metrics"
  | "obstacles"
  | "poll"
  | "requestRejoin"
  | "subscribe"
  | "unsubscribe"
  | "wakeup"
>;

/** Reads topics as a queue, as a member of a share group. */
export type ShareConsumer = Pick<
  shareConsumers.ShareConsumer,
  | "acknowledge"
  | "acquisitionLockTimeoutMs"
  | "assignment"
  | "close"
  | "commitSync"
  | "drain"
  | "metrics"
  | "poll"
  | "subscribe"
  | "subscription"
  | "wakeup"
  | typeof Symbol.asyncIterator
>;

/** Sends records, in transactions if it has a `transactional.id`. */
export type Producer = Pick<
  producers.Producer,
  | "abortTransaction"
  | "beginTransaction"
  | "bufferedBytes"
  | "close"
  | "commitTransaction"
  | "flush"
  | "initTransactions"
  | "metrics"
  | "obstacles"
  | "partitionsFor"
  | "send"
  | "sendNoWait"
  | "sendOffsets"
>;
