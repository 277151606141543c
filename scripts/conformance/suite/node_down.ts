// Three KRaft nodes, of which one is stopped, or restarts again and again, while the suite runs.

import { setTimeout as sleep } from "node:timers/promises";
import { KraftCluster } from "../../harness/brokers/kraft_cluster.ts";
import type {
  RunningBroker,
  StartOptions,
} from "../../harness/brokers/single_broker.ts";

/** How long a restarted node runs. Its coordinators load when it takes their partitions back. */
const RUNNING_MS = 10_000;

/** Returns a function that starts them, as `startKq` and `startKafka` start one broker. */
export function startWithNodeDown(
  name: "kq" | "kafka",
  state: string,
): (options: StartOptions) => Promise<RunningBroker> {
  if (state !== "stopped" && state !== "restarting") {
    throw new Error(
      `--node-down: expected stopped or restarting, got ${state}`,
    );
  }
  return async ({ work, settings }) => {
    const cluster = new KraftCluster({
      directory: `${work}/${name}-cluster`,
      nodes: 3,
      kq: Deno.env.get("KQ"),
      isFormattedByKq: name === "kq",
      settings: {
        ...settings,
        "default.replication.factor": "3",
        "min.insync.replicas": "2",
      },
    });
    const start = (nodes = cluster.nodes): Promise<void> =>
      name === "kq" ? cluster.startKq(nodes) : cluster.startKafka(nodes);
    const [first, second, third] = cluster.nodes;
    await cluster.format();
    await start();
    await cluster.stop("SIGTERM", [third]);
    let isRestarting = state === "restarting";
    const restarts = (async () => {
      while (isRestarting) {
        await start([third]);
        await sleep(RUNNING_MS);
        await cluster.stop("SIGTERM", [third]);
      }
    })();
    // `stop` reports a failure.
    restarts.catch(() => {});
    return {
      port: first.port,
      dataDirectory: first.dataDirectory,
      bootstrap: [first, second].map(({ port }) => `127.0.0.1:${port}`).join(),
      stop: async () => {
        isRestarting = false;
        await restarts.finally(async () => {
          // The suite reads the first node's files. The last node would wait for a quorum.
          await cluster.stop("SIGTERM", [first]);
          await cluster.stop("SIGKILL");
        });
      },
    };
  };
}
