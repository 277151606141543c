// Runs a command line whose first word is the name of one of Apache Kafka's scripts.

import { run, type World } from "./run.ts";
import type { CommandTable } from "./command.ts";
import { ExitCode } from "./exit_code.ts";
import { zookeeperScriptArgs } from "./zookeeper_scripts.ts";
import { fileNameOf } from "../../platform/host/paths.ts";

/** The release of Apache Kafka whose flags and output the scripts follow. */
const KAFKA_VERSION = "4.4.0";

/** By the main class without its package, which has changed between releases. */
const SCRIPT_OF_CLASS: ReadonlyMap<string, string> = new Map([
  ["AclCommand", "kafka-acls.sh"],
  ["BrokerApiVersionsCommand", "kafka-broker-api-versions.sh"],
  ["ClusterTool", "kafka-cluster.sh"],
  ["ConfigCommand", "kafka-configs.sh"],
  ["ConsoleConsumer", "kafka-console-consumer.sh"],
  ["ConsoleProducer", "kafka-console-producer.sh"],
  ["ConsoleShareConsumer", "kafka-console-share-consumer.sh"],
  ["ConsumerGroupCommand", "kafka-consumer-groups.sh"],
  ["ConsumerPerformance", "kafka-consumer-perf-test.sh"],
  ["DeleteRecordsCommand", "kafka-delete-records.sh"],
  ["DumpLogSegments", "kafka-dump-log.sh"],
  ["FeatureCommand", "kafka-features.sh"],
  ["GetOffsetShell", "kafka-get-offsets.sh"],
  ["Kafka", "kafka-server-start.sh"],
  ["LeaderElectionCommand", "kafka-leader-election.sh"],
  ["LogDirsCommand", "kafka-log-dirs.sh"],
  ["MetadataQuorumCommand", "kafka-metadata-quorum.sh"],
  ["ProducerPerformance", "kafka-producer-perf-test.sh"],
  ["ReassignPartitionsCommand", "kafka-reassign-partitions.sh"],
  ["ShareGroupCommand", "kafka-share-groups.sh"],
  ["StorageTool", "kafka-storage.sh"],
  ["TopicCommand", "kafka-topics.sh"],
  ["ZooKeeperMain", "zkCli.sh"],
]);

/** @returns The exit code: as in Kafka's scripts, 1 for every failure. */
export async function runScript(
  [word, ...rest]: readonly string[],
  world: World,
  scripts: CommandTable,
): Promise<number> {
  const name = fileNameOf(word).replace(/(\.sh)?$/, ".sh");
  if (name === "kafka-run-class.sh" && /^\w/.test(rest[0] ?? "")) {
    const script = SCRIPT_OF_CLASS.get(rest[0].split(".").at(-1)!);
    if (script !== undefined) {
      return await runScript([script, ...rest.slice(1)], world, scripts);
    }
    rest.length = 1;
  }
  if (!scripts.some((script) => script.name === name)) {
    return await run([word, ...rest], world);
  }
  if (rest.includes("--version")) {
    await world.process.writeStdout(
      new TextEncoder().encode(`${KAFKA_VERSION} (kq)\n`),
    );
    return ExitCode.DONE;
  }
  // Kafka's parser also accepts a long flag with one dash, as in -daemon.
  const args = zookeeperScriptArgs(name, word, rest) ??
    rest.map((arg, index) =>
      /^-[a-z][a-z.-]{3,}(=|$)/.test(arg) &&
        !VALUE_MAY_HAVE_DASH.test(rest[index - 1] ?? "")
        ? `-${arg}`
        : arg
    );
  const code = await run([name, ...args], {
    ...world,
    scriptPath: word,
    table: [...scripts, ...world.table],
  });
  return code === ExitCode.DONE || code > 128 ? code : ExitCode.FAILED;
}

const VALUE_MAY_HAVE_DASH =
  /^--?(topic|group|entity-name|cluster-id|t|user|client|transactional-id)$/;
