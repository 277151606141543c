// Everyday commands on a large, distant cluster: 2,000 topics of 3 partitions and 1,000 groups,
// behind a round trip of 50 ms. Each runs once; the second backup finds no change. Then one
// partition is loaded, with the batch size that kq chooses and with Kafka's default.
//
// usage: scripts/bench distant [KQ]
// short: KQ_BENCH_QUICK=1 scripts/bench distant

import { createProducer } from "../../library.ts";
import { freePort } from "../harness/brokers/single_broker.ts";
import { delayProxy } from "./loads/delay_proxy.ts";
import { IS_QUICK, shellBench } from "./loads/shell_bench.ts";
import { printTable, type Row } from "./report/table.ts";

const TOPIC_COUNT = IS_QUICK ? 20 : 2000;
const FILE_MB = IS_QUICK ? 3 : 50;
const ROUND_TRIP_MS = 50;
const COMMAND_S_MAX = 10;

const LOAD = "produce big -p 0 $WORK/lines";
const COMMANDS = [
  "topic list",
  "topic describe t7",
  "topic describe -r 't.*'",
  "topic create new",
  "group list",
  "group describe g7",
  "group describe --all-groups",
  "offset export --all-groups",
  "offset reset g7 --topic t13 --to-earliest --execute",
  "offset reset --all-groups --all-topics --shift-by 1 --execute",
  "offset import $WORK/offsets.csv --execute",
  "cluster health",
  "doctor",
  "log dirs",
  "broker list",
  "export",
  "apply $WORK/all.yaml",
  "kafka-consumer-groups.sh --describe --all-groups",
  "consume t7 --from-offset 2 --until-end",
  "consume -r 't.*' --until-end",
  "consume -r 't1.*' -s -1 --until-end",
  "consume big --until-end",
  LOAD,
  "backup create --to $WORK/backup --exclude big",
  "backup create --to $WORK/backup --exclude big",
  "topic alter --regex 't1.*' --config retention.ms=999999999",
  "group delete -r 'g1.*' --yes",
  "topic delete -r 't1.*' --yes",
];

/** The reads must print all their records. */
const LINE_COUNTS: Readonly<Record<string, number>> = {
  "consume t7 --from-offset 2 --until-end": 9,
  "consume -r 't.*' --until-end": 15 * TOPIC_COUNT,
  "consume big --until-end": 2000 * FILE_MB,
};

const farPort = freePort(), far = `127.0.0.1:${farPort + 1}`;
using _proxy = delayProxy(farPort + 1, farPort, ROUND_TRIP_MS);
await using bench = await shellBench(Deno.args[0] ?? "dist/kq", (near) => ({
  "listeners": `PLAINTEXT://${near},FAR://127.0.0.1:${farPort}`,
  "advertised.listeners": `PLAINTEXT://${near},FAR://${far}`,
  "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,FAR:PLAINTEXT",
}));

await bench.run(
  `$KQ topic create $(seq -f t%g ${TOPIC_COUNT}) big -p 3 --timeout 2m`,
);
const producer = createProducer({ "bootstrap.servers": bench.address });
let offsets = "";
for (let number = 1; number <= TOPIC_COUNT; number++) {
  for (let partition = 0; partition < 3; partition++) {
    offsets += `g${Math.ceil(number / 2)},t${number},${partition},2\n`;
    for (let i = 0; i < 5; i++) {
      producer.sendNoWait({ topic: `t${number}`, partition, value: '{"n":1}' });
    }
  }
}
await producer.close();
await Deno.writeTextFile(`${bench.work}/offsets.csv`, offsets);
await bench.run("$KQ offset import $WORK/offsets.csv --execute --timeout 2m");
await bench.run(
  `seq -f %0499g ${
    2000 * FILE_MB
  } >$WORK/lines && $KQ produce big $WORK/lines && $KQ export >$WORK/all.yaml`,
);

async function secondsOf(command: string): Promise<number> {
  // The doctor may have findings on such a broker.
  const tolerated = command === "doctor" ? " || [ $? = 1 ]" : "";
  // A slow command is a row that misses its target, and does not end the run.
  const timeout = command.startsWith("kafka-") ? "120000" : "2m";
  const { wallS } = await bench.run(
    `$KQ ${command} --bootstrap-server ${far} --timeout ${timeout}${tolerated}`,
    LINE_COUNTS[command],
  );
  console.error(`${wallS.toFixed(1)} s: ${command}`);
  return wallS;
}

const rows: Row[] = [];
for (const command of COMMANDS) {
  rows.push({
    figure: `\`${command.replaceAll("$WORK/", "")}\`, s`,
    kq: await secondsOf(command),
    kafka: null,
    most: COMMAND_S_MAX,
  });
}
rows.push({
  figure: "produce to one partition, MB/s",
  kq: FILE_MB / await secondsOf(LOAD),
  kafka: FILE_MB / await secondsOf(`${LOAD} -X batch.size=16384`),
  bound: [">=", 10],
});
printTable(rows, "batch.size=16384");
