// Runs the examples of one page of the manual, in the scene that the page assumes.

import { ok } from "node:assert/strict";
import { existsSync } from "node:fs";
import { basename } from "node:path/posix";
import { read } from "../manual.ts";
import { withOrders } from "./setups.ts";
import { Shell } from "./shell.ts";
import { matches, type Step, stepsOf } from "./steps.ts";

/** Lines, and the script that runs the same command with its own arguments. */
export const ELSEWHERE: readonly (readonly [RegExp, string])[] = [
  [/^(npm install|sudo |kq run )/, "scripts/packaging/installed"],
  // Apache Kafka's jars come without its scripts, so this starts and signals their class.
  [/^bin\/kafka-server-/, "scripts/checks/kraft-round-trip"],
  [/^docker /, "scripts/packaging/trials/docker.sh"],
  [/^[a-z-]+\.sh /, "scripts/checks/runbooks"],
  [/^kq kraft export/, "scripts/checks/kraft-round-trip"],
  [/^kq broker start server\.properties/, "scripts/checks/kraft-round-trip"],
  // The scene starts these nodes, because each waits for the others.
  [/^kq broker start \/etc\/kq\//, "scripts/docs/examples/setups.ts"],
  [/^kq cluster start/, "commands/cluster/start_test.ts"],
  [
    /^kq (cluster recover|coordinator restore)/,
    "scripts/checks/disaster-recovery",
  ],
  [/^kq streams (run|reset) /, "commands/streams/streams_test.ts"],
  [/^kq streams state /, "commands/streams/state_test.ts"],
  [/^kq streams status /, "scripts/released/scenarios/streams.ts"],
];

/** The steps of a page that no other script runs. */
export function stepsToRun(path: string): Step[] {
  return stepsOf(read(path)).filter(({ command, checkedBy }) =>
    checkedBy === null && !ELSEWHERE.some(([pattern]) => pattern.test(command))
  );
}

/** A page without a file in scenes/ gets a broker with a record in `orders`. */
async function setUp(path: string, shell: Shell): Promise<void> {
  const name = basename(path, ".md").toLowerCase().replaceAll("-", "_");
  const url = new URL(`scenes/${name}.ts`, import.meta.url);
  await (existsSync(url) ? (await import(url.href)).scene : withOrders)(shell);
}

export interface PageResult {
  /** The real output of each step whose transcript shows something else. */
  readonly differing: Map<Step, string[]>;
  readonly failures: string[];
}

/** @param scene Replaces the page's own scene. */
export async function runPage(
  path: string,
  scene: (shell: Shell) => Promise<unknown> = (shell) => setUp(path, shell),
): Promise<PageResult> {
  const steps = stepsToRun(path);
  if (steps.length === 0) return { differing: new Map(), failures: [] };
  await using shell = new Shell();
  await scene(shell);
  return await runSteps(steps, shell);
}

export async function runSteps(
  steps: readonly Step[],
  shell: Shell,
): Promise<PageResult> {
  const result: PageResult = { differing: new Map(), failures: [] };
  for (const [index, step] of steps.entries()) {
    const { command, shown } = step;
    const file = /^cat ([\w./-]+)$/.exec(command)?.[1];
    if (
      file !== undefined && shown?.length &&
      !existsSync(`${shell.work}/${file}`)
    ) {
      shell.write(file, shell.localize(`${shown.join("\n")}\n`));
      continue;
    }
    const { exitCode, output } = await shell.execute(command);
    const mayFail = steps[index + 1]?.command === "echo $?" ||
      // Without --only, doctor's findings depend on the machine.
      /^kq doctor(?!.*--only)/.test(command) && exitCode === 1;
    const lines = output.trim() === "" ? [] : output.trimEnd().split("\n");
    if (exitCode !== 0 && !mayFail) {
      result.failures.push(`${command}: exit code ${exitCode}\n${output}`);
      // The later steps would run in the wrong state, and a refresh would publish their output.
      break;
    } else if (shown !== null && !matches(shown, lines, shell.masks)) {
      result.differing.set(step, lines);
    }
  }
  return result;
}

/** Fails if an example of the page fails, or has other output than the page shows. */
export async function checkPage(path: string): Promise<void> {
  const { differing, failures } = await runPage(path);
  for (const [{ command, outputLine }, output] of differing) {
    failures.push(
      `${path}:${outputLine} shows other output; if this is right, run scripts/docs/refresh:\n$ ${command}\n${
        output.join("\n")
      }`,
    );
  }
  ok(failures.length === 0, failures.join("\n\n"));
}
