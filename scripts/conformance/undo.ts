// Makes a random change with each command that has --undo-file on three nodes of Apache Kafka 4.4,
// runs the undo, and compares the cluster's state. Then it checks the cost of unsetting a retention.
// The commands run from source in this process. KQ_SEED and KQ_ROUNDS select other and more changes.
//
// usage: scripts/deno run -A scripts/conformance/undo.ts

import { equal, match } from "node:assert/strict";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import { commandsWithUndo } from "../../core/testing/scenarios/commands/undo_cases.ts";
import { UndoTrial } from "../../core/testing/scenarios/commands/undo_trial.ts";
import { KraftCluster } from "../harness/brokers/kraft_cluster.ts";
import { UnavailableError } from "../harness/unavailable.ts";

const SEED = Number(Deno.env.get("KQ_SEED") ?? 1);
const ROUNDS = Number(Deno.env.get("KQ_ROUNDS") ?? 1);
/** Kafka has no trash; `checkWarnings` covers `topic delete`. */
const COMMANDS = (await commandsWithUndo()).filter((name) =>
  name !== "topic delete"
);

async function checkWarnings(bootstrap: string): Promise<void> {
  const kq = async (line: string, stdin?: string): Promise<string> => {
    const { exitCode, stderr } = await runCommand([
      ...line.split(" "),
      "-b",
      bootstrap,
      "--timeout=60s",
    ], { stdin });
    equal(exitCode, 0, stderr);
    return stderr;
  };
  await kq("topic create old -p 1 -c retention.ms=30d");
  const record = JSON.stringify({
    value: "v",
    timestamp: Date.now() - 10 * 86_400_000,
  });
  await kq("produce old -i ndjson", `${record}\n`.repeat(10));
  await kq("offset seek late old 4 --execute");
  match(
    await kq("config unset topic old retention.ms --dry-run"),
    /retention.ms=2d deletes about 10 records .* late \(6 records\)/,
  );
  match(
    await kq("config set broker default log.retention.ms=1 --dry-run"),
    /orders: .* deletes about 10 records/,
  );
  match(
    await kq("topic delete old --dry-run"),
    /cannot restore old, because this cluster has no trash/,
  );
  // Its only replica would keep a broker from being demoted.
  await kq("topic delete old --yes");
}

async function checkAll(directory: string): Promise<void> {
  await using cluster = await KraftCluster.start({
    directory,
    nodes: ["broker,controller", "broker", "broker"],
    settings: {
      "authorizer.class.name":
        "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "super.users": "User:ANONYMOUS",
      "log.retention.hours": "48",
      "offsets.topic.num.partitions": "1",
      "offsets.topic.replication.factor": "2",
      "share.coordinator.state.topic.num.partitions": "1",
      "share.coordinator.state.topic.replication.factor": "2",
      "share.coordinator.state.topic.min.isr": "1",
    },
  });
  using trial = new UndoTrial(
    denoHost(),
    cluster.bootstrap,
    `${directory}/undo.sh`,
  );
  await trial.fill(SEED);
  let failedCount = 0;
  const fail = (error: unknown): void => {
    failedCount++;
    console.log(`FAIL ${error}`);
  };
  await checkWarnings(cluster.bootstrap).catch(fail);
  const count = ROUNDS * COMMANDS.length;
  for (let index = 0; index < count; index++) {
    await trial.check(COMMANDS[index % COMMANDS.length], SEED * 10_000 + index)
      .catch(fail);
  }
  console.log(
    `${count + 1 - failedCount} passed, ${failedCount} failed, 0 skipped`,
  );
  Deno.exitCode = failedCount === 0 ? 0 : 1;
}

const directory = Deno.makeTempDirSync({ prefix: "kq-undo-" });
try {
  await checkAll(directory);
} catch (error) {
  if (!(error instanceof UnavailableError)) throw error;
  console.log(
    `${error.message}\n0 passed, 0 failed, ${COMMANDS.length} skipped`,
  );
} finally {
  Deno.removeSync(directory, { recursive: true });
}
