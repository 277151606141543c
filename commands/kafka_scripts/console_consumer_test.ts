import { equal, match } from "node:assert/strict";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import { withBrokers } from "../../core/testing/fixtures/broker_world.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";
import {
  ALL_COMMANDS,
  commandOf,
} from "../../core/testing/scenarios/commands/terminal.ts";
import { run } from "../../core/tools/cli/run.ts";

const LINE =
  "kafka-console-consumer.sh --bootstrap-server b1:9092 --topic t --partition 0 --timeout-ms 2000";

await loadLazyModules();
await commandOf(LINE).load();

Deno.test("--timeout-ms tells a late fetch response from a leader that hangs", () =>
  withBrokers(1, async (world) => {
    await world.createTopic("t", [1]);
    const { host } = world.zk;
    const consumeWithPause = async (pauseMs: number) => {
      host.clock.after(1200, () => world.machines[0].stall(pauseMs));
      const process = new FakeProcess({});
      const exitCode = await run(LINE.split(" "), {
        host,
        process,
        table: ALL_COMMANDS,
      });
      return { exitCode, stderr: process.stderr };
    };
    const late = await consumeWithPause(1000);
    equal(late.exitCode, 0, late.stderr);
    const hung = await consumeWithPause(3500);
    equal(hung.exitCode, 1);
    match(hung.stderr, /incomplete: its leader does not respond/);
  }));
