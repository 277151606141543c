// Gives the flags of `consume --output-dir` to the export.

import type { OutputFormat } from "../../core/tools/cli/args/flags.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { openExport } from "../../core/tools/export/open_export.ts";
import type { GroupSink } from "../../core/tools/sinks/group_sink.ts";
import type { MemberCalls } from "../../core/tools/sinks/member_calls.ts";
import { recordPrinter } from "../../core/tools/sinks/record_printer.ts";
import type { FileDestination } from "./_destination.ts";
import type { ReadJob } from "./_read_job.ts";

export function openFileSink(
  context: CommandContext,
  calls: MemberCalls,
  { flags, printerFor, contents }: ReadJob,
  destination: FileDestination,
): Promise<GroupSink> {
  return openExport(context, calls, {
    ...destination,
    contents,
    keepsBytes: flags.decode === "none",
    async printersOf(format) {
      if (format === "parquet") {
        const { parquetFilePrinter } = await import("./_parquet_printer.ts");
        return (out) => parquetFilePrinter(out, flags);
      }
      return format === flags.output
        ? printerFor
        : (out) => recordPrinter(out, format as OutputFormat, "%v\\n");
    },
  });
}
