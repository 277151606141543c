// Runs the guide to changing an ensemble on simulated machines, and follows each plan that it shows.
// With KQ_REFRESH=1, it writes the commands' output to the page.

import { deepEqual, equal, ok } from "node:assert/strict";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";
import { followPlan } from "../../core/testing/scenarios/ensemble_plans/operator.ts";
import {
  RECONFIG_SETTINGS,
  SimMachines,
} from "../../core/testing/scenarios/ensemble_plans/sim_machines.ts";
import { type Step, stepsOf, withOutputs } from "./examples/steps.ts";
import { read, ROOT } from "./manual.ts";

const PAGE = "docs/operate/ensemble.md";
/** The member on whose machine the commands run. */
const MEMBER_ID = 3;

Deno.test(`the plans of ${PAGE} are current, and keep the quorum`, async () => {
  await loadLazyModules();
  const page = read(PAGE);
  const steps = stepsOf(page).filter(({ checkedBy }) =>
    checkedBy === "scripts/docs/ensemble_guide_test.ts"
  );
  ok(steps.length > 0);
  const outputs = new Map<Step, string[]>();
  const machines = new SimMachines(1, false);
  await machines.terminal.run(async () => {
    await machines.create([1, 2, 3], RECONFIG_SETTINGS);
    await machines.whileWriting(async () => {
      for (const step of steps) {
        const argv = step.command.split(" ").slice(1);
        const { exitCode, stdout, stderr } = await machines.kqOn(
          MEMBER_ID,
          argv,
        );
        equal(exitCode, 0, stderr);
        outputs.set(step, (stderr + stdout).trimEnd().split("\n"));
        if (argv.includes("status")) continue;
        const plan = await machines.kqOn(MEMBER_ID, [...argv, "-o", "json"]);
        equal(await followPlan(machines, JSON.parse(plan.stdout)), 0);
      }
    });
  });
  if (Deno.env.get("KQ_REFRESH") === "1") {
    return Deno.writeTextFileSync(ROOT + PAGE, withOutputs(page, outputs));
  }
  for (const [{ shown }, output] of outputs) deepEqual(shown, output);
});
