// MirrorMaker 2 itself, and a config file that both it and kq accept.

import { toolArgs } from "./apache_kafka.ts";

/** The flow `ALIAS->b` between two single brokers. */
export function mirrorFile(
  alias: string,
  ports: readonly number[],
  more: readonly string[],
): string {
  const topics = [
    "",
    "checkpoints.topic.",
    "heartbeats.topic.",
    "offset-syncs.topic.",
    "offset.storage.",
    "status.storage.",
    "config.storage.",
  ];
  return [
    `clusters = ${alias}, b`,
    `${alias}.bootstrap.servers = 127.0.0.1:${ports[0]}`,
    `b.bootstrap.servers = 127.0.0.1:${ports[1]}`,
    `${alias}->b.enabled = true`,
    ...topics.map((each) => `${each}replication.factor = 1`),
    ...more,
  ].join("\n");
}

/** With the heap and the collector that `connect-mirror-maker.sh` gives it. */
export function mirrorMakerCommand(classPath: string, file: string): string[] {
  const args = toolArgs(
    classPath,
    "org.apache.kafka.connect.mirror.MirrorMaker",
    [file],
  );
  return [
    "java",
    "-Xms256M",
    "-Xmx2G",
    "-XX:+UseG1GC",
    "-XX:MaxGCPauseMillis=20",
    "-XX:InitiatingHeapOccupancyPercent=35",
    ...args.filter((each) => !each.startsWith("-Xmx")),
  ];
}
