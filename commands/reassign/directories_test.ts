// Reassignment plans also move replicas between a broker's log directories.

import { deepEqual, equal, match } from "node:assert/strict";
import {
  runCommand,
  startTestBroker,
} from "../../core/testing/fixtures/command_world.ts";
import { ALL_COMMANDS } from "../../core/testing/scenarios/commands/terminal.ts";

Deno.test("a plan may name log directories", async () => {
  const folder = await Deno.makeTempDir({ prefix: "kq-directories-" });
  const paths = [`${folder}/a`, `${folder}/b`];
  const broker = await startTestBroker(paths.join(), [
    ...["--override", "broker.id=1"],
    // Only a move of empty logs completes.
    ...["--override", "replica.alter.log.dirs.io.max.bytes.per.second=1"],
  ]);
  const kq = async (...argv: string[]) => {
    const { exitCode, stdout, stderr } = await broker.kq(argv);
    equal(exitCode, 0, stderr);
    return stdout;
  };
  await kq("topic", "create", "t", "-p", "2");
  const planTo = (path: string) =>
    JSON.stringify({
      partitions: [0, 1].map((partition) => ({
        topic: "t",
        partition,
        replicas: [1],
        log_dirs: [path],
      })),
    });
  const run = (command: string, path: string) =>
    broker.kq(["reassign", command, "-"], { stdin: planTo(path) });
  for (const path of paths) {
    const moved = await run("execute", path);
    equal(moved.exitCode, 0, moved.stderr);
    const rows = JSON.parse(await kq("log", "dirs", "t", "-o", "json"));
    deepEqual(
      rows.map(({ directory }: { directory: string }) => directory),
      [path, path],
    );
    equal((await run("verify", path)).exitCode, 0);
  }
  const elsewhere = await run("verify", paths[0]);
  equal(elsewhere.exitCode, 1);
  match(
    elsewhere.stderr,
    /: t-0: no reassignment is in progress, and the log directories differ/,
  );
  const missing = await run("execute", `${folder}/c`);
  equal(missing.exitCode, 4);
  match(missing.stderr, /: t-0: broker 1 has no log directory \S+\/c /);
  equal((await run("cancel", paths[1])).exitCode, 0);
  const records = `${"x".repeat(500_000)}\n`.repeat(16);
  await broker.kq(["produce", "t"], { stdin: records });
  const plan = `${folder}/plan.json`;
  await Deno.writeTextFile(plan, planTo(paths[0]));
  await kq("reassign", "execute", plan, "--detach");
  const cancelled = await runCommand([
    ...["kafka-reassign-partitions.sh", "--bootstrap-server", broker.address],
    ...["--cancel", "--reassignment-json-file", plan],
  ], { table: ALL_COMMANDS });
  match(
    cancelled.stdout,
    /cancelled the move of t-\d on broker 1; it stays in \S+\/b\n/,
  );
  match(
    (await run("verify", paths[0])).stderr,
    /no reassignment is in progress/,
  );
  await broker.stop();
  await Deno.remove(folder, { recursive: true });
});
