// A stream application run by `kq streams run` on a broker, and killed while it is
// processing.

import { fileURLToPath } from "node:url";
import { deepStrictEqual, match, strictEqual } from "node:assert/strict";
import { decodeUtf8 } from "../../core/platform/base/bytes.ts";
import { createAdmin, createConsumer, createProducer } from "../../library.ts";
import { freePorts } from "../../core/testing/free_ports.ts";
import { RunningKq } from "../../core/testing/running_kq.ts";

const EXAMPLE = fileURLToPath(
  new URL("../../examples/exactly_once_copy.ts", import.meta.url),
);
const ORDERS = 2000;

Deno.test("the example that copies exactly once does so under kill -9", async () => {
  const folder = Deno.makeTempDirSync();
  const server = `127.0.0.1:${freePorts()}`;
  const broker = new RunningKq([
    ...["broker", "start", "--override", `listeners=PLAINTEXT://${server}`],
    ...["--override", `log.dirs=${folder}/data`],
    ...["--override", "group.initial.rebalance.delay.ms=0"],
  ]);
  await broker.until(/ready on/);
  const copier = () =>
    new RunningKq([
      ...["streams", "run", EXAMPLE, "-b", server],
      ...["--override", `state.dir=${folder}/state`],
    ]);
  const config = { "bootstrap.servers": server };
  const admin = createAdmin(config);
  await admin.createTopics([{ name: "orders" }, { name: "checked-orders" }]);
  admin.close();
  const producer = createProducer(config);
  const first = copier();
  const feeding = (async () => {
    for (let i = 0; i < ORDERS; i++) {
      const value = JSON.stringify({ customer: `c${i}`, amount: i % 10 });
      await producer.send({ topic: "orders", key: `${i}`, value });
    }
  })();
  await first.until(/order-check ready on/);
  await read(config, 100);
  await first.stop("SIGKILL");
  const second = copier();
  await feeding;
  await producer.close();
  const copied = await read(config, ORDERS * 0.9);
  deepStrictEqual(
    copied,
    Array.from({ length: ORDERS }, (_, i) => i).filter((i) => i % 10 > 0),
  );
  strictEqual(await second.stop(), 0);
  match(second.output, /^order-check: not running/m);
  match(second.output, /^\S+Z INFO order-check: pending shutdown/m);
  await broker.stop();
  Deno.removeSync(folder, { recursive: true });
});

/** The keys of the committed records, once there are enough of them. */
async function read(
  config: Record<string, string>,
  count: number,
): Promise<number[]> {
  const consumer = createConsumer({
    ...config,
    "isolation.level": "read_committed",
  });
  consumer.assign([{ topic: "checked-orders", partition: 0 }]);
  consumer.seekToBeginning();
  const keys: number[] = [];
  while (keys.length < count) {
    for (const { records } of await consumer.poll(1000)) {
      keys.push(...records.map(({ key }) => Number(decodeUtf8(key!))));
    }
  }
  consumer.close();
  return keys;
}
