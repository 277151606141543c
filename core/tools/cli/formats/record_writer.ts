// Formats records as bytes according to a format.

import type { Int64 } from "../../../platform/base/int64.ts";
import {
  encodeBase64,
  encodeHex,
  encodeUtf8,
} from "../../../platform/base/bytes.ts";
import { type PrintedRecord, withContent } from "./printed_record.ts";
import {
  type BytesField,
  type BytesForm,
  type FormatPart,
  type NumberField,
  type NumberForm,
  parseRecordFormat,
} from "./record_format.ts";
import { formatStrftime } from "./strftime.ts";
import { PrintBuffer } from "../print_buffer.ts";
import { CONTROLS, escapeBytes } from "./terminal_escapes.ts";
import { writeJsonBytes } from "./quoted_bytes.ts";

/** Adds a formatted record to a buffer. */
export type RecordWriter = (out: PrintBuffer, record: PrintedRecord) => void;

/**
 * Builds the writer of a format once, for any number of records.
 *
 * @throws {UsageError} If the format is invalid.
 */
export function recordWriter(format: string): RecordWriter {
  const parts = parseRecordFormat(format);
  return (out, record) => writeParts(out, parts, record);
}

/** As `recordWriter`, with the control characters of records as escapes. Those of the format stay. */
export function terminalRecordWriter(format: string): RecordWriter {
  const parts = parseRecordFormat(format), field = new PrintBuffer();
  return (out, record) => {
    for (const part of parts) {
      if (part.kind === "literal") out.bytes(part.bytes);
      else {
        writeParts(field, [part], record);
        out.bytes(escapeBytes(field.take(), CONTROLS));
      }
    }
  };
}

/** As `recordWriter`, for a caller that needs the bytes of each record by themselves. */
export function recordFormatter(
  format: string,
): (record: PrintedRecord) => Uint8Array {
  const write = recordWriter(format), out = new PrintBuffer();
  return (record) => {
    write(out, record);
    return out.take().slice();
  };
}

function writeParts(
  out: PrintBuffer,
  parts: readonly FormatPart[],
  record: PrintedRecord,
  isLastHeader = false,
): void {
  for (let index = 0; index < parts.length; index++) {
    const part = parts[index];
    switch (part.kind) {
      case "literal":
        if (!(isLastHeader && part.isBetweenHeaders)) out.bytes(part.bytes);
        break;
      case "bytes":
        writeBytes(
          out,
          bytesField(record, part.field) ?? part.absent ?? null,
          part.form,
        );
        break;
      case "number":
        writeNumber(out, record, part.field, part.form);
        break;
      case "headers": {
        const { headers } = record;
        if (headers.length === 0 && part.absent) out.bytes(part.absent);
        for (const [at, { key, value }] of headers.entries()) {
          writeParts(
            out,
            part.parts,
            withContent(record, encodeUtf8(key), value),
            at === headers.length - 1,
          );
        }
      }
    }
  }
}

function bytesField(
  record: PrintedRecord,
  field: BytesField,
): Uint8Array | null {
  if (field === "value") return record.value;
  return field === "key" ? record.key : encodeUtf8(record.topic);
}

function numberField(record: PrintedRecord, field: NumberField): Int64 {
  switch (field) {
    case "partition":
      return record.partition;
    case "offset":
      return record.offset;
    case "timestamp":
      return record.wideTimestampMs ?? record.timestampMs;
    case "keySize":
      return record.key?.length ?? -1;
    case "valueSize":
      return record.value?.length ?? -1;
    case "topicSize":
      return encodeUtf8(record.topic).length;
    case "headerCount":
      return record.headers.length;
    case "leaderEpoch":
      return record.leaderEpoch;
  }
}

function writeBytes(
  out: PrintBuffer,
  bytes: Uint8Array | null,
  form: BytesForm,
): void {
  if (form === "json") return writeJsonBytes(out, bytes);
  if (bytes === null) return;
  if (form === "raw") out.bytes(bytes);
  else out.text(form === "hex" ? encodeHex(bytes) : encodeBase64(bytes));
}

const binary = new DataView(new ArrayBuffer(8));

function writeNumber(
  out: PrintBuffer,
  record: PrintedRecord,
  field: NumberField,
  form: NumberForm,
): void {
  const value = numberField(record, field);
  switch (form.kind) {
    case "typed":
      return out.text(
        value < 0 ? "NO_TIMESTAMP" : `${record.timestampType}:${value}`,
      );
    case "decimal":
      return out.decimal(value);
    case "hex":
      return out.text(BigInt.asUintN(64, BigInt(value)).toString(16));
    case "strftime":
      return out.text(formatStrftime(form.parts, Number(value)));
    case "binary": {
      binary.setBigInt64(0, BigInt(value), form.littleEndian);
      const start = form.littleEndian ? 0 : 8 - form.sizeBytes;
      for (let i = 0; i < form.sizeBytes; i++) {
        out.byte(binary.getUint8(start + i));
      }
    }
  }
}
