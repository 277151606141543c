// An operator who follows the plan of a `kq coordinator` command to the letter. Everything comes
// from the printed text, and a step that it does not understand is an error.

import { equal, fail, ok } from "node:assert/strict";
import { splitLine } from "../../../tools/cli/args/completion_shells.ts";
import type { PlanStep } from "../../../tools/zookeeper/plan_steps.ts";
import type { CommandResult } from "../../fixtures/command_world.ts";

/** The machines of an ensemble, simulated or real. */
export interface Machines {
  /** The servers that have a `zoo.cfg`. */
  configuredIds(): number[];
  readConfig(id: number): string[];
  writeConfig(id: number, lines: readonly string[]): void;
  writeDataFile(id: number, name: string, text: string): void;
  /** Starts a server with these arguments of kq, or else as it was last started. */
  start(id: number, argv?: readonly string[]): Promise<void>;
  stop(id: number): Promise<void>;
  isLeader(id: number): Promise<boolean>;
  /** Runs a command on the operator's machine. */
  kq(argv: readonly string[]): Promise<CommandResult>;
  /** Whether a client's next write succeeds, after an election if need be. */
  acceptsWrites(): Promise<boolean>;
}

const SETTINGS = /remove server\.N and dynamicConfigFile, and set: (.*)/;

/**
 * Follows the steps. The ensemble must accept writes after each of them, and also while a
 * restarting server is down, unless the step announces an outage.
 *
 * @returns The number of announced outages.
 */
export async function followPlan(
  machines: Machines,
  plan: readonly PlanStep[],
): Promise<number> {
  const steps = [...plan];
  let outageCount = 0;
  for (let step = steps.shift(); step !== undefined; step = steps.shift()) {
    const { action, what } = step;
    // A standalone server has no id.
    const id = step.server ?? machines.configuredIds()[0];
    const name = `${action} ${id}: ${what}`;
    const defers = what.includes(
      "if it is the leader, do the restarts that follow first",
    );
    if (
      defers && steps[0]?.action === "restart" && await machines.isLeader(id)
    ) {
      steps.splice(1, 0, step);
      continue;
    }
    const commands = /: (kq .*)/.exec(what)?.[1].split(" && ").map((line) =>
      splitLine(line).words.slice(1)
    ) ?? [];
    if (action === "configure") {
      configure(machines, step);
    }
    if (action === "start") {
      await machines.start(id, commands.pop());
    }
    if (action === "stop" || action === "restart") {
      await machines.stop(id);
    }
    if (action === "restart") {
      if (what.includes("no quorum while")) {
        outageCount++;
      } else ok(await machines.acceptsWrites(), `no quorum during ${name}`);
      await machines.start(id);
    }
    for (const argv of commands) {
      const { exitCode, stderr } = await machines.kq(argv);
      equal(exitCode, 0, `${name}\n${stderr}`);
    }
    ok(await machines.acceptsWrites(), `no quorum after ${name}`);
  }
  return outageCount;
}

function configure(machines: Machines, { server, what }: PlanStep): void {
  const file = /(?:write (\d+) to the|create the empty) file (\w+) in dataDir/
    .exec(what);
  if (file !== null) {
    return machines.writeDataFile(server!, file[2], file[1] ?? "");
  }
  const settings = SETTINGS.exec(what)?.[1].split(" ") ??
    fail(`unknown step: ${what}`);
  const keys = [
    "server.",
    "dynamicConfigFile",
    ...settings.map((line) => line.split("=")[0]),
  ];
  const edited = (id: number): string[] => [
    ...machines.readConfig(id).filter((line) =>
      !keys.some((key) => line.startsWith(key))
    ),
    ...settings,
  ];
  const ids = machines.configuredIds();
  if (what.includes("copy a member's zoo.cfg")) {
    machines.writeConfig(server!, edited(ids[0]));
  } else for (const id of ids) machines.writeConfig(id, edited(id));
}
