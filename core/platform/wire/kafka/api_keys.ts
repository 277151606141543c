// Every API by name: its key, its kind, and what a header has to know of it.
//
// This table stands apart from apis.ts so that a program can read and write
// headers without loading the messages of all APIs.
//
// Source: Kafka 3.9.1 and 4.4.0, protocol guide, "Api Keys".

/**
 * - `change`: it can make an administrative change, or must be audited like one. The tables for
 *   catch-up, advice and audit need a row for it.
 * - `wait`: it waits for records or for a group's members, as long as the client allows. That
 *   wait is not traced as slow, and the order of a connection's requests needs a row for it.
 * - `other`: it reads, or is routine traffic of producers, consumers and brokers.
 */
type ApiKind = "change" | "wait" | "other";

interface ApiRow {
  readonly key: number;
  readonly kind: ApiKind;
  /** First version with compact types, tag buffers and the newer headers. */
  readonly flexibleSince: number | null;
  /** The versions that kq can read and write. */
  readonly versions: readonly [first: number, last: number];
  /**
   * The versions that Kafka 3.9.1 and brokers of that time offer; `null` if the API is
   * newer or unstable there.
   */
  readonly versions39: readonly [first: number, last: number] | null;
}

/** One row for each API. */
// deno-fmt-ignore
export const apiRows = {
  Produce: { key: 0, kind: "other", flexibleSince: 9, versions: [0, 13], versions39: [0, 11] },
  Fetch: { key: 1, kind: "wait", flexibleSince: 12, versions: [0, 18], versions39: [0, 17] },
  ListOffsets: { key: 2, kind: "other", flexibleSince: 6, versions: [0, 11], versions39: [0, 9] },
  Metadata: { key: 3, kind: "other", flexibleSince: 9, versions: [0, 13], versions39: [0, 12] },
  LeaderAndIsr: { key: 4, kind: "other", flexibleSince: 4, versions: [0, 7], versions39: [0, 7] },
  StopReplica: { key: 5, kind: "other", flexibleSince: 2, versions: [0, 4], versions39: [0, 4] },
  UpdateMetadata: { key: 6, kind: "other", flexibleSince: 6, versions: [0, 8], versions39: [0, 8] },
  ControlledShutdown: { key: 7, kind: "other", flexibleSince: 3, versions: [0, 3], versions39: [0, 3] },
  OffsetCommit: { key: 8, kind: "change", flexibleSince: 8, versions: [0, 10], versions39: [0, 9] },
  OffsetFetch: { key: 9, kind: "other", flexibleSince: 6, versions: [0, 10], versions39: [0, 9] },
  FindCoordinator: { key: 10, kind: "other", flexibleSince: 3, versions: [0, 6], versions39: [0, 6] },
  JoinGroup: { key: 11, kind: "wait", flexibleSince: 6, versions: [0, 9], versions39: [0, 9] },
  Heartbeat: { key: 12, kind: "other", flexibleSince: 4, versions: [0, 4], versions39: [0, 4] },
  LeaveGroup: { key: 13, kind: "other", flexibleSince: 4, versions: [0, 5], versions39: [0, 5] },
  SyncGroup: { key: 14, kind: "wait", flexibleSince: 4, versions: [0, 5], versions39: [0, 5] },
  DescribeGroups: { key: 15, kind: "other", flexibleSince: 5, versions: [0, 6], versions39: [0, 5] },
  ListGroups: { key: 16, kind: "other", flexibleSince: 3, versions: [0, 5], versions39: [0, 5] },
  SaslHandshake: { key: 17, kind: "other", flexibleSince: null, versions: [0, 1], versions39: [0, 1] },
  ApiVersions: { key: 18, kind: "other", flexibleSince: 3, versions: [0, 5], versions39: [0, 4] },
  CreateTopics: { key: 19, kind: "change", flexibleSince: 5, versions: [0, 7], versions39: [0, 7] },
  DeleteTopics: { key: 20, kind: "change", flexibleSince: 4, versions: [0, 6], versions39: [0, 6] },
  DeleteRecords: { key: 21, kind: "change", flexibleSince: 2, versions: [0, 2], versions39: [0, 2] },
  InitProducerId: { key: 22, kind: "other", flexibleSince: 2, versions: [0, 6], versions39: [0, 5] },
  OffsetForLeaderEpoch: { key: 23, kind: "other", flexibleSince: 4, versions: [0, 4], versions39: [0, 4] },
  AddPartitionsToTxn: { key: 24, kind: "other", flexibleSince: 3, versions: [0, 5], versions39: [0, 5] },
  AddOffsetsToTxn: { key: 25, kind: "other", flexibleSince: 3, versions: [0, 4], versions39: [0, 4] },
  EndTxn: { key: 26, kind: "other", flexibleSince: 3, versions: [0, 5], versions39: [0, 4] },
  WriteTxnMarkers: { key: 27, kind: "change", flexibleSince: 1, versions: [0, 2], versions39: [0, 1] },
  TxnOffsetCommit: { key: 28, kind: "other", flexibleSince: 3, versions: [0, 6], versions39: [0, 4] },
  DescribeAcls: { key: 29, kind: "other", flexibleSince: 2, versions: [0, 3], versions39: [0, 3] },
  CreateAcls: { key: 30, kind: "change", flexibleSince: 2, versions: [0, 3], versions39: [0, 3] },
  DeleteAcls: { key: 31, kind: "change", flexibleSince: 2, versions: [0, 3], versions39: [0, 3] },
  DescribeConfigs: { key: 32, kind: "other", flexibleSince: 4, versions: [0, 4], versions39: [0, 4] },
  AlterConfigs: { key: 33, kind: "change", flexibleSince: 2, versions: [0, 2], versions39: [0, 2] },
  AlterReplicaLogDirs: { key: 34, kind: "change", flexibleSince: 2, versions: [0, 2], versions39: [0, 2] },
  DescribeLogDirs: { key: 35, kind: "other", flexibleSince: 2, versions: [0, 5], versions39: [0, 4] },
  SaslAuthenticate: { key: 36, kind: "other", flexibleSince: 2, versions: [0, 2], versions39: [0, 2] },
  CreatePartitions: { key: 37, kind: "change", flexibleSince: 2, versions: [0, 3], versions39: [0, 3] },
  CreateDelegationToken: { key: 38, kind: "change", flexibleSince: 2, versions: [0, 3], versions39: [0, 3] },
  RenewDelegationToken: { key: 39, kind: "change", flexibleSince: 2, versions: [0, 2], versions39: [0, 2] },
  ExpireDelegationToken: { key: 40, kind: "change", flexibleSince: 2, versions: [0, 2], versions39: [0, 2] },
  DescribeDelegationToken: { key: 41, kind: "other", flexibleSince: 2, versions: [0, 3], versions39: [0, 3] },
  DeleteGroups: { key: 42, kind: "change", flexibleSince: 2, versions: [0, 3], versions39: [0, 2] },
  ElectLeaders: { key: 43, kind: "change", flexibleSince: 2, versions: [0, 2], versions39: [0, 2] },
  IncrementalAlterConfigs: { key: 44, kind: "change", flexibleSince: 1, versions: [0, 1], versions39: [0, 1] },
  AlterPartitionReassignments: { key: 45, kind: "change", flexibleSince: 0, versions: [0, 1], versions39: [0, 0] },
  ListPartitionReassignments: { key: 46, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: [0, 0] },
  OffsetDelete: { key: 47, kind: "change", flexibleSince: null, versions: [0, 0], versions39: [0, 0] },
  DescribeClientQuotas: { key: 48, kind: "other", flexibleSince: 1, versions: [0, 1], versions39: [0, 1] },
  AlterClientQuotas: { key: 49, kind: "change", flexibleSince: 1, versions: [0, 1], versions39: [0, 1] },
  DescribeUserScramCredentials: { key: 50, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: [0, 0] },
  AlterUserScramCredentials: { key: 51, kind: "change", flexibleSince: 0, versions: [0, 0], versions39: [0, 0] },
  Vote: { key: 52, kind: "other", flexibleSince: 0, versions: [0, 2], versions39: [0, 1] },
  BeginQuorumEpoch: { key: 53, kind: "other", flexibleSince: 1, versions: [0, 1], versions39: [0, 1] },
  EndQuorumEpoch: { key: 54, kind: "other", flexibleSince: 1, versions: [0, 1], versions39: [0, 1] },
  DescribeQuorum: { key: 55, kind: "other", flexibleSince: 0, versions: [0, 2], versions39: [0, 2] },
  AlterPartition: { key: 56, kind: "other", flexibleSince: 0, versions: [0, 3], versions39: [0, 3] },
  UpdateFeatures: { key: 57, kind: "change", flexibleSince: 0, versions: [0, 2], versions39: [0, 1] },
  Envelope: { key: 58, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: [0, 0] },
  FetchSnapshot: { key: 59, kind: "other", flexibleSince: 0, versions: [0, 1], versions39: [0, 1] },
  DescribeCluster: { key: 60, kind: "other", flexibleSince: 0, versions: [0, 2], versions39: [0, 1] },
  DescribeProducers: { key: 61, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: [0, 0] },
  BrokerRegistration: { key: 62, kind: "other", flexibleSince: 0, versions: [0, 4], versions39: [0, 4] },
  BrokerHeartbeat: { key: 63, kind: "other", flexibleSince: 0, versions: [0, 2], versions39: [0, 1] },
  UnregisterBroker: { key: 64, kind: "change", flexibleSince: 0, versions: [0, 0], versions39: [0, 0] },
  DescribeTransactions: { key: 65, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: [0, 0] },
  ListTransactions: { key: 66, kind: "other", flexibleSince: 0, versions: [0, 2], versions39: [0, 1] },
  AllocateProducerIds: { key: 67, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: [0, 0] },
  ConsumerGroupHeartbeat: { key: 68, kind: "other", flexibleSince: 0, versions: [0, 1], versions39: [0, 0] },
  ConsumerGroupDescribe: { key: 69, kind: "other", flexibleSince: 0, versions: [0, 1], versions39: [0, 0] },
  ControllerRegistration: { key: 70, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: [0, 0] },
  GetTelemetrySubscriptions: { key: 71, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: [0, 0] },
  PushTelemetry: { key: 72, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: [0, 0] },
  AssignReplicasToDirs: { key: 73, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: [0, 0] },
  ListConfigResources: { key: 74, kind: "other", flexibleSince: 0, versions: [0, 1], versions39: [0, 0] },
  DescribeTopicPartitions: { key: 75, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: [0, 0] },
  ShareGroupHeartbeat: { key: 76, kind: "other", flexibleSince: 0, versions: [0, 1], versions39: null },
  ShareGroupDescribe: { key: 77, kind: "other", flexibleSince: 0, versions: [0, 1], versions39: null },
  ShareFetch: { key: 78, kind: "wait", flexibleSince: 0, versions: [0, 2], versions39: null },
  ShareAcknowledge: { key: 79, kind: "other", flexibleSince: 0, versions: [0, 2], versions39: null },
  AddRaftVoter: { key: 80, kind: "change", flexibleSince: 0, versions: [0, 1], versions39: [0, 0] },
  RemoveRaftVoter: { key: 81, kind: "change", flexibleSince: 0, versions: [0, 0], versions39: [0, 0] },
  UpdateRaftVoter: { key: 82, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: [0, 0] },
  InitializeShareGroupState: { key: 83, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: null },
  ReadShareGroupState: { key: 84, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: null },
  WriteShareGroupState: { key: 85, kind: "other", flexibleSince: 0, versions: [0, 1], versions39: null },
  DeleteShareGroupState: { key: 86, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: null },
  ReadShareGroupStateSummary: { key: 87, kind: "other", flexibleSince: 0, versions: [0, 1], versions39: null },
  StreamsGroupHeartbeat: { key: 88, kind: "other", flexibleSince: 0, versions: [0, 1], versions39: null },
  StreamsGroupDescribe: { key: 89, kind: "other", flexibleSince: 0, versions: [0, 1], versions39: null },
  DescribeShareGroupOffsets: { key: 90, kind: "other", flexibleSince: 0, versions: [0, 1], versions39: null },
  AlterShareGroupOffsets: { key: 91, kind: "change", flexibleSince: 0, versions: [0, 0], versions39: null },
  DeleteShareGroupOffsets: { key: 92, kind: "change", flexibleSince: 0, versions: [0, 0], versions39: null },
  StreamsGroupTopologyDescriptionUpdate: { key: 93, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: null },
  UnregisterController: { key: 94, kind: "change", flexibleSince: 0, versions: [0, 0], versions39: null },
  // kq's own API keys: no other broker has them, and they are not advertised to other
  // clients.
  CompactPartitions: { key: 15000, kind: "change", flexibleSince: 0, versions: [0, 0], versions39: null },
  DescribeCompaction: { key: 15001, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: null },
  MovePartitions: { key: 15002, kind: "change", flexibleSince: 0, versions: [0, 0], versions39: null },
  ReadMbeans: { key: 15003, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: null },
  MirrorPartitions: { key: 15004, kind: "change", flexibleSince: 0, versions: [0, 0], versions39: null },
  ListDeletedTopics: { key: 15010, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: null },
  UndeleteTopic: { key: 15011, kind: "change", flexibleSince: 0, versions: [0, 0], versions39: null },
  PurgeDeletedTopics: { key: 15012, kind: "change", flexibleSince: 0, versions: [0, 0], versions39: null },
  PurgeSetAsideLogs: { key: 15013, kind: "change", flexibleSince: 0, versions: [0, 0], versions39: null },
  EraseRecords: { key: 15014, kind: "change", flexibleSince: 0, versions: [0, 0], versions39: null },
  AppendErasureTombstones: { key: 15015, kind: "change", flexibleSince: 0, versions: [0, 0], versions39: null },
  DescribeErasures: { key: 15016, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: null },
  DescribeReplicaLogs: { key: 15020, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: null },
  PeerHeartbeat: { key: 15021, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: null },
  ReconcileLogs: { key: 15022, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: null },
  ReadBatchChecksums: { key: 15025, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: null },
  ReportBadReplica: { key: 15026, kind: "change", flexibleSince: 0, versions: [0, 0], versions39: null },
  InjectFault: { key: 15030, kind: "change", flexibleSince: 0, versions: [0, 0], versions39: null },
  DescribeConnections: { key: 15031, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: null },
  DescribeEvents: { key: 15032, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: null },
  DescribeLoadHistory: { key: 15033, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: null },
  DescribeFetchPositions: { key: 15034, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: null },
  DescribeGroupProgress: { key: 15035, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: null },
  PauseCommits: { key: 15040, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: null },
  ExportScramCredentials: { key: 15041, kind: "change", flexibleSince: 0, versions: [0, 0], versions39: null },
  ImportScramCredentials: { key: 15042, kind: "change", flexibleSince: 0, versions: [0, 0], versions39: null },
  DescribeBackupClaims: { key: 15043, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: null },
  AlterBackupClaims: { key: 15044, kind: "change", flexibleSince: 0, versions: [0, 0], versions39: null },
  PrepareRestore: { key: 15045, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: null },
  ReportBackup: { key: 15046, kind: "change", flexibleSince: 0, versions: [0, 0], versions39: null },
  ListDataLosses: { key: 15050, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: null },
  AcknowledgeDataLosses: { key: 15051, kind: "change", flexibleSince: 0, versions: [0, 0], versions39: null },
  OpenQuorumChannel: { key: 15060, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: null },
  ForwardToController: { key: 15061, kind: "change", flexibleSince: 0, versions: [0, 0], versions39: null },
  DescribeVoters: { key: 15062, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: null },
  DescribeTieredLog: { key: 15070, kind: "other", flexibleSince: 0, versions: [0, 0], versions39: null },
  ClaimTieredStore: { key: 15071, kind: "change", flexibleSince: 0, versions: [0, 0], versions39: null },
} as const satisfies Record<string, ApiRow>;

/** The name of an API, such as `Produce`. */
export type ApiName = keyof typeof apiRows;

/** The names of the APIs of one kind. A `Record` with these keys needs a row for each. */
export type ApiOfKind<Kind extends ApiKind> = {
  [N in ApiName]: (typeof apiRows)[N]["kind"] extends Kind ? N : never;
}[ApiName];

/** The keys by name: `apiKeys.Metadata` is 3. */
export const apiKeys = Object.fromEntries(
  Object.entries(apiRows).map(([name, row]) => [name, row.key]),
) as { readonly [N in ApiName]: (typeof apiRows)[N]["key"] };

const rowsByKey = new Map<number, ApiRow & { readonly name: ApiName }>(
  Object.entries(apiRows).map((
    [name, row],
  ) => [row.key, { name: name as ApiName, ...row }]),
);

/** The first key of the APIs that are kq's own; Kafka's are far below. */
export const OWN_API_KEY_MIN = 15000;

/** The row of a key; `undefined` if no API has it. */
export function apiByKey(
  key: number,
): (ApiRow & { readonly name: ApiName }) | undefined {
  return rowsByKey.get(key);
}

/** Indexes a table by API key instead of by name. */
export function byApiKey<Row>(
  table: Readonly<Partial<Record<ApiName, Row>>>,
): ReadonlyMap<number, Row> {
  return new Map(
    Object.entries(table).map(([name, row]) => [apiKeys[name as ApiName], row]),
  );
}

/** The version of the header in front of a request. */
export function requestHeaderVersion(key: number, version: number): 0 | 1 | 2 {
  if (key === apiKeys.ControlledShutdown && version === 0) return 0;
  return isFlexibleApi(key, version) ? 2 : 1;
}

/** The version of the header in front of a response. */
export function responseHeaderVersion(key: number, version: number): 0 | 1 {
  // The client reads this response before it knows which versions the broker supports.
  if (key === apiKeys.ApiVersions) return 0;
  return isFlexibleApi(key, version) ? 1 : 0;
}

function isFlexibleApi(key: number, version: number): boolean {
  return version >= (rowsByKey.get(key)?.flexibleSince ?? Infinity);
}
