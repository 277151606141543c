// Apache Kafka 3.9.1 itself, to compare kq with: its jars from Maven, one broker
// on loopback (KRaft, so without a ZooKeeper), and its command line tools.
//
// The jars live in a cache (KQ_CACHE, else ~/.cache/kq); the first use fetches
// them, which takes a JDK, Maven and about a minute.

import { crc32OfText } from "../../../core/platform/base/crc32.ts";
import { whileAlone } from "../install/install_lock.ts";
import { ManagedProcess } from "../process.ts";
import { writeProperties } from "../properties.ts";
import { UnavailableError } from "../unavailable.ts";

const VERSION = "3.9.1";
/** The last release with ZooKeeper mode, and the default wherever a release can be chosen. */
export const KAFKA_3 = VERSION;
/** The newest release that kq is compared with. */
export const KAFKA_4 = "4.4.0";
/** Clients that support transaction version 2. */
export const NEWER_CLIENTS_VERSION = "4.1.0";
const CLUSTER_ID = "a3EtY29uZm9ybWFuY2Ux";

/** The directory in which the project's runs cache their downloads. */
export function cacheDirectory(): string {
  return Deno.env.get("KQ_CACHE") ??
    `${Deno.env.get("HOME") ?? "/tmp"}/.cache/kq`;
}

async function succeeds(command: string, args: string[]): Promise<boolean> {
  try {
    const { success } = await new Deno.Command(command, {
      args,
      // Maven only downloads here, so the optimizing compiler would waste CPU time.
      env: {
        MAVEN_OPTS: `-XX:TieredStopAtLevel=1 ${
          Deno.env.get("MAVEN_OPTS") ?? ""
        }`,
      },
      stdout: "null",
      stderr: "null",
    }).output();
    return success;
  } catch {
    return false;
  }
}

/** Runs one Maven at a time, because they share a local repository. @returns Whether it succeeded. */
export function runMaven(args: readonly string[]): Promise<boolean> {
  return whileAlone(
    `${cacheDirectory()}/maven`,
    () => succeeds("mvn", ["-q", "-B", ...args]),
  );
}

/**
 * The class path of Apache Kafka and its tools, downloaded if missing.
 *
 * @returns `null` on a machine that has no Java or cannot fetch the jars.
 */
export function kafkaClassPath(
  version: string = VERSION,
): Promise<string | null> {
  return fetchedJars(`apache-kafka-${version}`, "pom.xml", {
    [VERSION]: version,
  });
}

/**
 * As `kafkaClassPath()`, for callers that cannot do without it.
 *
 * @throws {UnavailableError}
 */
export async function requireKafkaClassPath(
  version: string = VERSION,
): Promise<string> {
  const classPath = await kafkaClassPath(version);
  if (classPath !== null) return classPath;
  throw new UnavailableError("needs Java 25, and Maven for the first run");
}

/**
 * The class path of an Apache Kafka that needs ZooKeeper, including ZooKeeper.
 *
 * @param words Values for the POM's version placeholders.
 * @returns As `kafkaClassPath()`.
 */
export function olderKafkaClassPath(
  words: { readonly RELEASE: string; readonly [word: string]: string },
): Promise<string | null> {
  const name = `apache-kafka-${words.RELEASE}`;
  return fetchedJars(name, "pom_older_kafka.xml", words);
}

/**
 * The class path of the newer clients, plus the rest of Apache Kafka 3.9.1 without its
 * own clients.
 *
 * @returns As `kafkaClassPath()`.
 */
export async function newerClientsClassPath(): Promise<string | null> {
  const kafka = await kafkaClassPath();
  if (kafka === null) return null;
  const name = `kafka-clients-${NEWER_CLIENTS_VERSION}`;
  const newer = await fetchedJars(name, "pom_newer_clients.xml");
  return newer === null ? null : `${newer}:${kafka}`;
}

/** The class path of Kafka Streams with its test driver. @returns As `kafkaClassPath()`. */
export function streamsTestClassPath(): Promise<string | null> {
  return fetchedJars(`kafka-streams-${VERSION}`, "pom_streams.xml");
}

/** The class path of MirrorMaker 2 with its client library. @returns As `kafkaClassPath()`. */
export function mirrorMakerClassPath(): Promise<string | null> {
  return fetchedJars(`mirror-maker-${VERSION}`, "pom_mirror.xml");
}

/** The class path of Kafka Connect with Debezium. @returns As `kafkaClassPath()`. */
export function connectClassPath(): Promise<string | null> {
  return fetchedJars(`kafka-connect-${KAFKA_4}`, "pom_connect.xml", {
    RELEASE: KAFKA_4,
  });
}

/** The class path of Kafka 4's plug-in LocalTieredStorage. @returns As `kafkaClassPath()`. */
export function tieredPluginClassPath(): Promise<string | null> {
  return fetchedJars(`kafka-tiered-plugin-${KAFKA_4}`, "pom_tiered.xml", {
    RELEASE: KAFKA_4,
  });
}

/** The class path of Kafka 4 with its own compiled tests. @returns As `kafkaClassPath()`. */
export function kafkaTestsClassPath(): Promise<string | null> {
  return fetchedJars(`kafka-tests-${KAFKA_4}`, "pom_kafka_tests.xml", {
    RELEASE: KAFKA_4,
  });
}

/** The class path of a release of Apache ZooKeeper. @returns As `kafkaClassPath()`. */
export function zookeeperReleaseClassPath(
  release: string,
): Promise<string | null> {
  return fetchedJars(`apache-zookeeper-${release}`, "pom_zookeeper.xml", {
    RELEASE: release,
  });
}

/** The class path of Apache ZooKeeper with its own compiled tests. @returns As `kafkaClassPath()`. */
export function zookeeperTestsClassPath(
  release: string,
): Promise<string | null> {
  return fetchedJars(`zookeeper-tests-${release}`, "pom_zookeeper_tests.xml", {
    RELEASE: release,
  });
}

/**
 * The dependencies of a POM in `poms/`; downloaded again if the POM has changed.
 *
 * @param words Values for its placeholders.
 */
async function fetchedJars(
  name: string,
  pomName: string,
  words: Readonly<Record<string, string>> = {},
): Promise<string | null> {
  if (!await succeeds("java", ["-version"])) return null;
  let pom = await Deno.readTextFile(
    new URL(`poms/${pomName}`, import.meta.url),
  );
  for (const [word, text] of Object.entries(words)) {
    pom = pom.replaceAll(`>${word}<`, `>${text}<`);
  }
  // A changed POM gets a new directory, so that two versions of a jar never meet.
  const hash = crc32OfText(pom).toString(16);
  const directory = `${cacheDirectory()}/${name}-${hash}`;
  return whileAlone(directory, () => fetchJars(directory, pom));
}

async function fetchJars(
  directory: string,
  pom: string,
): Promise<string | null> {
  const libs = `${directory}/libs`;
  if (await Deno.stat(`${libs}/.done`).catch(() => null) === null) {
    await Deno.mkdir(directory, { recursive: true });
    await Deno.writeTextFile(`${directory}/pom.xml`, pom);
    const fetched = await runMaven([
      "-f",
      `${directory}/pom.xml`,
      "dependency:copy-dependencies",
      `-DoutputDirectory=${libs}`,
    ]);
    if (!fetched) return null;
    // Two loggers on one class path conflict; keep the simple one.
    for await (const entry of Deno.readDir(libs)) {
      if (entry.name.startsWith("slf4j-reload4j-")) {
        await Deno.remove(`${libs}/${entry.name}`);
      }
    }
    await Deno.writeTextFile(`${libs}/.done`, "");
  }
  return `${libs}/*`;
}

const LOG_LEVEL = "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn";

/** The arguments of `java` that run one of Kafka's tools. */
export function toolArgs(
  classPath: string,
  mainClass: string,
  args: readonly string[],
): string[] {
  return ["-Xmx512m", LOG_LEVEL, "-cp", classPath, mainClass, ...args];
}

/** JVM flags for short runs: little memory, and no CPU time for the optimizing compiler. */
export const SMALL_JVM: readonly string[] = [
  "-Xmx512m",
  "-XX:+UseSerialGC",
  "-XX:TieredStopAtLevel=1",
];

/** The exit code and output of a tool. */
interface ToolResult {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

/**
 * Runs one of Kafka's tools in a JVM of its own. `JavaTools` is cheaper for many calls.
 *
 * @param mainClass For example `org.apache.kafka.tools.TopicCommand`.
 * @throws {UnavailableError}
 */
export async function runKafkaTool(
  version: string,
  mainClass: string,
  args: readonly string[],
): Promise<ToolResult> {
  const classPath = await requireKafkaClassPath(version);
  const { code, stdout, stderr } = await new Deno.Command("java", {
    args: [...SMALL_JVM, ...toolArgs(classPath, mainClass, args)],
    stdin: "null",
  }).output();
  const decoder = new TextDecoder();
  return { code, out: decoder.decode(stdout), err: decoder.decode(stderr) };
}

/** The heap and collector of Kafka's own start script, so that benchmarks are fair. */
const SERVER_JVM: readonly string[] = [
  "-Xmx1g",
  "-Xms1g",
  "-XX:+UseG1GC",
  "-XX:MaxGCPauseMillis=20",
];

interface KafkaOptions {
  readonly classPath: string;
  readonly port: number;
  /** An empty directory, for its log and configuration. */
  readonly directory: string;
  /** More lines of `server.properties`. */
  readonly properties?: Readonly<Record<string, string>>;
  readonly jvmFlags?: readonly string[];
}

/**
 * Starts one Apache Kafka broker on loopback; the caller ends the process.
 *
 * Returns once the process runs, which is before it responds.
 */
export async function startApacheKafka(
  options: KafkaOptions,
): Promise<ManagedProcess> {
  const { classPath, port, directory } = options;
  const properties: Record<string, string> = {
    "process.roles": "broker,controller",
    "node.id": "1",
    "controller.quorum.voters": `1@127.0.0.1:${port + 1}`,
    "listeners": `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${
      port + 1
    }`,
    "advertised.listeners": `PLAINTEXT://127.0.0.1:${port}`,
    "controller.listener.names": "CONTROLLER",
    "log.dirs": `${directory}/data`,
    "offsets.topic.replication.factor": "1",
    "transaction.state.log.replication.factor": "1",
    "transaction.state.log.min.isr": "1",
    "group.initial.rebalance.delay.ms": "0",
    ...options.properties,
  };
  await Deno.mkdir(`${directory}/data`, { recursive: true });
  const file = `${directory}/server.properties`;
  writeProperties(file, properties);
  const format = await new Deno.Command("java", {
    args: [
      ...SMALL_JVM,
      ...toolArgs(classPath, "kafka.tools.StorageTool", [
        "format",
        "--ignore-formatted",
        "-t",
        CLUSTER_ID.padEnd(22, "A"),
        "-c",
        file,
      ]),
    ],
    stdout: "piped",
    stderr: "piped",
  }).output();
  if (!format.success) {
    throw new Error(
      `Cannot format Apache Kafka's storage: ${
        new TextDecoder().decode(format.stderr)
      }`,
    );
  }
  const log = `${directory}/server.log`;
  return new ManagedProcess([
    "java",
    ...options.jvmFlags ?? SERVER_JVM,
    LOG_LEVEL,
    "-cp",
    classPath,
    "kafka.Kafka",
    file,
  ], { out: log, err: log });
}

/** jmx_exporter and jmxterm; `null` as for `kafkaClassPath`. */
export function monitorsClassPath(): Promise<string | null> {
  return fetchedJars("jmx-monitors", "pom_monitors.xml");
}

/** Apache Avro's Java library; `null` as for `kafkaClassPath`. */
export function avroClassPath(): Promise<string | null> {
  return fetchedJars("apache-avro", "pom_avro.xml");
}

/** Spring Kafka, Kafka Connect and Kafka Streams; `null` as for `kafkaClassPath`. */
export function deadLettersClassPath(): Promise<string | null> {
  return fetchedJars(`dead-letters-${KAFKA_4}`, "pom_dead_letters.xml", {
    RELEASE: KAFKA_4,
  });
}
