// How soon an empty broker responds, and its memory with many partitions and idle connections.
//
// usage: scripts/bench footprint [KQ]
// short: KQ_BENCH_ROUNDS=1 scripts/bench footprint

import { pause } from "../../core/testing/wait_until.ts";
import {
  type Broker,
  freePort,
  startKq,
  stopCleanly,
} from "../harness/brokers/single_broker.ts";
import { memoryMb, timed } from "../harness/probe.ts";
import { format, middle, printHead, printRow, ROUNDS } from "./report/table.ts";

const IDLE_CONNECTIONS = 10_000;
const PARTITIONS = 2000;
/** For the broker to accept the last connections. */
const SETTLE_MS = 2000;

const kq = Deno.args[0] ?? "dist/kq";

async function withBroker(
  measure: (broker: Broker) => number | Promise<number>,
): Promise<number> {
  await using stack = new AsyncDisposableStack();
  const directory = await Deno.makeTempDir({ prefix: "kq-bench-" });
  stack.defer(() => Deno.remove(directory, { recursive: true }));
  const broker = await startKq({ command: kq, port: freePort(), directory });
  stack.defer(() => stopCleanly(broker));
  return await measure(broker);
}

async function crowdedMb({ port, process }: Broker): Promise<number> {
  await timed(kq, [
    ...["topic", "create", "wide", "--partitions", String(PARTITIONS)],
    ...["-b", `127.0.0.1:${port}`],
  ]);
  using connections = new DisposableStack();
  for (let count = 0; count < IDLE_CONNECTIONS; count++) {
    connections.use(await Deno.connect({ hostname: "127.0.0.1", port }));
  }
  await pause(SETTLE_MS);
  return memoryMb(process.pid, "VmRSS");
}

// The first start unpacks a self-extracting file; it is not measured.
await timed(kq, ["version"]);
const startsMs: number[] = [];
for (let round = 0; round < ROUNDS; round++) {
  startsMs.push(await withBroker(({ startMs }) => startMs));
}
printHead("figure", kq);
printRow("start to the first Metadata response, ms", format(middle(startsMs)));
printRow(
  `MB with ${format(PARTITIONS)} partitions and ${
    format(IDLE_CONNECTIONS)
  } idle connections`,
  format(await withBroker(crowdedMb)),
);
