// Writes records as the rows of Parquet files.

import { decodeUtf8Lossy } from "../../core/platform/base/bytes.ts";
import {
  BIGINT,
  BYTES,
  type Field,
  INT,
  type Row,
  STRING,
  TIMESTAMP,
} from "../../core/processing/values/sql_type.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import type { PrintedRecord } from "../../core/tools/cli/formats/printed_record.ts";
import { ParquetEncoder } from "../../core/processing/sql/parquet/parquet_writer.ts";
import { ParquetOutput } from "../../core/tools/sql_shell/parquet_output.ts";
import type { ConsumeFlags } from "./_flags.ts";
import type {
  PrinterOutput,
  RecordPrinter,
} from "../../core/tools/sinks/record_printer.ts";

const HEADER = {
  kind: "STRUCT",
  fields: [{ name: "key", type: STRING }, { name: "value", type: BYTES }],
} as const;

/** Decoded keys and values are written as strings. */
function tableOf(
  flags: ConsumeFlags,
): { columns: Field[]; rowOf(record: PrintedRecord): Row } {
  const decode = flags.decode ?? (flags.schema && "value");
  const [isKeyText, isValueText] = (["key", "value"] as const).map((side) =>
    decode === side || decode === "both" || flags[`${side}-type`] !== undefined
  );
  return {
    columns: [
      { name: "topic", type: STRING },
      { name: "partition", type: INT },
      { name: "offset", type: BIGINT },
      { name: "timestamp", type: TIMESTAMP },
      { name: "key", type: isKeyText ? STRING : BYTES },
      { name: "value", type: isValueText ? STRING : BYTES },
      { name: "headers", type: { kind: "ARRAY", item: HEADER } },
    ],
    rowOf: ({ topic, partition, offset, timestampMs, key, value, headers }) => [
      topic,
      partition,
      BigInt(offset),
      timestampMs < 0 ? null : timestampMs,
      key && isKeyText ? decodeUtf8Lossy(key) : key,
      value && isValueText ? decodeUtf8Lossy(value) : value,
      headers.map(({ key, value }) => [key, value]),
    ],
  };
}

/** Writes to `--output-to`, or to standard output. */
export async function parquetPrinter(
  context: CommandContext,
  flags: ConsumeFlags,
): Promise<RecordPrinter & { close(): Promise<void> }> {
  const { columns, rowOf } = tableOf(flags);
  const to = flags["output-to"];
  const output = await ParquetOutput.open(context, to, columns, true);
  return {
    isAtomic: true,
    print: (record) => output.add(rowOf(record)),
    end: () => output.end(),
    close: () => output.close(),
  };
}

/** Writes one file to `out`. */
export function parquetFilePrinter(
  out: PrinterOutput,
  flags: ConsumeFlags,
): RecordPrinter {
  const { columns, rowOf } = tableOf(flags);
  const encoder = new ParquetEncoder(columns, true);
  return {
    heldBytes: () => encoder.heldBytes,
    print(record) {
      const bytes = encoder.add(rowOf(record));
      if (bytes === null) return;
      out.buffer.bytes(bytes);
      return out.sendIfFull();
    },
    end: () => Promise.resolve(out.buffer.bytes(encoder.finish())),
  };
}
