// The records of a KRaft metadata log that describe the cluster's lasting state.
//
//   value = frame version (1), record type, record version: unsigned varints; then the body
//
// Source: KIP-631 and its successors; the schemas of Apache Kafka 4.4.0.

import { codecFor } from "../../platform/wire/kafka/codec.ts";
import {
  type Fields,
  type Infer,
  type InferInput,
  type MessageSchema,
} from "../../platform/wire/kafka/schema.ts";
import { DecodeError, Reader } from "../../platform/wire/reader.ts";
import { Writer } from "../../platform/wire/writer.ts";

const FRAME_VERSION = 1;

/** `leader` of a PartitionChangeRecord that keeps the leader and its epoch. */
export const NO_LEADER_CHANGE = -2;

function record<const F extends Fields>(
  key: number,
  name: string,
  lastVersion: number,
  fields: F,
) {
  const versions = [0, lastVersion] as const;
  return { key, name: `${name}Record`, versions, flexibleSince: 0, fields };
}

const BROKERS = { array: "int32" } as const;
const CHANGED_BROKERS = {
  ...BROKERS,
  nullableSince: 0,
  default: null,
} as const;

/** `key` is the record type. */
const SCHEMAS = {
  topic: record(2, "Topic", 0, { name: "string", topicId: "uuid" }),
  partition: record(3, "Partition", 2, {
    partitionId: "int32",
    topicId: "uuid",
    replicas: BROKERS,
    isr: BROKERS,
    removingReplicas: BROKERS,
    addingReplicas: BROKERS,
    leader: "int32",
    leaderRecoveryState: { type: "int8", tag: 0 },
    leaderEpoch: "int32",
    partitionEpoch: "int32",
    directories: { array: "uuid", since: 1, ignorable: true },
    eligibleLeaderReplicas: { ...CHANGED_BROKERS, since: 2, tag: 1 },
    lastKnownElr: { ...CHANGED_BROKERS, since: 2, tag: 2 },
  }),
  config: record(4, "Config", 0, {
    resourceType: "int8",
    resourceName: "string",
    name: "string",
    value: { type: "string", nullableSince: 0 },
  }),
  partitionChange: record(5, "PartitionChange", 2, {
    partitionId: "int32",
    topicId: "uuid",
    isr: { ...CHANGED_BROKERS, tag: 0 },
    leader: { type: "int32", tag: 1, default: NO_LEADER_CHANGE },
    replicas: { ...CHANGED_BROKERS, tag: 2 },
    removingReplicas: { ...CHANGED_BROKERS, tag: 3 },
    addingReplicas: { ...CHANGED_BROKERS, tag: 4 },
    eligibleLeaderReplicas: { ...CHANGED_BROKERS, since: 2, tag: 6 },
    lastKnownElr: { ...CHANGED_BROKERS, since: 2, tag: 7 },
  }),
  removeTopic: record(9, "RemoveTopic", 0, { topicId: "uuid" }),
  token: record(10, "DelegationToken", 0, {
    owner: "string",
    requester: "string",
    renewers: { array: "string" },
    issueTimestamp: "int64",
    maxTimestamp: "int64",
    expirationTimestamp: "int64",
    tokenId: "string",
  }),
  scram: record(11, "UserScramCredential", 0, {
    name: "string",
    mechanism: "int8",
    salt: "bytes",
    storedKey: "bytes",
    serverKey: "bytes",
    iterations: "int32",
  }),
  feature: record(12, "FeatureLevel", 0, {
    name: "string",
    featureLevel: "int16",
  }),
  quota: record(14, "ClientQuota", 0, {
    entity: {
      array: {
        entityType: "string",
        entityName: { type: "string", nullableSince: 0 },
      },
    },
    key: "string",
    value: "float64",
    remove: "bool",
  }),
  producerIds: record(15, "ProducerIds", 0, {
    brokerId: "int32",
    brokerEpoch: "int64",
    nextProducerId: "int64",
  }),
  acl: record(18, "AccessControlEntry", 0, {
    id: "uuid",
    resourceType: "int8",
    resourceName: "string",
    patternType: "int8",
    principal: "string",
    host: "string",
    operation: "int8",
    permissionType: "int8",
  }),
  removeAcl: record(19, "RemoveAccessControlEntry", 0, { id: "uuid" }),
  zkMigration: record(21, "ZkMigrationState", 0, { zkMigrationState: "int8" }),
  removeScram: record(22, "RemoveUserScramCredential", 0, {
    name: "string",
    mechanism: "int8",
  }),
  beginTransaction: record(23, "BeginTransaction", 0, {}),
  endTransaction: record(24, "EndTransaction", 0, {}),
  abortTransaction: record(25, "AbortTransaction", 0, {}),
  removeToken: record(26, "RemoveDelegationToken", 0, { tokenId: "string" }),
  clearElr: record(28, "ClearElr", 0, { topicName: "string" }),
} as const;

/** Registration and fencing of brokers and controllers, and no-ops. Nodes register again. */
const SKIPPED_TYPES: ReadonlySet<number> = new Set([
  0,
  1,
  7,
  8,
  17,
  20,
  27,
  29,
]);

/** `resourceType` of a ConfigRecord. */
export const ConfigResource = {
  TOPIC: 2,
  BROKER: 4,
  CLIENT_METRICS: 16,
  GROUP: 32,
} as const;

type Kind = keyof typeof SCHEMAS;

/** The fields of one kind of record. */
export type RecordOf<K extends Kind> = Infer<typeof SCHEMAS[K]>;

/** A decoded record. */
export type MetadataRecord = {
  [K in Kind]: { readonly kind: K; readonly data: RecordOf<K> };
}[Kind];

/** A record to write; `version` defaults to 0. */
export type MetadataRecordInput = {
  [K in Kind]: {
    readonly kind: K;
    readonly version?: number;
    readonly data: InferInput<typeof SCHEMAS[K]>;
  };
}[Kind];

const KINDS: ReadonlyMap<number, Kind> = new Map(
  (Object.keys(SCHEMAS) as Kind[]).map((kind) => [SCHEMAS[kind].key, kind]),
);

/**
 * Decodes a record's value; `null` for a record that kq does not need.
 *
 * @throws {DecodeError} Also for a type or version that is newer than Kafka 4.4.
 */
export function decodeMetadataRecord(value: Uint8Array): MetadataRecord | null {
  const reader = new Reader(value);
  const frameVersion = reader.uvarint();
  if (frameVersion !== FRAME_VERSION) {
    throw new DecodeError(`unknown record frame version ${frameVersion}`, 0);
  }
  const type = reader.uvarint();
  const version = reader.uvarint();
  if (SKIPPED_TYPES.has(type)) return null;
  const kind = KINDS.get(type);
  if (kind === undefined) {
    throw new DecodeError(`unknown metadata record type ${type}`, 0);
  }
  const schema: MessageSchema = SCHEMAS[kind];
  if (version > schema.versions[1]) {
    throw new DecodeError(`unknown version ${version} of ${schema.name}`, 0);
  }
  const data = codecFor(schema, version).decode(reader);
  reader.expectEnd();
  return { kind, data } as MetadataRecord;
}

/** Encodes a record's value. */
export function encodeMetadataRecord(
  { kind, version = 0, data }: MetadataRecordInput,
): Uint8Array {
  const writer = new Writer(new Uint8Array(128));
  writer.uvarint(FRAME_VERSION);
  writer.uvarint(SCHEMAS[kind].key);
  writer.uvarint(version);
  codecFor(SCHEMAS[kind] as MessageSchema, version).encode(
    writer,
    data as never,
  );
  return writer.written();
}
