// The types that released modules export. Types do not exist at run time, so offers.ts
// cannot list them; this file fails the type check if one is removed or renamed. The
// prefixes only keep the names apart. Add new types here when you record a release.

import type * as testing from "../../testing.ts";

export type {
  AcknowledgeType,
  Admin,
  Aggregation,
  Aggregations,
  AsyncMapOptions,
  BadRecordHook,
  Branches,
  BrokerApis,
  BrokerLogDirs,
  BuildOptions,
  ClusterDescription,
  Cogrouped,
  ConfigChange,
  ConfigChanges,
  ConfigDescription,
  ConfigEntry,
  ConfigOperation,
  ConfigReplacement,
  ConfigResource,
  ConfigResult,
  ConfigSynonym,
  ConfigTexts,
  Consumed,
  Consumer,
  ConsumerRecord,
  Context,
  CreatedTopic,
  DeletedTopic,
  DescribedPartition,
  ElectionType,
  Emit,
  Fn,
  Fold,
  ForeignKey,
  GlobalKTable,
  GlobalLookup,
  GroupConsumer,
  GroupDescription,
  GroupListing,
  GroupMemberDescription,
  HeaderValue,
  Hooks,
  InputTopic,
  ItemResult,
  Joiner,
  JointAggregation,
  KeyValueStore,
  KGroupedStream,
  KGroupedTable,
  KStream,
  KTable,
  Limits,
  LogDirDescription,
  LogDirReplica,
  Message,
  Named,
  NewPartitions,
  NewReassignment,
  NewTopic,
  OutputTopic,
  PartitionItemResult,
  PartitionReassignment,
  Processor,
  ProcessorOptions,
  Produced,
  Producer,
  ProducerDescription,
  ProducerHeaders,
  ProducerIdAndEpoch,
  ProducerRecord,
  RecordHeader,
  RecordMetadata,
  RegistrySerde,
  RegistrySerdeOptions,
  RemovedMember,
  ReplicaDirectory,
  Runnable,
  SchemaRegistry,
  ScramCredentialInfo,
  ScramUser,
  Serde,
  Serdes,
  SessionAggregations,
  SessionStore,
  SessionWindows,
  SettingValue,
  ShareConsumer,
  ShareOffset,
  ShareRecord,
  SlidingWindows,
  Source,
  Stamped,
  Stored,
  StoreOptions,
  StoreOwner,
  StreamJoined,
  Streams,
  StreamsBuilder,
  StreamsMetric,
  StreamsState,
  Suppression,
  TableAggregation,
  TableLookup,
  TestDriver,
  TestDriverHooks,
  TimeWindows,
  TopicDescription,
  TopicListing,
  TopicSerdes,
  TransactionDescription,
  TransactionListing,
  TransactionResult,
  TransactionToAbort,
  UndeletedTopic,
  UndeleteOptions,
  UserPassword,
  VersionedStore,
  Windowed,
  WindowStore,
} from "../../library.ts";
export type {
  BrokerApis as Admin_BrokerApis,
  BrokerLogDirs as Admin_BrokerLogDirs,
  ClusterDescription as Admin_ClusterDescription,
  ConfigChange as Admin_ConfigChange,
  ConfigChanges as Admin_ConfigChanges,
  ConfigDescription as Admin_ConfigDescription,
  ConfigEntry as Admin_ConfigEntry,
  ConfigOperation as Admin_ConfigOperation,
  ConfigReplacement as Admin_ConfigReplacement,
  ConfigResource as Admin_ConfigResource,
  ConfigResult as Admin_ConfigResult,
  ConfigSynonym as Admin_ConfigSynonym,
  CreatedTopic as Admin_CreatedTopic,
  DeletedTopic as Admin_DeletedTopic,
  DescribedPartition as Admin_DescribedPartition,
  ElectionType as Admin_ElectionType,
  GroupDescription as Admin_GroupDescription,
  GroupListing as Admin_GroupListing,
  GroupMemberDescription as Admin_GroupMemberDescription,
  ItemResult as Admin_ItemResult,
  LogDirDescription as Admin_LogDirDescription,
  LogDirReplica as Admin_LogDirReplica,
  NewPartitions as Admin_NewPartitions,
  NewReassignment as Admin_NewReassignment,
  NewTopic as Admin_NewTopic,
  PartitionItemResult as Admin_PartitionItemResult,
  PartitionReassignment as Admin_PartitionReassignment,
  ProducerDescription as Admin_ProducerDescription,
  ProducerIdAndEpoch as Admin_ProducerIdAndEpoch,
  RemovedMember as Admin_RemovedMember,
  ReplicaDirectory as Admin_ReplicaDirectory,
  ScramCredentialInfo as Admin_ScramCredentialInfo,
  ScramUser as Admin_ScramUser,
  ShareOffset as Admin_ShareOffset,
  TimeoutOption as Admin_TimeoutOption,
  TopicDescription as Admin_TopicDescription,
  TopicListing as Admin_TopicListing,
  TransactionDescription as Admin_TransactionDescription,
  TransactionListing as Admin_TransactionListing,
  TransactionResult as Admin_TransactionResult,
  TransactionToAbort as Admin_TransactionToAbort,
  UndeletedTopic as Admin_UndeletedTopic,
  UndeleteOptions as Admin_UndeleteOptions,
  UserPassword as Admin_UserPassword,
} from "../../core/client/admin.ts";
export type {
  CommittedFinder as Consumer_CommittedFinder,
  ConsumerRecord as Consumer_ConsumerRecord,
  ListedOffset as Consumer_ListedOffset,
  Obstacle as Consumer_Obstacle,
  OffsetQuery as Consumer_OffsetQuery,
  RecordChunk as Consumer_RecordChunk,
  TimeoutOption as Consumer_TimeoutOption,
} from "../../core/client/consumer.ts";
export type {
  CommittedOffset as GroupConsumer_CommittedOffset,
  OffsetToCommit as GroupConsumer_OffsetToCommit,
  RebalanceListener as GroupConsumer_RebalanceListener,
} from "../../core/client/group_consumer.ts";
export type {
  ConsumerGroupMetadata as Producer_ConsumerGroupMetadata,
  DeliveryCallback as Producer_DeliveryCallback,
  ProducerRecord as Producer_ProducerRecord,
  RecordMetadata as Producer_RecordMetadata,
} from "../../core/client/producer.ts";
export type {
  Address as Host_Address,
  ChildProcess as Host_ChildProcess,
  ClientHost as Host_ClientHost,
  ClientNet as Host_ClientNet,
  Clock as Host_Clock,
  Connection as Host_Connection,
  ConnectOptions as Host_ConnectOptions,
  Disk as Host_Disk,
  File as Host_File,
  FileInfo as Host_FileInfo,
  Host as Host_Host,
  HostErrorKind as Host_HostErrorKind,
  Listener as Host_Listener,
  Net as Host_Net,
  OpenMode as Host_OpenMode,
  Process as Host_Process,
  SignalName as Host_SignalName,
} from "../../core/platform/host/host.ts";
export type {
  ActiveFault as Testing_ActiveFault,
  Fault as Testing_Fault,
  Faults as Testing_Faults,
} from "../../testing.ts";

// `Pick` fails the type check if an option or an optional field is removed.
export type Testing_BrokerOptions = Pick<
  testing.BrokerOptions,
  | "apply"
  | "brokers"
  | "faults"
  | "registry"
  | "sasl"
  | "settings"
  | "tls"
  | "topics"
>;
export type Testing_FaultRule = Pick<
  testing.FaultRule,
  | "api"
  | "broker"
  | "clientId"
  | "count"
  | "delayMs"
  | "drop"
  | "error"
  | "probability"
  | "seed"
  | "skip"
  | "topic"
  | "when"
>;
export type Testing_TestBroker = Pick<
  testing.TestBroker,
  "registryUrl" | "sasl" | "tls"
>;
export type Testing_TestTopic = Pick<
  testing.TestTopic,
  "config" | "name" | "partitions" | "replicationFactor"
>;
