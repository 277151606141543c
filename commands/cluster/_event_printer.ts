// Prints events. Their causes are sentences, which a table would squeeze into a narrow
// column, so the default format resembles a log.

import type { EventRecord } from "../../core/broker/features/console/rows.ts";
import { isCsv, type OutputFormat } from "../../core/tools/cli/args/flags.ts";
import { wrapCell } from "../../core/tools/cli/formats/fit_table.ts";
import {
  cellGuard,
  csvLine,
  printRows,
} from "../../core/tools/cli/formats/rows.ts";
import type { Output } from "../../core/tools/cli/output.ts";
import { escapeMatches, UNSEEN } from "../../core/platform/base/escapes.ts";

export type PrintEvents = (events: readonly EventRecord[]) => Promise<void>;

const COLUMNS =
  "time lastTime kind subject client broker reportedBy count cause".split(" ")
    .map((field) => ({ field }));
const INDENT = "    ";

/** @param isStream Whether the result is called repeatedly. */
export function eventPrinter(
  out: Output,
  format: OutputFormat,
  isStream: boolean,
): PrintEvents {
  let hasHeader = false;
  return async (events) => {
    if (format === "table") {
      for (const event of events) await out.line(eventText(out, event));
    } else if (isCsv(format) && hasHeader) {
      for (const event of events) {
        await out.line(csvLine(event, COLUMNS, cellGuard(out, format)));
      }
    } else if (events.length > 0 || !isStream) {
      await printRows(out, isStream && format === "json" ? "ndjson" : format, {
        columns: COLUMNS,
        nameField: "kind",
        rows: events,
      });
      hasHeader = true;
    }
    await out.flush();
  };
}

/** A pipe gets one line for each event, for grep. */
function eventText({ isTerminal, width }: Output, event: EventRecord): string {
  const { time, lastTime, kind, subject, client, count, partitions } = event;
  const second = (iso: string): string => iso.replace(/\.\d+Z$/, "Z");
  const repeats = partitions.length > 0 && kind !== "produce-slow"
    ? `${count} changes`
    : `${count} times until ${second(lastTime)}`;
  const head = escapeMatches(
    `${second(time)}  ${kind}  ${subject}${client ? `, client ${client}` : ""}`,
    UNSEEN,
  );
  const cause = escapeMatches(event.cause, UNSEEN) +
    (count > 1 ? ` [${repeats}]` : "");
  return isTerminal
    ? [head, ...wrapCell(cause, width - INDENT.length)].join(`\n${INDENT}`)
    : `${head}: ${cause}`;
}
