// The table of supported APIs. Clients can use only these, and those that a feature declares.

import type { ServedApi } from "../api/context.ts";
import { createAcls, deleteAcls, describeAcls } from "./security/acls.ts";
import { addOffsetsToTxn } from "./transactions/add_offsets_to_txn.ts";
import { addPartitionsToTxn } from "./transactions/add_partitions_to_txn.ts";
import { allocateProducerIds } from "./controller/allocate_producer_ids.ts";
import { alterClientQuotas } from "./security/alter_client_quotas.ts";
import { alterConfigs } from "./alter_configs.ts";
import { alterPartition } from "./controller/alter_partition.ts";
import { alterReplicaLogDirs } from "./alter_replica_log_dirs.ts";
import { alterUserScramCredentials } from "./security/alter_user_scram_credentials.ts";
import { apiVersions } from "./api_versions.ts";
import { compactPartitions } from "./compact_partitions.ts";
import { consumerGroupDescribe } from "./groups/consumer_group_describe.ts";
import { consumerGroupHeartbeat } from "./groups/consumer_group_heartbeat.ts";
import { controlledShutdown } from "./controller/controlled_shutdown.ts";
import { createPartitions } from "./create_partitions.ts";
import { createTopics } from "./create_topics.ts";
import {
  createDelegationToken,
  describeDelegationToken,
  expireDelegationToken,
  renewDelegationToken,
} from "./security/delegation_tokens.ts";
import { deleteGroups } from "./groups/delete_groups.ts";
import { deleteRecords } from "./delete_records.ts";
import { deleteTopics } from "./delete_topics.ts";
import { describeClientQuotas } from "./security/describe_client_quotas.ts";
import { describeCluster } from "./describe_cluster.ts";
import { describeCompaction } from "./describe_compaction.ts";
import { describeConnections } from "./describe_connections.ts";
import { describeConfigs } from "./describe_configs.ts";
import { describeGroups } from "./groups/describe_groups.ts";
import { describeLogDirs } from "./describe_log_dirs.ts";
import { describeProducers } from "./transactions/describe_producers.ts";
import { describeTopicPartitions } from "./describe_topic_partitions.ts";
import { describeTransactions } from "./transactions/describe_transactions.ts";
import { describeUserScramCredentials } from "./security/describe_user_scram_credentials.ts";
import {
  exportScramCredentials,
  importScramCredentials,
} from "./security/backup_scram_credentials.ts";
import { pauseCommits } from "./transactions/commit_pause.ts";
import { describeReplicaLogs } from "./controller/describe_replica_logs.ts";
import { peerHeartbeat } from "./controller/peer_heartbeat.ts";
import { reconcileLogs } from "./transactions/reconcile_logs.ts";
import { controllerApis } from "./controller/forwarding.ts";
import { endTxn } from "./transactions/end_txn.ts";
import { fetch } from "./fetch.ts";
import { findCoordinator } from "./find_coordinator.ts";
import { heartbeat } from "./groups/heartbeat.ts";
import { incrementalAlterConfigs } from "./incremental_alter_configs.ts";
import { initProducerId } from "./transactions/init_producer_id.ts";
import { joinGroup } from "./groups/join_group.ts";
import { leaderAndIsr } from "./controller/leader_and_isr.ts";
import { leaveGroup } from "./groups/leave_group.ts";
import { listConfigResources } from "./list_config_resources.ts";
import { listGroups } from "./groups/list_groups.ts";
import { listOffsets } from "./list_offsets.ts";
import { listTransactions } from "./transactions/list_transactions.ts";
import { metadata } from "./metadata.ts";
import { movePartitions } from "./controller/move_partitions.ts";
import { offsetCommit } from "./groups/offset_commit.ts";
import { offsetDelete } from "./groups/offset_delete.ts";
import { offsetFetch } from "./groups/offset_fetch.ts";
import { offsetForLeaderEpoch } from "./offset_for_leader_epoch.ts";
import { produce } from "./produce.ts";
import { quorumApis } from "./controller/quorum_apis.ts";
import { readMbeans } from "./read_mbeans.ts";
import { saslAuthenticate } from "./security/sasl_authenticate.ts";
import { saslHandshake } from "./security/sasl_handshake.ts";
import { shareApis } from "./share_groups/apis.ts";
import { stopReplica } from "./controller/stop_replica.ts";
import { streamsGroupDescribe } from "./groups/streams_group_describe.ts";
import { streamsGroupDescriptionUpdate } from "./groups/streams_group_description_update.ts";
import { streamsGroupHeartbeat } from "./groups/streams_group_heartbeat.ts";
import { syncGroup } from "./groups/sync_group.ts";
import { txnOffsetCommit } from "./transactions/txn_offset_commit.ts";
import { updateMetadata } from "./controller/update_metadata.ts";
import { writeTxnMarkers } from "./transactions/write_txn_markers.ts";
import type { BrokerFeature } from "../api/feature.ts";
import { assert } from "../../platform/base/assert.ts";
import { prepareRestore } from "./prepare_restore.ts";

/** One row for each API, in no particular order. */
const CORE_APIS: readonly ServedApi[] = [
  produce,
  fetch,
  listOffsets,
  metadata,
  findCoordinator,
  deleteRecords,
  initProducerId,
  addPartitionsToTxn,
  addOffsetsToTxn,
  endTxn,
  listTransactions,
  describeTransactions,
  offsetForLeaderEpoch,
  describeProducers,
  alterConfigs,
  createPartitions,
  createTopics,
  deleteTopics,
  describeCluster,
  describeConfigs,
  describeLogDirs,
  describeTopicPartitions,
  incrementalAlterConfigs,
  listConfigResources,
  joinGroup,
  syncGroup,
  heartbeat,
  leaveGroup,
  offsetCommit,
  offsetFetch,
  listGroups,
  describeGroups,
  deleteGroups,
  offsetDelete,
  consumerGroupHeartbeat,
  consumerGroupDescribe,
  streamsGroupHeartbeat,
  streamsGroupDescribe,
  streamsGroupDescriptionUpdate,
  ...shareApis,
  ...controllerApis,
  describeClientQuotas,
  alterClientQuotas,
  describeUserScramCredentials,
  alterReplicaLogDirs,
  alterUserScramCredentials,
  describeAcls,
  createAcls,
  deleteAcls,
  compactPartitions,
  describeCompaction,
  movePartitions,
  readMbeans,
  pauseCommits,
  prepareRestore,
  exportScramCredentials,
  importScramCredentials,
  describeConnections,
  txnOffsetCommit,
  writeTxnMarkers,
  alterPartition,
  reconcileLogs,
  peerHeartbeat,
  describeReplicaLogs,
  controlledShutdown,
  leaderAndIsr,
  updateMetadata,
  stopReplica,
  allocateProducerIds,
  createDelegationToken,
  renewDelegationToken,
  expireDelegationToken,
  describeDelegationToken,
  saslHandshake,
  saslAuthenticate,
  ...quorumApis,
];

/** The APIs of a broker with these features. */
export function apiTable(
  features: readonly BrokerFeature[],
): readonly ServedApi[] {
  const table: readonly ServedApi[] = [
    ...CORE_APIS,
    ...features.flatMap(({ apis }) => apis ?? []),
    apiVersions(() => table),
  ];
  const keys = new Set(table.map(({ key }) => key));
  assert(keys.size === table.length, "Each API has one handler");
  return table;
}
