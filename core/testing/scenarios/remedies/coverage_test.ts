// Every documented incident has a row in the table of remedies.

import { deepEqual, ok } from "node:assert/strict";
import {
  findingsWithCommands,
  incidentSections,
  readSource,
  runbooks,
} from "./sources.ts";
import { REMEDIES, TESTED_ELSEWHERE } from "./table.ts";

Deno.test("every section of troubleshooting.md and disaster-recovery.md has a row", () => {
  const covered = new Set(REMEDIES.map(({ sections }) => sections?.[0]));
  deepEqual(incidentSections().filter((section) => !covered.has(section)), []);
});

Deno.test("every runbook has a row", () => {
  deepEqual(
    runbooks().filter((file) => !REMEDIES.some(({ name }) => name === file)),
    [],
  );
});

Deno.test("every finding of health and doctor that prints a command has a row", () => {
  for (const [, test] of TESTED_ELSEWHERE) readSource(test);
  const covered = [
    ...REMEDIES.flatMap(({ findings = [] }) => findings),
    ...TESTED_ELSEWHERE.map(([finding]) => finding),
  ];
  const withoutRow = findingsWithCommands();
  for (const finding of covered) {
    ok(withoutRow.includes(finding), `kq no longer prints ${finding}`);
    withoutRow.splice(withoutRow.indexOf(finding), 1);
  }
  deepEqual(withoutRow, []);
});
