// Presents rows that are in no topic, those of a subquery or a Parquet file, as the
// records of a JSON stream.

import type { TopicRecord } from "../engine/record_reader.ts";
import { json } from "../formats/json.ts";
import type { Source } from "../plan/source.ts";
import type { Field, Row } from "../../values/sql_type.ts";
import { fileRecord } from "./file_records.ts";
import { inferSource } from "./infer_columns.ts";

export function streamOfColumns(
  name: string,
  columns: readonly Field[],
): Source {
  const values = columns.map(({ name, type }) => ({ name, type }));
  return {
    ...inferSource(name, name, []),
    values,
    value: { format: json, isBare: false, delimiter: "," },
  };
}

export async function* recordsOfRows(
  { values, value }: Source,
  lists: AsyncIterable<readonly Row[]>,
): AsyncGenerator<TopicRecord[]> {
  const write = json.writer(values, value);
  let offset = 0;
  for await (const rows of lists) {
    if (rows.length > 0) {
      yield rows.map((row) => fileRecord(write(row)!, offset++));
    }
  }
}
