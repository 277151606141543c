// Prints kq doctor's findings, for people or for programs.

import type { CommandContext } from "../cli/command.ts";
import type { OutputFormat } from "../cli/args/flags.ts";
import { printable, printRows } from "../cli/formats/rows.ts";
import type { Outcome } from "./check.ts";

/** A thousand topics with one fault or note must not hide the next check. */
const LINES_MAX = 5;
/** Up to this many notes of a check are all shown: those of a takeover each have another subject. */
const UNCUT_NOTES_MAX = 20;

export function isUnwell({ status }: Outcome): boolean {
  return status === "found" || status === "failed";
}

/** The problem, its impact and its fix. A check that has failed has only its reason. */
export function findingText({ what, why, mend: fix }: Outcome): string {
  return fix === null ? `${what}` : `${what}; ${why}. Fix: ${fix}`;
}

/** An outcome as JSON has it. @param edit Is applied to its texts. */
export function outcomeRow(
  { check, status, what, why, mend: fix }: Outcome,
  edit: (text: string) => string = (text) => text,
): Outcome {
  return {
    check,
    status,
    what: what && edit(what),
    why: why && edit(why),
    mend: fix && edit(fix),
  };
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
        : outcomes.map((outcome) => outcomeRow(outcome)),
    });
  }
  const having = (wanted: Outcome["status"]) =>
    outcomes.filter(({ status }) => status === wanted);
  const skipped = having("skipped");
  // A script's output keeps its form; a person must not take a note for a finding.
  const mark = out.isTerminal ? " (note)" : "";
  const isWide = format === "wide";
  const showsMeasurements = isWide ||
    outcomes.every(({ check }) => check === outcomes[0].check);
  const lines = [
    ...linesByCheck(
      having("found"),
      isWide ? Infinity : LINES_MAX,
      "",
      findingText,
    ),
    ...reasonLines("could not check", having("failed")),
    ...linesByCheck(
      having("ok").filter(({ what, isMeasurement }) =>
        what && (showsMeasurements || !isMeasurement)
      ),
      isWide ? Infinity : UNCUT_NOTES_MAX,
      mark,
      ({ what }) => `${what}`,
    ),
  ];
  for (const line of lines) await out.line(printable(line));
  await out.finish();
  for (const line of reasonLines("skipped", skipped)) note(printable(line));
  note(summaryOf(outcomes));
}

/** Counts each check once. One that lacks a permission has not run, but still fails the command. */
function summaryOf(outcomes: readonly Outcome[]): string {
  const counts = { passed: 0, failed: 0, skipped: 0, denied: 0 };
  for (const rows of Map.groupBy(outcomes, ({ check }) => check).values()) {
    if (rows.some((row) => isUnwell(row) && !row.isDenied)) counts.failed++;
    else if (rows.every(({ status }) => status === "ok")) counts.passed++;
    else {
      counts.skipped++;
      if (rows.some((row) => row.isDenied)) counts.denied++;
    }
  }
  const { passed, failed, skipped, denied } = counts;
  return `checks: ${passed} passed, ${failed} failed, ${skipped} skipped` +
    (denied > 0 ? ` (${denied} for lack of permission)` : "");
}

/** A check with more than `uncutMax` outcomes shows only the first few. */
function linesByCheck(
  outcomes: readonly Outcome[],
  uncutMax: number,
  mark: string,
  textOf: (outcome: Outcome) => string,
): string[] {
  return [...Map.groupBy(outcomes, ({ check }) => check)].flatMap(
    ([check, rows]) => {
      const countMax = rows.length > uncutMax ? LINES_MAX : uncutMax;
      const lines = rows.slice(0, countMax).map(textOf);
      if (rows.length > countMax) {
        lines.push(`and ${rows.length - countMax} more (-o wide)`);
      }
      return lines.map((line) => `${check}${mark}: ${line}`);
    },
  );
}

/** One line per reason, because an unresponsive broker blocks most checks. */
function reasonLines(verb: string, outcomes: readonly Outcome[]): string[] {
  return [...Map.groupBy(outcomes, ({ what }) => what)].map(([reason, rows]) =>
    `${verb} ${rows.map(({ check }) => check).join(", ")}: ${reason}`
  );
}
