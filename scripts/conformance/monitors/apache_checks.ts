// Compares kq's MBeans with those of Apache Kafka and Apache ZooKeeper after the same
// work: each must have the same name, key order and value class.

import { ok } from "node:assert/strict";
import { kafkaClassPath } from "../../harness/java/apache_kafka.ts";
import { untilMetadata } from "../../harness/probe.ts";
import { probe } from "./jmx_checks.ts";
import { type Check, javaArgs, newPorts, work } from "./stage.ts";

/** Values that do not depend on time or chance. */
const SAME_VALUE = new RegExp([
  "type=(ReplicaManager|KafkaController|Partition|GroupMetadataManager|LogManager),.* (Value|Count)$",
  "name=(Log\\w+Offset|NumLogSegments|MessagesInPerSec),topic=orders.* (Value|Count)$",
  "name=Failed.* Count$",
  "name=(BrokerState|SessionState) ",
  " (RateUnit|LatencyUnit|EventType)$",
].join("|"));

/** MBeans that only kq has, or that exist only after a matching request, failure or connection. */
const NOT_COMPARED =
  /^kq:|,(version|error|clientSoftwareName)=|name=(Failed\w+|BytesRejectedPerSec),topic=|BrokerTopicMetrics.*topic=__|request=DescribeTopicPartitions/;

function jmxOn(port: number): string[] {
  return [
    "-Djava.rmi.server.hostname=127.0.0.1",
    ...[
      "host=127.0.0.1",
      `port=${port}`,
      `rmi.port=${port}`,
      "ssl=false",
      "authenticate=false",
    ]
      .map((each) => `-Dcom.sun.management.jmxremote.${each}`),
  ];
}

async function dump(...ports: number[]) {
  const lines = (await Promise.all(ports.map((port) => probe(["dump", port]))))
    .flat();
  return new Map(lines.map((line) => {
    const [name, attribute, type, value] = line.split("\t");
    const key = `${
      name.replace(/(_port|logDirectory=)[^,]+/, "$1")
    } ${attribute}`;
    return [key, SAME_VALUE.test(key) ? `${type} ${value}` : type];
  }));
}

export const besideApache: Check = async (stage) => {
  const classPath = await kafkaClassPath();
  const [zookeeper, kafka] = [newPorts(), newPorts()];
  const zooCfg = stage.file("apache.cfg", [
    `dataDir=${stage.folder}/zookeeper`,
    `clientPort=${zookeeper.port}`,
    "clientPortAddress=127.0.0.1",
    "admin.enableServer=false",
  ]);
  const properties = stage.brokerFile("kafka", kafka.port, {
    "zookeeper.connect": `127.0.0.1:${zookeeper.port}`,
  });
  await using _zookeeper = stage.start("zookeeper", [
    "java",
    ...jmxOn(zookeeper.jmx),
    ...javaArgs(classPath, "org.apache.zookeeper.server.ZooKeeperServerMain", [
      zooCfg,
    ]),
  ]);
  await using _kafka = stage.start("kafka", [
    "java",
    ...jmxOn(kafka.jmx),
    ...javaArgs(classPath, "kafka.Kafka", [properties]),
  ]);
  await untilMetadata(kafka.port, performance.now(), 180_000);
  await work(`127.0.0.1:${kafka.port}`);
  const theirs = await dump(zookeeper.jmx, kafka.jmx);
  const ours = [...await dump(stage.coordinator.jmx, stage.broker.jmx)].filter((
    [key],
  ) => !NOT_COMPARED.test(key));
  const different = ours.filter(([key, reported]) =>
    theirs.get(key) !== reported
  );
  ok(
    different.length === 0,
    different.map(([key, reported]) =>
      `${key}: ${reported}, theirs ${theirs.get(key)}`
    )
      .join("\n"),
  );
  ok(ours.length > 1000);
  return `${ours.length} attributes`;
};
