// The permissions of each API of a broker listener.

import type { Permissions } from "../../core/tools/cli/permissions.ts";

/** The test builds a request from the API's schema, about one topic, group and transactional id of a tenant. */
interface ApiRow extends Permissions {
  /** Overrides for generated fields of the request. */
  readonly fields?: object;
  /** The newest if omitted. */
  readonly version?: number;
  /** An API that the tenant calls first, to create what this one needs. */
  readonly after?: string;
}

/** `null` is for super users only. */
export const API_ROWS: Readonly<Record<string, ApiRow | null>> = {
  ExportScramCredentials: null,
  AcknowledgeDataLosses: { needs: "Alter Cluster" },
  AddOffsetsToTxn: { needs: "Write TransactionalId, Read Group" },
  AddPartitionsToTxn: {
    needs: "Write TransactionalId, Write Topic",
    note: "from version 4, ClusterAction",
    version: 3,
  },
  AddRaftVoter: { needs: "Alter Cluster" },
  AllocateProducerIds: { needs: "ClusterAction Cluster" },
  AlterBackupClaims: { needs: "Alter Cluster" },
  AlterClientQuotas: { needs: "AlterConfigs Cluster" },
  AlterConfigs: {
    needs: "AlterConfigs Topic",
    note:
      "on the group or cluster for their settings; naming a dead-letter topic needs Write on it; that and enabling its copy settings need Read on the group and its topics",
  },
  AlterPartition: { needs: "ClusterAction Cluster" },
  AlterPartitionReassignments: { needs: "Alter Cluster" },
  AlterReplicaLogDirs: { needs: "Alter Cluster" },
  AlterShareGroupOffsets: { needs: "Read Group, Read Topic" },
  AlterUserScramCredentials: { needs: "Alter Cluster" },
  ApiVersions: { needs: "" },
  ClaimTieredStore: { needs: "Alter Cluster" },
  CompactPartitions: { needs: "Alter Topic" },
  ConsumerGroupDescribe: {
    needs: "Describe Group",
    note: "and Describe on its topics",
  },
  ConsumerGroupHeartbeat: { needs: "Read Group, Describe Topic" },
  ControlledShutdown: { needs: "ClusterAction Cluster" },
  CreateAcls: { needs: "Alter Cluster" },
  CreateDelegationToken: {
    needs: "",
    note: "for the user's own tokens, after authentication",
  },
  CreatePartitions: { needs: "Alter Topic" },
  CreateTopics: {
    needs: "Create Topic",
    note:
      "or Create on the cluster; also Alter on the cluster for an internal topic, and Write for `_schemas` and the topics of SQL servers",
  },
  DeleteAcls: { needs: "Alter Cluster" },
  DeleteGroups: { needs: "Delete Group" },
  DeleteRecords: { needs: "Delete Topic" },
  DeleteShareGroupOffsets: {
    needs: "Delete Group, Read Topic",
    after: "AlterShareGroupOffsets",
  },
  DeleteShareGroupState: { needs: "ClusterAction Cluster" },
  DeleteTopics: { needs: "Delete Topic", version: 5 },
  DescribeAcls: { needs: "Describe Cluster" },
  DescribeBackupClaims: { needs: "Describe Cluster" },
  DescribeClientQuotas: { needs: "DescribeConfigs Cluster" },
  DescribeCluster: { needs: "" },
  DescribeCompaction: { needs: "Describe Topic" },
  DescribeConfigs: {
    needs: "DescribeConfigs Topic",
    note: "on the group or cluster for their settings",
  },
  DescribeConnections: {
    needs: "Describe Cluster",
    fields: { topic: "" },
    note: "the producers of a topic also need Describe on it",
  },
  DescribeDelegationToken: {
    needs: "",
    note: "for the user's own tokens, after authentication",
  },
  DescribeErasures: { needs: "Describe Topic" },
  DescribeEvents: {
    needs: "",
    note: "each event needs [its own permission](events.md)",
  },
  DescribeFetchPositions: { needs: "ClusterAction Cluster" },
  DescribeGroupProgress: {
    needs: "",
    note: "it lists only the groups and topics that the user may describe",
  },
  DescribeGroups: { needs: "Describe Group" },
  DescribeLoadHistory: { needs: "Describe Cluster" },
  DescribeLogDirs: { needs: "Describe Cluster" },
  DescribeProducers: { needs: "Read Topic" },
  DescribeQuorum: { needs: "Describe Cluster" },
  DescribeReplicaLogs: { needs: "Describe Topic", note: "or ClusterAction" },
  DescribeShareGroupOffsets: { needs: "Describe Group, Describe Topic" },
  DescribeTieredLog: { needs: "ClusterAction Cluster" },
  DescribeTopicPartitions: { needs: "Describe Topic" },
  DescribeTransactions: { needs: "Describe TransactionalId" },
  DescribeVoters: { needs: "Describe Cluster" },
  DescribeUserScramCredentials: { needs: "Describe Cluster" },
  ElectLeaders: { needs: "Alter Cluster" },
  EndTxn: { needs: "Write TransactionalId" },
  ExpireDelegationToken: {
    needs: "",
    note:
      "for the user's own tokens, after authentication; a super user can end any token at once",
  },
  Fetch: {
    needs: "Read Topic",
    note: "a follower needs ClusterAction instead",
  },
  FindCoordinator: {
    needs: "Describe Group",
    note: "Describe on a transactional id for its coordinator",
  },
  ForwardToController: { needs: "ClusterAction Cluster" },
  Heartbeat: { needs: "Read Group" },
  ImportScramCredentials: { needs: "Alter Cluster" },
  IncrementalAlterConfigs: {
    needs: "AlterConfigs Topic",
    note:
      "on the group or cluster for their settings; naming a dead-letter topic needs Write on it; that and enabling its copy settings need Read on the group and its topics",
  },
  InitProducerId: {
    needs: "Write TransactionalId",
    note: "without an id, Write on any topic",
  },
  InitializeShareGroupState: { needs: "ClusterAction Cluster" },
  InjectFault: { needs: "Alter Cluster" },
  JoinGroup: { needs: "Read Group" },
  LeaderAndIsr: { needs: "ClusterAction Cluster" },
  LeaveGroup: { needs: "Read Group" },
  ListConfigResources: { needs: "DescribeConfigs Cluster" },
  ListDataLosses: { needs: "Describe Cluster" },
  ListDeletedTopics: {
    needs: "",
    note: "lists only what the user may describe",
  },
  ListGroups: { needs: "", note: "lists only what the user may describe" },
  ListOffsets: { needs: "Describe Topic" },
  ListPartitionReassignments: { needs: "Describe Cluster" },
  ListTransactions: {
    needs: "",
    note: "lists only what the user may describe",
  },
  Metadata: {
    needs: "Describe Topic",
    note: "automatic creation needs what CreateTopics needs",
  },
  MirrorPartitions: {
    needs: "Write Topic, Alter Topic",
    note:
      "to append; also AlterConfigs if the topic is validated. Truncating needs Delete and Alter.",
    fields: { action: 1 },
  },
  MovePartitions: { needs: "Alter Cluster" },
  OffsetCommit: { needs: "Read Group, Read Topic" },
  OffsetDelete: { needs: "Delete Group, Read Topic", after: "OffsetCommit" },
  OffsetFetch: { needs: "Describe Group, Describe Topic" },
  OffsetForLeaderEpoch: { needs: "Describe Topic" },
  PauseCommits: { needs: "Alter Cluster" },
  PeerHeartbeat: { needs: "ClusterAction Cluster" },
  PrepareRestore: { needs: "Alter Cluster" },
  Produce: {
    needs: "Write Topic",
    note: "in a transaction, also Write on its id",
    fields: { acks: 1 },
  },
  PurgeDeletedTopics: { needs: "Delete Topic" },
  EraseRecords: { needs: "Read Topic, Delete Topic" },
  AppendErasureTombstones: { needs: "Read Topic, Delete Topic" },
  PurgeSetAsideLogs: { needs: "Delete Topic" },
  ReadBatchChecksums: { needs: "Read Topic", note: "or ClusterAction" },
  ReportBackup: { needs: "Alter Cluster" },
  ReportBadReplica: {
    needs: "ClusterAction Cluster",
    note: "or Alter on the cluster",
  },
  ReadMbeans: { needs: "Describe Cluster" },
  ReadShareGroupState: { needs: "ClusterAction Cluster" },
  ReadShareGroupStateSummary: { needs: "ClusterAction Cluster" },
  ReconcileLogs: { needs: "ClusterAction Cluster" },
  RemoveRaftVoter: { needs: "Alter Cluster" },
  RenewDelegationToken: {
    needs: "",
    note: "for the user's own tokens, after authentication",
  },
  SaslAuthenticate: { needs: "" },
  SaslHandshake: { needs: "" },
  ShareAcknowledge: {
    needs: "Read Group",
    note: "and Read on the topic, as for the ShareFetch before it",
  },
  ShareFetch: {
    needs: "Read Group, Read Topic",
    fields: { maxRecords: 1, batchSize: 1, forgottenTopicsData: [] },
  },
  ShareGroupDescribe: {
    needs: "Describe Group",
    note: "and Describe on its topics",
  },
  ShareGroupHeartbeat: { needs: "Read Group, Describe Topic" },
  StopReplica: { needs: "ClusterAction Cluster" },
  StreamsGroupDescribe: {
    needs: "Describe Group",
    note: "and Describe on its topics",
  },
  StreamsGroupHeartbeat: {
    needs: "Read Group, Describe Topic",
    note: "and Create on missing internal topics",
  },
  StreamsGroupTopologyDescriptionUpdate: { needs: "Read Group" },
  SyncGroup: { needs: "Read Group" },
  TxnOffsetCommit: { needs: "Write TransactionalId, Read Group, Read Topic" },
  UndeleteTopic: {
    needs: "Delete Topic, Create Topic",
    note: "under a new name, also Read on the old and Write on the new one",
  },
  UnregisterBroker: { needs: "Alter Cluster" },
  UnregisterController: { needs: "Alter Cluster" },
  UpdateFeatures: { needs: "Alter Cluster" },
  UpdateMetadata: { needs: "ClusterAction Cluster" },
  WriteShareGroupState: { needs: "ClusterAction Cluster" },
  WriteTxnMarkers: {
    needs: "ClusterAction Cluster",
    note: "or Alter on the cluster",
  },
};

/** A controller passes these to a broker, and they need the same permissions as there. */
const RELAYED = [
  "AlterPartitionReassignments",
  "CreateAcls",
  "DeleteAcls",
  "DescribeAcls",
  "DescribeConfigs",
  "IncrementalAlterConfigs",
  "ListPartitionReassignments",
];

/** The APIs of a controller listener, where ClusterAction also allows those that are not relayed. */
export const CONTROLLER_ROWS: Readonly<Record<string, Permissions>> = {
  ...Object.fromEntries(RELAYED.map((name) => [name, API_ROWS[name]!])),
  AddRaftVoter: { needs: "Alter Cluster" },
  ApiVersions: { needs: "" },
  DescribeCluster: { needs: "Alter Cluster" },
  DescribeQuorum: { needs: "Describe Cluster" },
  OpenQuorumChannel: { needs: "ClusterAction Cluster" },
  RemoveRaftVoter: { needs: "Alter Cluster" },
  SaslAuthenticate: { needs: "" },
  SaslHandshake: { needs: "" },
  UnregisterBroker: { needs: "Alter Cluster" },
  UnregisterController: { needs: "Alter Cluster" },
  UpdateFeatures: { needs: "Alter Cluster" },
  UpdateRaftVoter: { needs: "ClusterAction Cluster" },
};
