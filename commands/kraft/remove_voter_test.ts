import { doesNotMatch, equal, match } from "node:assert/strict";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import {
  CONTROLLER_PORT,
  withKraftWorld,
} from "../../core/testing/fixtures/kraft_world.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { run } from "../../core/tools/cli/run.ts";
import { kafkaScripts } from "../kafka_scripts/mod.ts";
import { commands } from "../mod.ts";

await loadLazyModules();

const BOTH = "broker,controller";
const REMOVE = "kraft remove-voter";
const SCRIPT =
  `kafka-metadata-quorum.sh remove-controller --controller-directory-id ${
    "A".repeat(22)
  } --controller-id`;

for (
  const [title, line, isTyped, exitCode] of [
    ["asks at a prompt", REMOVE, true, ExitCode.REFUSED],
    ["only warns with --yes", `${REMOVE} --yes`, true, ExitCode.DONE],
    ["needs --yes in a script", REMOVE, false, ExitCode.USAGE],
    ["only warns as Kafka's tool", SCRIPT, true, ExitCode.DONE],
  ] as const
) {
  Deno.test(`removing the voter between the ends of a cut link ${title}`, () =>
    withKraftWorld({ 1: BOTH, 2: BOTH, 3: BOTH }, async (world) => {
      world.settingsOf = () => ({
        "cluster.id": "same",
        "controller.quorum.voters": "",
        "controller.quorum.bootstrap.servers": "n1:9093,n2:9093,n3:9093",
      });
      await world.start();
      await world.untilSettled();
      const leaderId = world.leaderId()!;
      const [a, b] = world.ids.filter((id) => id !== leaderId);
      const { net } = world.machine(a);
      net.blockPort(`n${a}`, `n${b}`, CONTROLLER_PORT);
      net.blockPort(`n${b}`, `n${a}`, CONTROLLER_PORT);
      const remove = async (id: number): Promise<[number, string]> => {
        const process = new FakeProcess({
          env: { KQ_BOOTSTRAP_SERVER: "n1:9092" },
          stdin: "n\n",
          stdinIsTerminal: isTyped,
        });
        process.stderrIsTerminal = isTyped;
        const code = await run(`${line} ${id}`.split(" "), {
          host: world.host,
          process,
          table: [...kafkaScripts, ...commands],
        });
        return [code, process.stderr];
      };
      const [code, stderr] = await remove(leaderId);
      match(stderr, /warning: .* cannot all reach each other/);
      equal(stderr.includes("Continue?"), exitCode === ExitCode.REFUSED);
      equal(code, exitCode, stderr);
      if (exitCode !== ExitCode.DONE) {
        const [code, stderr] = await remove(a);
        doesNotMatch(stderr, /warning/);
        equal(code, ExitCode.DONE, stderr);
      }
      net.heal();
    }));
}
