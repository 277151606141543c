// Apache Kafka's and ZooKeeper's scripts, as commands with their flags and output.

import type { CommandTable } from "../../core/tools/cli/command.ts";

export const kafkaScripts: CommandTable = [
  {
    name: "kafka-acls.sh",
    summary: "Add, remove and list ACLs",
    load: () => import("./acls.ts"),
  },
  {
    name: "kafka-broker-api-versions.sh",
    summary: "List the API versions of each broker",
    load: () => import("./broker_api_versions.ts"),
  },
  {
    name: "kafka-cluster.sh",
    summary: "Show the cluster id and its endpoints",
    load: () => import("./cluster.ts"),
  },
  {
    name: "kafka-configs.sh",
    summary: "Show and change settings, quotas and SCRAM credentials",
    load: () => import("./configs.ts"),
  },
  {
    name: "kafka-console-consumer.sh",
    summary: "Print the records of topics",
    load: () => import("./console_consumer.ts"),
  },
  {
    name: "kafka-console-producer.sh",
    summary: "Produce the lines of standard input",
    load: () => import("./console_producer.ts"),
  },
  {
    name: "kafka-console-share-consumer.sh",
    summary: "Print the records of a topic as a member of a share group",
    load: () => import("./console_share_consumer.ts"),
  },
  {
    name: "kafka-consumer-groups.sh",
    summary: "List, describe and delete groups, and reset their offsets",
    load: () => import("./consumer_groups.ts"),
  },
  {
    name: "kafka-consumer-perf-test.sh",
    summary: "Measure consumer throughput",
    load: () => import("./consumer_perf.ts"),
  },
  {
    name: "kafka-delete-records.sh",
    summary: "Delete records before an offset",
    load: () => import("./delete_records.ts"),
  },
  {
    name: "kafka-features.sh",
    summary: "Show and change feature levels",
    load: () => import("./features.ts"),
  },
  {
    name: "kafka-get-offsets.sh",
    summary: "Show the offsets of partitions",
    load: () => import("./get_offsets.ts"),
  },
  {
    name: "kafka-leader-election.sh",
    summary: "Elect leaders",
    load: () => import("./leader_election.ts"),
  },
  {
    name: "kafka-log-dirs.sh",
    summary: "Describe the brokers' log directories",
    load: () => import("./log_dirs.ts"),
  },
  {
    name: "kafka-metadata-quorum.sh",
    summary: "Describe the controller quorum, and add or remove voters",
    load: () => import("./metadata_quorum.ts"),
  },
  {
    name: "kafka-producer-perf-test.sh",
    summary: "Measure producer throughput and latency",
    load: () => import("./producer_perf.ts"),
  },
  {
    name: "kafka-reassign-partitions.sh",
    summary: "Reassign partitions",
    load: () => import("./reassign_partitions.ts"),
  },
  {
    name: "kafka-run-class.sh",
    summary: "Run the script that has this Java class in Kafka",
    load: () => import("./run_class.ts"),
  },
  {
    name: "kafka-server-start.sh",
    summary: "Start a broker or a controller",
    load: () => import("./server_start.ts"),
  },
  {
    name: "kafka-server-stop.sh",
    summary: "Stop the nodes that kafka-server-start.sh started",
    load: () => import("./server_stop.ts"),
  },
  {
    name: "kafka-share-groups.sh",
    summary: "List, describe and delete share groups, and reset their offsets",
    load: () => import("./share_groups.ts"),
  },
  {
    name: "kafka-storage.sh",
    summary: "Format and inspect a node's storage",
    load: () => import("./storage.ts"),
  },
  {
    name: "kafka-topics.sh",
    summary: "Create, list, describe, grow and delete topics",
    load: () => import("./topics.ts"),
  },
  {
    name: "zkCli.sh",
    summary: "Read and change znodes",
    load: () => import("./zk_cli.ts"),
  },
  {
    name: "zkServer.sh",
    summary: "Start, stop or check a coordinator",
    load: () => import("./zk_server.ts"),
  },
  {
    name: "zookeeper-server-start.sh",
    summary: "Start a coordinator",
    load: () => import("./zookeeper_server_start.ts"),
  },
  {
    name: "zookeeper-server-stop.sh",
    summary: "Stop the coordinators that a script started",
    load: () => import("./zookeeper_server_stop.ts"),
  },
  {
    name: "zookeeper-shell.sh",
    summary: "Read and change znodes",
    load: () => import("./zookeeper_shell.ts"),
  },
];
