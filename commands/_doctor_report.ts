// What kq doctor has found, for a person or for a program.

import type { CommandContext } from "../core/cli/command.ts";
import type { OutputFormat } from "../core/cli/flags.ts";
import { printable, printRows } from "../core/cli/rows.ts";
import type { Outcome } from "./_doctor_check.ts";

/** A thousand topics with one fault must not hide the next check. */
const LINES_MAX = 5;

export function isUnwell({ status }: Outcome): boolean {
  return status === "found" || status === "failed";
}

export async function printReport(
  { out, note }: CommandContext,
  format: OutputFormat,
  outcomes: readonly Outcome[],
): Promise<void> {
  const unwell = Map.groupBy(outcomes.filter(isUnwell), ({ check }) => check);
  if (format !== "table" && format !== "wide") {
    return await printRows(out, format, {
      columns: ["check", "status", "what", "why", "mend"]
        .map((field) => ({ field })),
      nameField: "check",
      rows: format === "name"
        ? [...unwell.values()].map(([first]) => first)
        : outcomes,
    });
  }
  for (const [check, rows] of unwell) {
    const shown = format === "wide" ? rows : rows.slice(0, LINES_MAX);
    for (const row of shown) await out.line(printable(lineOf(row)));
    const more = rows.length - shown.length;
    if (more > 0) await out.line(`${check}: and ${more} more (-o wide)`);
  }
  await out.flush();
  const skipped = outcomes.filter(({ status }) => status === "skipped");
  for (const [why, rows] of Map.groupBy(skipped, ({ what }) => what)) {
    const checks = rows.map(({ check }) => check).join(", ");
    note(printable(`skipped ${checks}: ${why}`));
  }
  const passed = outcomes.filter(({ status }) => status === "ok").length;
  const others = new Set(skipped.map(({ check }) => check)).difference(unwell);
  note(`checks: ${passed} well, ${unwell.size} not, ${others.size} skipped`);
}

function lineOf({ check, status, what, why, mend }: Outcome): string {
  return status === "failed"
    ? `${check}: could not be checked: ${what}`
    : `${check}: ${what}; ${why}. To mend: ${mend}`;
}
