// `consume --count` and `--last`: printers that write only after all records have been read.

import type { OutputFormat } from "../../core/tools/cli/args/flags.ts";
import {
  detached,
  type PrintedRecord,
} from "../../core/tools/cli/formats/printed_record.ts";
import { printDocument } from "../../core/tools/cli/formats/rows.ts";
import type { Output } from "../../core/tools/cli/output.ts";
import type { RecordPrinter } from "../../core/tools/sinks/record_printer.ts";

/** Prints the number of records instead of the records. */
export function countPrinter(
  out: Output,
  output: OutputFormat | "text",
): RecordPrinter {
  let count = 0;
  return {
    isAtomic: true,
    print() {
      count++;
    },
    end: () =>
      printDocument(out, output === "text" ? "name" : output, { count }),
  };
}

/** Prints the `count` records with the highest timestamps, oldest first. */
export function newestPrinter(
  printer: RecordPrinter,
  count: number,
): RecordPrinter {
  const kept: PrintedRecord[] = [];
  const trim = () => kept.sort(byAge).splice(0, kept.length - count);
  return {
    isAtomic: true,
    print(record) {
      if (kept.push(detached(record)) >= 2 * count) trim();
    },
    async end() {
      trim();
      for (const record of kept) await printer.print(record);
      await printer.end();
    },
  };
}

function byAge(a: PrintedRecord, b: PrintedRecord): number {
  return a.timestampMs - b.timestampMs || a.offset - b.offset ||
    a.partition - b.partition || a.topic.localeCompare(b.topic);
}
