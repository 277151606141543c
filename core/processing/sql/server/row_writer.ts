// Writes the rows of a query in the formats that clients request.
//
// Source: ksqlDB's reference, "REST API".

import { encodeBase64 } from "../../../platform/base/bytes.ts";
import { Tombstone } from "../engine/result_rows.ts";
import { jsonWriter } from "../../values/json_text.ts";
import { findFormat } from "../formats/table.ts";
import { PLAIN_SCHEMA } from "../../schemas/columns/language.ts";
import { protoTextOf } from "../../schemas/columns/protobuf_columns.ts";
import { type Field, type Row, typeText } from "../../values/sql_type.ts";
import { type Entity, fieldsOf, schemaText } from "./entities.ts";
import { JSON_TYPE } from "./requests.ts";

export type RowForm = "lines" | "array" | "objects" | "protobuf" | "messages";

interface RowWriter {
  readonly contentType: string;
  /** The text before the first row. */
  readonly head: string;
  row(row: Row): string;
  /** The text after the last row, with the reason for ending. */
  end(reason: string | null, warning?: string): string;
  /** The text of a warning between rows, which ksqlDB's protocol does not have. */
  warned(warning: string): string;
  /** The text for a failure after the head has been written. */
  failed(error: Entity): string;
}

export const DELIMITED_TYPE = "application/vnd.ksqlapi.delimited.v1";
export const PROTOBUF_TYPE = "application/vnd.ksql.v1+protobuf";

export function formOf(path: string, accept: string | null): RowForm {
  if (accept?.includes(PROTOBUF_TYPE)) return "protobuf";
  if (path === "query" || accept?.includes(JSON_TYPE)) return "objects";
  return accept?.includes("application/json") ? "array" : "lines";
}

interface Head {
  readonly queryId: string;
  readonly isPull: boolean;
  /** Columns that are shown as those of the key. */
  readonly keys: readonly string[];
  /** Why the rows are incomplete, if they are. */
  readonly warning?: string;
  /** The input that persistent queries have dropped. Unlike `warning`, it does not fail `kq sql`. */
  readonly dropped?: string;
  /** Set while persistent queries work off a backlog. It does not fail `kq sql` either. */
  readonly catchingUp?: string;
}

const text = JSON.stringify;

export function rowWriter(
  form: RowForm,
  columns: readonly Field[],
  { queryId, isPull, keys, warning, dropped, catchingUp }: Head,
): RowWriter {
  const writers = columns.map(({ type }) =>
    jsonWriter(type, { timesAsText: true })
  );
  const cells = (row: Row) =>
    `[${writers.map((write, index) => write(row[index])).join(",")}]`;
  const object = (row: Row) =>
    `{"row":{"columns":${cells(row)}${
      row instanceof Tombstone ? ',"tombstone":true' : ""
    }}}`;
  const header = {
    queryId,
    schema: schemaText(columns, ({ name }) => keys.includes(name)),
    ...warning !== undefined && { warning },
    ...dropped !== undefined && { dropped },
    ...catchingUp !== undefined && { catchingUp },
  };
  const head = text({
    // Clients close a query that has an id.
    queryId: isPull ? null : queryId,
    columnNames: columns.map(({ name }) => name),
    columnTypes: columns.map(({ type }) => typeText(type)),
    warning,
    dropped,
    catchingUp,
  });
  switch (form) {
    case "objects":
      return objects(JSON_TYPE, header, object, isPull);
    case "protobuf": {
      const write = findFormat("PROTOBUF_NOSR")!.writer(columns, {
        isBare: false,
        delimiter: ",",
      });
      const protoSchema = protoTextOf(columns, PLAIN_SCHEMA);
      return objects(
        PROTOBUF_TYPE,
        { ...header, protoSchema },
        (row) => text({ row: { protobufBytes: encodeBase64(write(row)!) } }),
        isPull,
      );
    }
    case "messages":
      return {
        contentType: JSON_TYPE,
        head: text(fieldsOf(columns, 0)),
        row: object,
        end: () => "",
        warned: (warning) => text({ warning }),
        failed: ({ message }) => text({ error: message }),
      };
    case "lines":
      return {
        contentType: DELIMITED_TYPE,
        head: `${head}\n`,
        row: (row) => `${cells(row)}\n`,
        end: () => "",
        warned: (warning) => `${text({ warning })}\n`,
        failed: (error) => `${text(error)}\n`,
      };
    case "array":
      return {
        contentType: "application/json",
        head: `[${head}`,
        row: (row) => `,\n${cells(row)}`,
        end: () => "]\n",
        warned: (warning) => `,\n${text({ warning })}`,
        failed: (error) => `,\n${text(error)}]\n`,
      };
  }
}

function objects(
  contentType: string,
  header: Entity,
  object: (row: Row) => string,
  isPull: boolean,
): RowWriter {
  // A push query's row ends its line at once, since the next one may take long.
  const [before, after] = isPull ? [",\n", ""] : ["", ",\n"];
  return {
    contentType,
    head: `[${text({ header })}${after}`,
    row: (row) => before + object(row) + after,
    warned: (warning) => before + text({ warning }) + after,
    end: (finalMessage, warning) =>
      finalMessage === null
        ? "]\n"
        : `${before}${text({ finalMessage, warning })}]\n`,
    failed: (errorMessage) => `${before}${text({ errorMessage })}]\n`,
  };
}
