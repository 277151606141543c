// Chooses the columns for a sample of records: from their schemas, and then from their JSON.

import { decodeUtf8, isUtf8 } from "../../../platform/base/bytes.ts";
import { skipBlanks } from "../../../processing/values/json_scan.ts";
import { isBinary } from "../../cli/formats/content_types.ts";
import type { KeptRecord } from "../kept_records.ts";
import {
  type Column,
  type ColumnType,
  extended,
  recordColumns,
  SCALARS,
  type Table,
} from "./columns.ts";
import { JsonShape } from "./json_shape.ts";
import type { RecordContent } from "./record_contents.ts";

export class TableSample {
  readonly #declared = new Set<ColumnType>();
  readonly #shape = new JsonShape();
  readonly #counts = { textKeys: 0, binaryKeys: 0, objects: 0, others: 0 };
  #hasBinaryValue = false;

  add(record: KeptRecord, content: RecordContent): void {
    const { key } = record, { value } = content;
    if (key !== null) {
      const isText = content.key !== null || !isBinary(key);
      this.#counts[isText ? "textKeys" : "binaryKeys"]++;
    }
    if (record.valueSize < 0 || typeof value === "string") return;
    if (value?.type) this.#declared.add(value.type);
    if (value?.type && value.type.kind !== "STRUCT") return;
    const bytes = value?.bytes ?? record.value!;
    if (isJsonObject(bytes)) {
      this.#counts.objects++;
      this.#shape.add(bytes, skipBlanks(bytes, 0), bytes.length);
    } else {
      this.#counts.others++;
      this.#hasBinaryValue ||= !isUtf8(bytes);
    }
  }

  /** @param reserved Names that no column may have, in lower case. */
  extend(
    table: Table | null,
    declaredKey: string | undefined,
    reserved: readonly string[],
  ): Table {
    const { textKeys, binaryKeys, objects, others } = this.#counts;
    const isKeyBinary = declaredKey === undefined
      ? binaryKeys > textKeys
      : declaredKey === "bytes";
    const key = table?.key ?? (isKeyBinary ? "BYTES" : "STRING");
    const taken = [...reserved, ...recordColumns(key).map(({ name }) => name)];
    const whole = (type: ColumnType): Column[] => [
      { name: "value", field: null, type },
    ];
    let columns = table?.columns ?? [];
    for (const type of this.#declared) {
      const added = type.kind === "STRUCT" ? type.fields : whole(type);
      columns = extended(columns, added, taken);
    }
    // In a table of objects, a stray text is a record that does not fit.
    if (columns.length === 0 && others > objects) {
      columns = whole(this.#hasBinaryValue ? SCALARS.BYTES : SCALARS.STRING);
    }
    return {
      key,
      columns: extended(columns, this.#shape.columns(columns), taken),
    };
  }
}

export function isJsonObject(bytes: Uint8Array): boolean {
  if (bytes[skipBlanks(bytes, 0)] !== 0x7b) return false;
  try {
    JSON.parse(decodeUtf8(bytes));
    return true;
  } catch {
    return false;
  }
}
