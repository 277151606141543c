// Prints kq doctor's findings, for people or for programs.

import type { CommandContext } from "../cli/command.ts";
import type { OutputFormat } from "../cli/args/flags.ts";
import { printable, printRows } from "../cli/formats/rows.ts";
import type { Outcome } from "./check.ts";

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
  const having = (wanted: Outcome["status"]) =>
    outcomes.filter(({ status }) => status === wanted);
  const skipped = having("skipped");
  const lines = [
    ...findingLines(having("found"), format === "wide" ? Infinity : LINES_MAX),
    ...reasonLines("could not check", having("failed")),
    ...having("ok").flatMap(({ check, what }) =>
      what ? `${check}: ${what}` : []
    ),
  ];
  for (const line of lines) await out.line(printable(line));
  await out.finish();
  for (const line of reasonLines("skipped", skipped)) note(printable(line));
  const passed = new Set(having("ok").map(({ check }) => check)).size;
  const others = new Set(skipped.map(({ check }) => check)).difference(unwell);
  note(
    `checks: ${passed} passed, ${unwell.size} failed, ${others.size} skipped`,
  );
}

function findingLines(found: readonly Outcome[], most: number): string[] {
  return [...Map.groupBy(found, ({ check }) => check)].flatMap(
    ([check, rows]) => {
      const lines = rows.slice(0, most).map(({ what, why, mend: fix }) =>
        `${what}; ${why}. Fix: ${fix}`
      );
      if (rows.length > most) {
        lines.push(`and ${rows.length - most} more (-o wide)`);
      }
      return lines.map((line) => `${check}: ${line}`);
    },
  );
}

/** One line a reason: a broker that does not answer is in the way of most checks. */
function reasonLines(verb: string, outcomes: readonly Outcome[]): string[] {
  return [...Map.groupBy(outcomes, ({ what }) => what)].map(([reason, rows]) =>
    `${verb} ${rows.map(({ check }) => check).join(", ")}: ${reason}`
  );
}
