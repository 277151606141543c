// Three brokers instead of one, so that all topics have three replicas.

import { startThreeBrokers } from "../../harness/brokers/cluster_presets.ts";
import type {
  RunningBroker,
  StartOptions,
} from "../../harness/brokers/single_broker.ts";
import { kafkaClassPath } from "../../harness/java/apache_kafka.ts";

/** The time between starting one broker and killing the next, for replicas to get back in sync. */
const REST_MS = 5000;

/** Returns a function that starts them, as `startKq` and `startKafka` start one. */
export function startReplicated(
  name: "kq" | "kafka",
): (options: StartOptions) => Promise<RunningBroker> {
  return async ({ work, settings }) => {
    const classPath = await kafkaClassPath();
    if (classPath === null && name === "kafka") {
      throw new Error("Cannot have Apache Kafka here: it takes Java and Maven");
    }
    const cluster = await startThreeBrokers({
      name,
      directory: `${work}/${name}-cluster`,
      kq: Deno.env.get("KQ") ?? "scripts/kq",
      classPath: classPath ?? "",
      settings: name === "kq" ? settings : withoutNewerGroups(settings),
    });
    const [first] = cluster.brokers;
    return {
      port: first.port,
      dataDirectory: first.dataDirectory,
      bootstrap: cluster.addresses,
      killInTurn: async () => {
        for (const broker of cluster.brokers) {
          await broker.end("SIGKILL");
          await broker.start();
          await broker.untilResponds();
          await new Promise((done) => setTimeout(done, REST_MS));
        }
      },
      stop: () => cluster.end("SIGTERM"),
    };
  };
}

/** Apache Kafka supports the KIP-848 consumer protocol only without ZooKeeper. */
function withoutNewerGroups(
  settings: StartOptions["settings"],
): StartOptions["settings"] {
  return Object.fromEntries(
    Object.entries(settings ?? {}).filter(([key]) =>
      !key.startsWith("group.co")
    ),
  );
}
