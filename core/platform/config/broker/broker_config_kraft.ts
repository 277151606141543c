// Broker settings for KRaft-style nodes: roles, controller listeners and the quorum.
//
// Source: Kafka documentation, "Configuration: Broker Configs".

import type { ConfigRows } from "../row.ts";

export const brokerRowsKraft = {
  "broker.session.timeout.ms": {
    type: "int",
    default: 9000,
    importance: "medium",
    doc: "With process.roles: how long a broker stays registered after its " +
      "last contact with the controllers.",
  },
  "cluster.id": {
    type: "string",
    default: null,
    importance: "medium",
    doc: "The id of a new cluster, in place of formatting the storage. " +
      "Storage that already has an id keeps it.",
  },
  "kafka.defaults.version": {
    type: "string",
    default: "3",
    oneOf: ["3", "4"],
    importance: "low",
    doc:
      "The major version of Apache Kafka whose defaults apply. With process.roles it is 4, " +
      "unless the node has adopted the data of Kafka 3. Version 4 rejects timestamps more than an hour ahead.",
  },
  "controller.listener.names": {
    type: "string",
    default: null,
    importance: "high",
    doc: "With process.roles: the names of the controller listeners. " +
      "Nodes connect to controllers with the first.",
  },
  "controller.quorum.auto.join.enable": {
    type: "boolean",
    default: false,
    importance: "low",
    doc: "Whether a controller adds itself to the voters of a dynamic quorum " +
      "when it starts.",
  },
  "controller.quorum.bootstrap.servers": {
    type: "list",
    default: [],
    importance: "high",
    doc: "Controllers of a dynamic quorum, as HOST:PORT; used if " +
      "controller.quorum.voters is empty.",
  },
  "controller.quorum.fetch.timeout.ms": {
    type: "int",
    default: 2000,
    importance: "high",
    doc: "How long the quorum's leader may be silent before an election.",
  },
  "controller.quorum.voters": {
    type: "list",
    default: [],
    importance: "high",
    doc: "All controllers of a static quorum, as ID@HOST:PORT.",
  },
  "metadata.log.dir": {
    type: "string",
    default: null,
    importance: "high",
    doc: "Where a controller stores the metadata; the first of log.dirs if " +
      "not set.",
  },
  "metadata.log.max.record.bytes.between.snapshots": {
    type: "long",
    default: 20_971_520,
    min: 1,
    importance: "high",
    doc: "A controller writes a snapshot of the metadata after about this " +
      "many bytes of changes.",
  },
  "process.roles": {
    type: "list",
    default: [],
    oneOf: ["broker", "controller"],
    importance: "high",
    doc: "The roles of a KRaft-style node. If empty, the broker uses its " +
      "embedded coordinator or zookeeper.connect.",
  },
  "sasl.mechanism.controller.protocol": {
    type: "string",
    default: "GSSAPI",
    importance: "high",
    doc: "The SASL mechanism for connections to controllers.",
  },
} as const satisfies ConfigRows;
