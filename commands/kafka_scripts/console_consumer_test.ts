import { equal, match } from "node:assert/strict";
import { withBrokers } from "../../core/testing/fixtures/broker_world.ts";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";
import {
  ALL_COMMANDS,
  commandOf,
} from "../../core/testing/scenarios/commands/terminal.ts";

const LINE =
  "kafka-console-consumer.sh --bootstrap-server b1:9092 --topic t --partition 0 --timeout-ms 2000";

await loadLazyModules();
await commandOf(LINE).load();

Deno.test("--timeout-ms tells a late fetch response from a leader that hangs", () =>
  withBrokers(1, async (world) => {
    await world.createTopic("t", [1]);
    const { host } = world.zk;
    const consumeWithPause = (pauseMs: number) => {
      host.clock.after(1200, () => world.machines[0].stall(pauseMs));
      return runCommand(LINE.split(" "), { host, table: ALL_COMMANDS });
    };
    const late = await consumeWithPause(1000);
    equal(late.exitCode, 0, late.stderr);
    const hung = await consumeWithPause(3500);
    equal(hung.exitCode, 1);
    match(hung.stderr, /incomplete: its leader does not respond/);
  }));

Deno.test("--timeout-ms names the connection error if no broker can be reached", () =>
  withBrokers(1, async ({ zk: { host } }) => {
    const line = LINE.replace(":9092", ":9099").replace(" --partition 0", "");
    const { stderr } = await runCommand(line.split(" "), {
      host,
      table: ALL_COMMANDS,
    });
    match(stderr, /waiting: .*b1:9099/);
  }));
