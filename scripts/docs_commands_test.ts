// The table of Apache Kafka's scripts in docs/commands.md: each kq command in it works as
// written, in that order.

import { deepStrictEqual, ok } from "node:assert/strict";
import { runCommand } from "../core/testing/fixtures/command_world.ts";
import { startBroker, startCoordinator } from "./released/outcomes.ts";

/** The test itself starts these servers and sends these signals. */
const SERVERS = /^(kq broker start|kq coordinator start|kill) /;

Deno.test("kq's commands beside Kafka's scripts work as shown", async () => {
  const page = await Deno.readTextFile(
    new URL("../docs/commands.md", import.meta.url),
  );
  const lines = [
    ...page.matchAll(/^\| `(?:kafka|zookeeper)-.*\| `(.*)` +\|$/gm),
  ]
    .map(([, line]) => line).filter((line) => !SERVERS.test(line));
  ok(lines.length >= 20);
  // Other tables are about the same topic.
  const isDeletion = (line: string) => line.startsWith("kq topic delete ");
  lines.sort((a, b) => Number(isDeletion(a)) - Number(isDeletion(b)));

  const work = await Deno.makeTempDir({ prefix: "kq-docs-" });
  await Deno.writeTextFile(
    `${work}/offsets.json`,
    '{"partitions": [{"topic": "orders", "partition": 0, "offset": 0}]}',
  );
  await Deno.writeTextFile(
    `${work}/plan.json`,
    '{"partitions": [{"topic": "orders", "partition": 0, "replicas": [1]}]}',
  );
  const coordinator = await startCoordinator(`${work}/zk`);
  const broker = await startBroker(`${work}/kq-data`, [
    ...["--override", `zookeeper.connect=${coordinator.address}`],
    ...["--override", "broker.id=1"],
  ]);
  const failures: string[] = [];
  for (const line of lines) {
    const { exitCode, stderr } = await runCommand(
      line.split(" ").slice(1).map((word) =>
        word.replace(/^(kq-data|(offsets|plan)\.json)/, `${work}/$1`)
      ),
      {
        env: {
          KQ_BOOTSTRAP_SERVER: broker.address,
          KQ_ZOOKEEPER: coordinator.address,
        },
        stdin: "a\nb\n",
      },
    );
    if (exitCode !== 0) failures.push(`${line}: ${exitCode} ${stderr}`);
  }
  await broker.stop();
  await coordinator.stop();
  await Deno.remove(work, { recursive: true });
  deepStrictEqual(failures, []);
});
