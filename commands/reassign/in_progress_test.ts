// Plans skip the partitions that are being reassigned. A command whose goal needs them fails.

import { equal, match } from "node:assert/strict";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import { withKraftWorld } from "../../core/testing/fixtures/kraft_world.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";
import { createAdmin } from "../../core/client/admin.ts";

await loadLazyModules();

/** Runs a command, checks its exit code, and returns its standard error. */
type Expect = (exitCode: number, line: string) => Promise<string>;

/** The reassignment of t-0 from broker 3 to broker 2 waits, because broker 3 is offline. */
function duringReassignment(
  test: (expect: Expect) => Promise<void>,
): Promise<void> {
  return withKraftWorld(
    { 1: "broker,controller", 2: "broker", 3: "broker" },
    async (world) => {
      await world.start();
      await world.untilSettled();
      const expect: Expect = async (wanted, line) => {
        const { exitCode, stderr } = await runCommand(
          [...line.split(" "), "-b", "n1:9092"],
          { host: world.host },
        );
        equal(exitCode, wanted, `${line}: ${stderr}`);
        return stderr;
      };
      await expect(0, "topic create t --replica-assignment 3,2");
      await world.stop(3);
      const admin = createAdmin(world.host, { "bootstrap.servers": "n1:9092" });
      const [{ error }] = await admin.alterPartitionReassignments([
        { topic: "t", partition: 0, replicas: [2] },
      ]);
      admin.close();
      equal(error, null);
      await test(expect);
    },
  );
}

Deno.test("a replication factor that a reassignment in progress would miss is rejected", () =>
  duringReassignment(async (expect) => {
    match(
      await expect(3, "topic alter t --replication-factor 2"),
      /t-0 is being reassigned/,
    );
    await expect(0, "topic alter t --replication-factor 1");
    await expect(0, "topic create other -r 1");
    await expect(0, "topic alter other --replication-factor 2");
  }));

Deno.test("a plan is incomplete if a skipped partition misses its replication factor or brokers", () =>
  duringReassignment(async (expect) => {
    await expect(1, "reassign plan -r 2");
    await expect(1, "reassign plan --brokers 1");
    await expect(0, "reassign plan -r 2 --allow-partial");
    await expect(0, "reassign plan -r 1 --brokers 1,2");
    await expect(0, "reassign plan");
  }));

Deno.test("drain fails if a reassignment in progress leaves a replica on the broker", () =>
  duringReassignment(async (expect) => {
    for (const flag of [" --dry-run", " --detach", ""]) {
      match(
        await expect(1, `broker drain 2${flag}`),
        /t-0 will stay on broker 2/,
      );
    }
    await expect(0, "broker drain 3 --dry-run");
  }));
