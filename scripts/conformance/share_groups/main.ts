// Share groups on kq and on Apache Kafka 4.4, with franz-go's tests, Kafka's tools,
// confluent-kafka and kq's own clients. Prints one line per scenario and broker.
//
// usage: scripts/deno run -A scripts/conformance/share_groups/main.ts [kq|kafka] [WORD…]
//
// Words select scenarios by name. Needs Java 25, Maven, Go and Python; a scenario that
// cannot run counts as failed.

import { BrokerProcess } from "../../harness/brokers/broker_process.ts";
import { KraftCluster } from "../../harness/brokers/kraft_cluster.ts";
import { KAFKA_4 } from "../../harness/java/apache_kafka.ts";
import { JavaTools } from "../../harness/java/java_tools.ts";
import { kqClients } from "./kq_clients.ts";
import { otherClients } from "./other_clients.ts";
import { Scene } from "./scene.ts";

const SETTINGS = {
  "group.share.min.record.lock.duration.ms": "1000",
  "offsets.topic.num.partitions": "3",
  "share.coordinator.state.topic.num.partitions": "3",
  "transaction.state.log.num.partitions": "3",
};

const BROKERS = {
  async kq(directory: string) {
    const broker = new BrokerProcess(
      directory,
      Object.entries(SETTINGS).map((pair) => pair.join("=")),
    );
    await broker.start();
    return { bootstrap: broker.address, stop: () => broker.end("SIGKILL") };
  },
  async kafka(directory: string) {
    const cluster = await KraftCluster.start({ directory, settings: SETTINGS });
    return {
      bootstrap: cluster.bootstrap,
      stop: () => cluster.stop("SIGKILL"),
    };
  },
};

const [first = ""] = Deno.args;
const words = Deno.args.slice(first in BROKERS ? 1 : 0);
const scenarios = [...kqClients, ...otherClients].filter(({ name }) =>
  words.length === 0 || words.some((word) => name.includes(word))
);
const work = await Deno.makeTempDir({ prefix: "kq-share-groups-" });
const opened: Promise<JavaTools>[] = [];
const tools = () => opened[0] ??= JavaTools.open(KAFKA_4);
const counts = { passed: 0, failed: 0 };
for (const [name, start] of Object.entries(BROKERS)) {
  if (first in BROKERS && first !== name) continue;
  const directory = `${work}/${name}`;
  await Deno.mkdir(directory);
  const { bootstrap, stop } = await start(directory);
  const scene = new Scene(bootstrap, directory, tools);
  for (const scenario of scenarios) {
    if (scenario.isKqOnly && name !== "kq") continue;
    const error = await scenario.run(scene).then(() => null, (error) => error);
    counts[error === null ? "passed" : "failed"]++;
    console.log(
      `${error === null ? "ok    " : "FAILED"}  ${
        name.padEnd(5)
      }  ${scenario.name}`,
    );
    if (error !== null) console.log(error.stack);
  }
  await stop();
}
await opened[0]?.then((each) => each.close(), () => {});
console.log(`${counts.passed} passed, ${counts.failed} failed`);
if (counts.failed === 0) await Deno.remove(work, { recursive: true });
else console.log(`the logs are in ${work}`);
Deno.exitCode = counts.failed === 0 && counts.passed > 0 ? 0 : 1;
