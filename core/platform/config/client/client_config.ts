// Every setting of producers, consumers and admin clients, under Kafka's names.
//
// Source: Kafka documentation, "Configuration: Producer Configs", "Consumer
// Configs" and "Admin Configs"; defaults compared with testdata/config/.

import { KIB, MIB, MINUTE_MS } from "../../base/units.ts";
import { commonClientRows } from "./client_config_common.ts";
import { configTable, type Values } from "../table.ts";
import { INT_MAX } from "../row.ts";
import { unused } from "../unused_row.ts";
import { HASHING_PARTITIONERS } from "./partitioner_names.ts";

/** Producer settings. */
export const producerConfig = configTable({
  ...commonClientRows,
  "acks": {
    type: "string",
    default: "all",
    oneOf: ["all", "-1", "0", "1"],
    importance: "low",
    doc: "Acknowledgements required for a record: all (the ISR), 1 (the " +
      "leader) or 0 (none).",
  },
  "batch.size": {
    type: "int",
    default: 16 * KIB,
    min: 0,
    importance: "medium",
    doc: "Maximum size of a batch for one partition, in bytes.",
  },
  "bootstrap.servers": {
    type: "list",
    default: [],
    importance: "high",
    doc: "Initial brokers, as comma-separated HOST:PORT; the others are " +
      "discovered from them.",
  },
  "buffer.memory": {
    type: "long",
    default: 32 * MIB,
    min: 0,
    importance: "high",
    doc: "Bytes of unsent records to buffer before `send` blocks.",
  },
  "client.id": {
    type: "string",
    default: "",
    importance: "medium",
    doc: "Client name that brokers use in quotas and logs.",
  },
  "compression.gzip.level": {
    type: "int",
    default: -1,
    min: 1,
    max: 9,
    orElse: -1,
    importance: "medium",
    doc: "Compression level for gzip.",
  },
  "compression.lz4.level": {
    type: "int",
    default: 9,
    min: 1,
    max: 17,
    importance: "medium",
    doc: "Compression level for lz4.",
  },
  "compression.type": {
    type: "string",
    default: "none",
    oneOf: ["none", "gzip", "snappy", "lz4", "zstd"],
    importance: "high",
    doc: "Compression codec for batches.",
  },
  "compression.zstd.level": {
    type: "int",
    default: 3,
    min: -131_072,
    max: 22,
    importance: "medium",
    doc: "Compression level for zstd.",
  },
  "connections.max.idle.ms": {
    type: "long",
    default: 9 * MINUTE_MS,
    importance: "medium",
    doc: "How long a connection may be idle before it is closed.",
  },
  "delivery.timeout.ms": {
    type: "int",
    default: 2 * MINUTE_MS,
    min: 0,
    importance: "medium",
    doc: "Maximum time to deliver a record, including retries.",
  },
  "enable.idempotence": {
    type: "boolean",
    default: true,
    importance: "low",
    doc: "Whether the producer is idempotent, so that retries write no " +
      "duplicates.",
  },
  "interceptor.classes": unused("list", [], "low"),
  "key.serializer": unused("class", null, "high"),
  "linger.ms": {
    type: "long",
    default: 0,
    min: 0,
    importance: "medium",
    doc: "How long a batch waits for more records.",
  },
  "max.block.ms": {
    type: "long",
    default: MINUTE_MS,
    min: 0,
    importance: "medium",
    doc: "How long `send` waits for buffer space or metadata.",
  },
  "max.in.flight.requests.per.connection": {
    type: "int",
    default: 5,
    min: 1,
    importance: "low",
    doc: "Maximum in-flight requests on one connection.",
  },
  "max.request.size": {
    type: "int",
    default: MIB,
    min: 0,
    importance: "medium",
    doc: "Maximum size of a request, and so of a record.",
  },
  "metadata.max.idle.ms": {
    type: "long",
    default: 5 * MINUTE_MS,
    min: 5000,
    importance: "low",
    doc: "How long metadata of an unused topic is kept.",
  },
  "metric.reporters": unused("list", [], "low"),
  "partitioner": {
    type: "string",
    default: "murmur2_random",
    oneOf: [...HASHING_PARTITIONERS, "random"],
    importance: "medium",
    doc:
      "The hash of record keys, by librdkafka's names: murmur2_random as in Java, consistent_random " +
      "(CRC-32) as in librdkafka, or fnv1a_random as in Sarama. Without `_random`, records without a key go to one partition.",
  },
  "partitioner.adaptive.partitioning.enable": {
    type: "boolean",
    default: true,
    importance: "low",
    doc: "Whether partitions with shorter queues get more of the records " +
      "that have no key.",
  },
  "partitioner.availability.timeout.ms": {
    type: "long",
    default: 0,
    min: 0,
    importance: "low",
    doc: "How long a partition may be unavailable before others are " +
      "preferred; 0 disables this.",
  },
  "partitioner.class": {
    type: "class",
    default: null,
    importance: "medium",
    doc: "Partitioner class; kq supports only its built-in partitioners.",
  },
  "partitioner.ignore.keys": {
    type: "boolean",
    default: false,
    importance: "medium",
    doc: "Whether the partitioner ignores record keys.",
  },
  "receive.buffer.bytes": {
    type: "int",
    default: 32 * KIB,
    min: -1,
    importance: "medium",
    doc: "Socket receive buffer; -1 uses the OS default.",
    effect: "none",
  },
  "retries": {
    type: "int",
    default: INT_MAX,
    min: 0,
    max: INT_MAX,
    importance: "high",
    doc: "Maximum number of retries of a failed request.",
  },
  "transaction.timeout.ms": {
    type: "int",
    default: MINUTE_MS,
    importance: "low",
    doc:
      "How long a transaction may stay open before the coordinator aborts it.",
  },
  "transactional.id": {
    type: "string",
    default: null,
    nonEmpty: true,
    importance: "low",
    doc: "Id of a transactional producer; fences earlier producers with the " +
      "same id.",
  },
  "value.serializer": unused("class", null, "high"),
});

/** Consumer settings. */
export const consumerConfig = configTable({
  ...commonClientRows,
  "allow.auto.create.topics": {
    type: "boolean",
    default: true,
    importance: "medium",
    doc: "Whether requesting a missing topic may create it.",
  },
  "auto.commit.interval.ms": {
    type: "int",
    default: 5000,
    min: 0,
    importance: "low",
    doc: "How often offsets are committed automatically.",
  },
  "auto.offset.reset": {
    type: "string",
    default: "latest",
    oneOf: ["latest", "earliest", "none"],
    importance: "medium",
    doc:
      "Where to read when there is no valid offset: earliest, latest, or none for an error. " +
      "Unless it is set, the library's consumers continue at the oldest record if retention has deleted their offset.",
  },
  "bootstrap.servers": {
    type: "list",
    default: [],
    importance: "high",
    doc: "Initial brokers, as comma-separated HOST:PORT; the others are " +
      "discovered from them.",
  },
  "check.crcs": {
    type: "boolean",
    default: true,
    importance: "low",
    doc: "Whether to verify the CRC of each fetched batch.",
  },
  "client.id": {
    type: "string",
    default: "",
    importance: "low",
    doc: "Client name that brokers use in quotas and logs.",
  },
  "client.rack": {
    type: "string",
    default: "",
    importance: "low",
    doc: "Rack of the client, for fetching from the closest replica.",
  },
  "connections.max.idle.ms": {
    type: "long",
    default: 9 * MINUTE_MS,
    importance: "medium",
    doc: "How long a connection may be idle before it is closed.",
  },
  "default.api.timeout.ms": {
    type: "int",
    default: MINUTE_MS,
    min: 0,
    importance: "medium",
    doc: "Timeout for one call, including retries.",
  },
  "enable.auto.commit": {
    type: "boolean",
    default: true,
    importance: "medium",
    doc: "Whether offsets are committed automatically.",
  },
  "exclude.internal.topics": {
    type: "boolean",
    default: true,
    importance: "medium",
    doc: "Whether pattern subscriptions exclude internal topics.",
  },
  "fetch.max.bytes": {
    type: "int",
    default: 50 * MIB,
    min: 0,
    importance: "medium",
    doc: "Maximum bytes in a fetch response.",
  },
  "fetch.max.wait.ms": {
    type: "int",
    default: 500,
    min: 0,
    importance: "low",
    doc: "How long a broker waits for `fetch.min.bytes`.",
  },
  "fetch.min.bytes": {
    type: "int",
    default: 1,
    min: 0,
    importance: "high",
    doc: "Minimum bytes that a broker waits for before it responds to a fetch.",
  },
  "group.id": {
    type: "string",
    default: null,
    importance: "high",
    doc: "Name of the consumer's group.",
  },
  "group.instance.id": {
    type: "string",
    default: null,
    nonEmpty: true,
    importance: "medium",
    doc: "Static member id; the member keeps its partitions across a restart.",
  },
  "group.protocol": {
    type: "string",
    default: "classic",
    oneOf: ["CONSUMER", "CLASSIC"],
    ignoreCase: true,
    importance: "high",
    doc: "Group protocol: classic, or consumer (KIP-848).",
  },
  "group.remote.assignor": {
    type: "string",
    default: null,
    importance: "medium",
    doc: "Server-side assignor, for group.protocol=consumer.",
  },
  "heartbeat.interval.ms": {
    type: "int",
    default: 3000,
    importance: "high",
    doc: "How often a group member sends heartbeats.",
  },
  "interceptor.classes": unused("list", [], "low"),
  "isolation.level": {
    type: "string",
    default: "read_uncommitted",
    oneOf: ["read_committed", "read_uncommitted"],
    importance: "medium",
    doc: "Whether to read records of open and aborted transactions. " +
      "The library's consumers and stream applications default to read_committed.",
  },
  "key.deserializer": unused("class", null, "high"),
  "max.partition.fetch.bytes": {
    type: "int",
    default: MIB,
    min: 0,
    importance: "high",
    doc: "Maximum bytes per partition in a fetch response.",
  },
  "max.poll.interval.ms": {
    type: "int",
    default: 5 * MINUTE_MS,
    min: 1,
    importance: "medium",
    doc: "Maximum time between polls before a member is considered failed.",
  },
  "max.poll.records": {
    type: "int",
    default: 500,
    min: 1,
    importance: "medium",
    doc: "Maximum records returned by one poll.",
  },
  "metric.reporters": unused("list", [], "low"),
  "partition.assignment.strategy": {
    type: "list",
    default: [
      "class org.apache.kafka.clients.consumer.RangeAssignor",
      "class org.apache.kafka.clients.consumer.CooperativeStickyAssignor",
    ],
    importance: "medium",
    doc: "Partition assignors: range, roundrobin, sticky, " +
      "cooperative-sticky, or Java's class names.",
  },
  "receive.buffer.bytes": {
    type: "int",
    default: 64 * KIB,
    min: -1,
    importance: "medium",
    doc: "Socket receive buffer; -1 uses the OS default.",
    effect: "none",
  },
  "session.timeout.ms": {
    type: "int",
    default: 45_000,
    importance: "high",
    doc:
      "Time without heartbeats after which a member is removed from its group.",
  },
  "throw.on.denied.topic": {
    type: "boolean",
    default: false,
    importance: "medium",
    doc:
      "Whether a group consumer throws if a subscribed topic is denied; otherwise it warns every minute, and waits for the permission.",
  },
  "value.deserializer": unused("class", null, "high"),
});

/** A consumer's configuration by Kafka's own setting names. */
export type ConsumerConfig = Values<typeof consumerConfig>;

/** Admin client settings. */
export const adminConfig = configTable({
  ...commonClientRows,
  "bootstrap.controllers": unused("list", [], "high"),
  "bootstrap.servers": {
    type: "list",
    default: [],
    importance: "high",
    doc: "Initial brokers, as comma-separated HOST:PORT; the others are " +
      "discovered from them.",
  },
  "client.id": {
    type: "string",
    default: "",
    importance: "medium",
    doc: "Client name that brokers use in quotas and logs.",
  },
  "connections.max.idle.ms": {
    type: "long",
    default: 5 * MINUTE_MS,
    importance: "medium",
    doc: "How long a connection may be idle before it is closed.",
  },
  "default.api.timeout.ms": {
    type: "int",
    default: MINUTE_MS,
    min: 0,
    importance: "medium",
    doc: "Timeout for one call, including retries.",
  },
  "metric.reporters": unused("list", [], "low"),
  "receive.buffer.bytes": {
    type: "int",
    default: 64 * KIB,
    min: -1,
    importance: "medium",
    doc: "Socket receive buffer; -1 uses the OS default.",
    effect: "none",
  },
  "retries": {
    type: "int",
    default: INT_MAX,
    min: 0,
    max: INT_MAX,
    importance: "low",
    doc: "Maximum number of retries of a failed request.",
  },
});

/** An admin client's configuration by Kafka's own setting names. */
export type AdminConfig = Values<typeof adminConfig>;
