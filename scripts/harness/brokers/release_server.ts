// Servers of many releases, one at a time: Apache Kafka with its ZooKeeper, without
// one, and kq. All are on loopback and keep their data in a directory of their own.

import { freePorts } from "../../../core/testing/free_ports.ts";
import {
  kafkaClassPath,
  olderKafkaClassPath,
  SMALL_JVM,
} from "../java/apache_kafka.ts";
import { ManagedProcess } from "../process.ts";
import { writeProperties } from "../properties.ts";
import { isOlder } from "./release_order.ts";
import {
  type RunningBroker,
  startKafka,
  startKq,
  stopProcess,
  waitForBroker,
} from "./single_broker.ts";

/** A release, and how to get it. */
export interface Release {
  /** "kq", or the number of a release of Apache Kafka. */
  readonly name: string;
  /** The Scala version, and the ZooKeeper version if it needs one. */
  readonly parts?: readonly [scala: string, zookeeper: string];
}

/** Oldest first; kq comes last. */
export const releases: readonly Release[] = [
  { name: "0.10.0.1", parts: ["2.11", "3.4.6"] },
  { name: "0.10.2.2", parts: ["2.11", "3.4.9"] },
  { name: "1.1.1", parts: ["2.12", "3.4.10"] },
  // ZooKeeper's client of that time fails on today's Java.
  { name: "2.3.1", parts: ["2.12", "3.5.10"] },
  { name: "2.8.2", parts: ["2.13", "3.5.9"] },
  { name: "3.9.1" },
  { name: "4.1.0" },
  { name: "kq" },
];

/** The releases of a short run. */
export const SHORT_RUN: readonly string[] = ["0.10.2.2", "4.1.0"];

/** A running server. */
interface ReleaseServer extends RunningBroker {
  /** `null` if it has no ZooKeeper that clients can reach. */
  readonly zookeeperPort: number | null;
}

/** Settings of one broker; a release ignores those that it does not know. */
const SETTINGS: Readonly<Record<string, string>> = {
  "broker.id": "1",
  "offsets.topic.num.partitions": "5",
  "transaction.state.log.num.partitions": "5",
  "group.initial.rebalance.delay.ms": "0",
  "group.coordinator.rebalance.protocols": "classic,consumer",
};
const AUTHORIZERS = [
  ["2.4", "kafka.security.auth.SimpleAclAuthorizer"],
  ["3.0", "kafka.security.authorizer.AclAuthorizer"],
] as const;

/** ACLs are stored, but none restricts the test client. */
function settingsOf(release: string): Record<string, string> {
  const former = AUTHORIZERS.find(([until]) => isOlder(release, until));
  return {
    ...SETTINGS,
    "authorizer.class.name": former?.[1] ??
      "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
  };
}

/** Settings that only a single-broker test server would use. */
const LONE_SETTINGS: Readonly<Record<string, string>> = {
  "offsets.topic.replication.factor": "1",
  "transaction.state.log.replication.factor": "1",
  "transaction.state.log.min.isr": "1",
  "log.cleaner.dedupe.buffer.size": "8000000",
  // Enabled by default only since Kafka 1.0.
  "delete.topic.enable": "true",
};
const LOGGING = `log4j.rootLogger=WARN, out
log4j.appender.out=org.apache.log4j.ConsoleAppender
log4j.appender.out.layout=org.apache.log4j.PatternLayout
log4j.appender.out.layout.ConversionPattern=%p %c %m%n
`;
/** Releases from before Java modules use reflection on these packages. */
const OPENED = ["java.lang", "java.util", "java.nio", "sun.nio.ch"];

/**
 * Starts a server of a release.
 *
 * @returns `null` if it is unavailable on this machine.
 */
export async function startRelease(
  release: Release,
  work: string,
): Promise<ReleaseServer | null> {
  const { name, parts } = release;
  const port = freePorts(2);
  const settings = settingsOf(name);
  if (name === "kq") {
    const broker = await startKq({ work, port, settings });
    return { ...broker, zookeeperPort: null };
  }
  if (parts !== undefined) return await startOlder(name, parts, work, port);
  const classPath = await kafkaClassPath(name);
  if (classPath === null) return null;
  const options = { work, port, settings, classPath, jvmFlags: SMALL_JVM };
  return { ...await startKafka(options), zookeeperPort: null };
}

async function startOlder(
  release: string,
  [scala, zookeeper]: NonNullable<Release["parts"]>,
  work: string,
  port: number,
): Promise<ReleaseServer | null> {
  const classPath = await olderKafkaClassPath({
    RELEASE: release,
    SCALA: `kafka_${scala}`,
    ZOOKEEPER: zookeeper,
  });
  if (classPath === null) return null;
  const zookeeperPort = port + 1;
  const dataDirectory = `${work}/data`;
  await Deno.mkdir(`${work}/znodes`, { recursive: true });
  await Deno.writeTextFile(`${work}/log4j.properties`, LOGGING);
  const spawn = (
    name: string,
    main: string,
    settings: Readonly<Record<string, string>>,
  ) => {
    const file = `${work}/${name}.properties`;
    writeProperties(file, settings);
    const log = `${work}/${name}.log`;
    return new ManagedProcess([
      "java",
      ...SMALL_JVM,
      "-Xmx400m",
      `-Dlog4j.configuration=file:${work}/log4j.properties`,
      ...OPENED.map((each) => `--add-opens=java.base/${each}=ALL-UNNAMED`),
      ...["-cp", classPath, main, file],
    ], { out: log, err: log });
  };
  const coordinator = spawn(
    "zookeeper",
    "org.apache.zookeeper.server.quorum.QuorumPeerMain",
    {
      tickTime: "2000",
      dataDir: `${work}/znodes`,
      clientPort: String(zookeeperPort),
      clientPortAddress: "127.0.0.1",
      "admin.enableServer": "false",
    },
  );
  const broker = spawn("broker", "kafka.Kafka", {
    "zookeeper.connect": `127.0.0.1:${zookeeperPort}`,
    "zookeeper.connection.timeout.ms": "60000",
    listeners: `PLAINTEXT://127.0.0.1:${port}`,
    "log.dirs": dataDirectory,
    ...settingsOf(release),
    ...LONE_SETTINGS,
  });
  const stop = async () => {
    await stopProcess(broker);
    await stopProcess(coordinator);
  };
  try {
    await waitForBroker(broker, port);
  } catch (error) {
    await stop();
    throw error;
  }
  return { port, dataDirectory, zookeeperPort, stop };
}
