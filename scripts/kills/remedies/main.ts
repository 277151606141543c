// Runs the rows of the table of remedies that use real processes. `scripts/checks/remedies` starts it.

import { asError } from "../../../core/client/client_error.ts";
import { runRemedy } from "../../../core/testing/scenarios/remedies/remedy.ts";
import { REMEDIES } from "../../../core/testing/scenarios/remedies/table.ts";
import { ProcessMachines } from "./process_machines.ts";

const pattern = new RegExp(Deno.args[0] ?? "");
const rows = REMEDIES.filter(({ name, runsOn }) =>
  runsOn !== undefined && pattern.test(name)
);
let failedCount = 0;
for (const row of rows) {
  await using machines = new ProcessMachines();
  try {
    await runRemedy(row, machines);
    console.log(`ok   ${row.name}`);
  } catch (error) {
    failedCount++;
    console.log(`FAIL ${asError(error).message}`);
  }
}
console.log(
  `${rows.length - failedCount} passed, ${failedCount} failed, 0 skipped`,
);
Deno.exit(failedCount === 0 && rows.length > 0 ? 0 : 1);
