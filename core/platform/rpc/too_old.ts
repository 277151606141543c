// The one-line error for a broker that is too old for a request: its address, its
// release, the missing feature, and the release that has it.
//
//   127.0.0.1:9092 (Kafka 0.10.2) cannot delete records: it requires Kafka 0.11 or later

import {
  type ApiName,
  apiRows,
  OWN_API_KEY_MIN,
} from "../wire/kafka/api_keys.ts";
import { KafkaError } from "../wire/kafka/errors.ts";
import { exactRelease, predates, releaseWith } from "../wire/kafka/releases.ts";
import type { MessageSchema } from "../wire/kafka/schema.ts";
import type { ApiRange } from "./negotiation.ts";

/** What a broker without the API cannot do: words that follow "cannot". */
export const apiPurposes: { readonly [name in ApiName]?: string } = {
  CreateTopics: "create topics",
  DeleteTopics: "delete topics",
  DeleteRecords: "delete records",
  InitProducerId: "assign producer ids (enable.idempotence, transactional.id)",
  OffsetForLeaderEpoch: "find the end offsets of leader epochs",
  AddPartitionsToTxn: "write in transactions",
  AddOffsetsToTxn: "commit offsets in transactions",
  EndTxn: "end transactions",
  WriteTxnMarkers: "end a producer's transaction in one partition",
  TxnOffsetCommit: "commit offsets in transactions",
  DescribeAcls: "describe ACLs",
  CreateAcls: "create ACLs",
  DeleteAcls: "delete ACLs",
  DescribeClientQuotas: "describe quotas",
  AlterClientQuotas: "change quotas",
  DescribeUserScramCredentials: "describe users",
  AlterUserScramCredentials: "change users",
  DescribeConfigs: "describe configurations",
  AlterConfigs: "change configurations",
  IncrementalAlterConfigs: "change individual settings",
  DescribeLogDirs: "describe log directories",
  AlterReplicaLogDirs: "move replicas to other log directories",
  ElectLeaders: "elect leaders",
  AlterPartitionReassignments: "reassign partitions",
  ListPartitionReassignments: "list reassignments",
  CreatePartitions: "add partitions to topics",
  DeleteGroups: "delete groups",
  OffsetDelete: "delete single offsets of a group",
  DescribeCluster: "describe the cluster",
  DescribeProducers: "describe the producers of a partition",
  DescribeTransactions: "describe transactions",
  ListTransactions: "list transactions",
  ConsumerGroupHeartbeat: "coordinate groups with the KIP-848 consumer " +
    "protocol (group.protocol=consumer)",
  ConsumerGroupDescribe: "describe KIP-848 consumer groups",
  ShareGroupHeartbeat: "coordinate share groups",
  DescribeShareGroupOffsets: "describe the offsets of share groups",
  AlterShareGroupOffsets: "change the offsets of share groups",
  DeleteShareGroupOffsets: "delete the offsets of share groups",
  ShareGroupDescribe: "describe share groups",
  StreamsGroupDescribe: "describe streams groups",
  InjectFault: "inject faults",
  DescribeConnections: "list its connections",
  DescribeEvents: "keep events",
  DescribeLoadHistory: "keep a history of its load",
  DescribeFetchPositions: "report what consumers fetch",
  DescribeGroupProgress: "observe the progress of groups",
  CompactPartitions: "compact partitions on demand",
  DescribeCompaction: "describe the state of compaction",
  DescribeReplicaLogs: "describe the logs of its replicas",
  ReadBatchChecksums: "compare replicas",
  ReportBadReplica: "rebuild a replica",
  ListDataLosses: "list data losses",
  AcknowledgeDataLosses: "acknowledge data losses",
  ListDeletedTopics: "list deleted topics",
  UndeleteTopic: "undelete topics",
  PurgeDeletedTopics: "purge deleted topics",
  EraseRecords: "erase records",
  AppendErasureTombstones: "erase records",
  DescribeErasures: "describe erasures",
  PurgeSetAsideLogs: "delete logs that are set aside",
  ReadMbeans: "report its metrics to a client",
  MirrorPartitions: "keep the offsets of a mirror's records",
  MovePartitions:
    "reassign partitions with a throttle that is removed automatically",
};

const BY_PREFIX = "store prefixed ACLs (--prefix)";

/** The same for fields that a user's options may set and that an older version lacks. */
export const fieldPurposes: { readonly [field: string]: string } = {
  "ProduceRequest.transactionalId": "write in transactions",
  "FindCoordinatorRequest.keyType": "write in transactions",
  "JoinGroupRequest.groupInstanceId":
    "support static membership (group.instance.id)",
  "CreateAclsRequest.creations.resourcePatternType": BY_PREFIX,
  "DescribeAclsRequest.patternTypeFilter": BY_PREFIX,
  "DeleteAclsRequest.filters.patternTypeFilter": BY_PREFIX,
  "CreateTopicsRequest.validateOnly":
    "check a new topic without creating it (--dry-run)",
  "ConsumerGroupHeartbeatRequest.subscribedTopicRegex":
    "match subscriptions by pattern",
};

/** What is known of the broker. */
export interface AskedBroker {
  readonly address: string;
  /** By API key. */
  readonly apis: ReadonlyMap<number, ApiRange>;
}

/** A request needs a feature that the broker's release does not have. */
export class TooOldError extends KafkaError {
  constructor(message: string) {
    super("UNSUPPORTED_VERSION", message);
  }
}

/**
 * The error for a request that a broker does not support.
 *
 * @param need What it lacks: `versionMin` of the request, for a `purpose` that is
 * not the whole API's.
 */
export function tooOld(
  broker: AskedBroker,
  request: MessageSchema,
  need: { readonly versionMin?: number; readonly purpose?: string } = {},
): KafkaError {
  const key = request.key ?? -1;
  const name = request.name.replace(/Request$/, "") as ApiName;
  const range = broker.apis.get(key);
  const versionMin = need.versionMin ?? request.versions[0];
  if (range !== undefined && range.maxVersion >= versionMin) {
    return new KafkaError(
      "UNSUPPORTED_VERSION",
      `${broker.address} serves ${name} v${range.minVersion} to ` +
        `v${range.maxVersion}, this client speaks v${request.versions[0]} to ` +
        `v${request.versions[1]}`,
    );
  }
  if (isController(broker.apis)) {
    return new KafkaError(
      "UNSUPPORTED_VERSION",
      `${broker.address} is a controller listener, which does not serve ${name}; use the address of a broker`,
    );
  }
  const purpose = need.purpose ?? apiPurposes[name] ?? `answer ${name}`;
  const release = releaseWith(key, versionMin);
  // Hosted services omit APIs regardless of their age, and Kafka can disable some.
  if (release !== null && !predates(broker.apis, release)) {
    const api = range === undefined ? name : `${name} v${versionMin}`;
    return new TooOldError(
      `${broker.address} cannot ${purpose}: it does not offer the ${api} API`,
    );
  }
  const taken = key >= OWN_API_KEY_MIN
    ? "it requires a kq broker"
    : release === null
    ? `it requires ${name} v${versionMin}`
    : `it requires Kafka ${release} or later`;
  return new TooOldError(
    `${broker.address}${whose(broker)} cannot ${purpose}: ${taken}`,
  );
}

/** ` (Kafka 2.3)`; nothing if it is not known. */
function whose({ apis }: AskedBroker): string {
  if (isOfKq(apis)) return " (kq)";
  const release = exactRelease(apis);
  return release === null ? "" : ` (Kafka ${release})`;
}

function isOfKq(apis: AskedBroker["apis"]): boolean {
  return apis.has(apiRows.CompactPartitions.key);
}

function isController(apis: AskedBroker["apis"]): boolean {
  return apis.has(apiRows.DescribeQuorum.key) &&
    !apis.has(apiRows.Metadata.key);
}
