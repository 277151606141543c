// Debezium's topics, keys and envelope, as Kafka Connect writes them with `schemas.enable=false`.

import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import { VERSION } from "../../../platform/base/version.ts";
import type { Lsn, TableName } from "../../../platform/host/postgres.ts";
import type { RecordHeader } from "../../../platform/record/record.ts";
import type { Tuple } from "../messages.ts";
import { debeziumType } from "./debezium_types.ts";
import {
  type Format,
  type Layout,
  type Provenance,
  type TableEncoder,
  topicName,
  withOldValues,
} from "./format.ts";
import { asString, endOfValue, ObjectWriter } from "./values.ts";

const NO_HEADERS: readonly RecordHeader[] = [];
const BEFORE = '{"before":', AFTER = ',"after":';

/** Writes an envelope around the JSON of the old and the new row. */
type Envelope = (
  op: string,
  before: string,
  after: string,
  from: Provenance,
  lsn: Lsn,
  snapshot?: string,
) => string;

/** @param prefix Debezium's `topic.prefix`. */
export function debeziumFormat(
  prefix: string,
  database: string,
  nowMs: () => number,
): Format {
  const envelopeOf = ({ schema, name }: TableName): Envelope => {
    const head =
      `,"source":{"version":"${VERSION}","connector":"postgresql","name":${
        asString(prefix)
      },"ts_ms":`;
    const table = `,"schema":${asString(schema)},"table":${
      asString(name)
    },"txId":`;
    // What the records of one transaction, and of one millisecond, have in common.
    let shared: Provenance | null = null,
      start = "",
      sequence = "",
      middle = "",
      end = "";
    let timeMs = -1, times = "";
    return (op, before, after, from, lsn, snapshot = "false") => {
      if (shared !== from) {
        const { timeUs, previousLsn, xid, origin } = shared = from;
        start = `${head}${Math.floor(timeUs / 1000)},"snapshot":"`;
        sequence = `","db":${asString(database)},"sequence":"[${
          previousLsn === 0 ? null : `\\"${previousLsn}\\"`
        },\\"`;
        middle =
          `\\"]","ts_us":${timeUs},"ts_ns":${timeUs}000${table}${xid},"lsn":`;
        end = `,"xmin":null,"origin":${
          origin && asString(origin.name)
        },"origin_lsn":${origin && origin.lsn}},"transaction":null,"op":"`;
      }
      const writtenMs = nowMs();
      if (timeMs !== writtenMs) {
        timeMs = writtenMs;
        times =
          `","ts_ms":${timeMs},"ts_us":${timeMs}000,"ts_ns":${timeMs}000000}`;
      }
      return BEFORE + before + AFTER + after + start + snapshot + sequence +
        lsn + middle + lsn + end + op + times;
    };
  };

  const encoderOf = (layout: Layout): TableEncoder => {
    const { columns, key } = layout, envelope = envelopeOf(layout);
    const types = columns.map(({ type, modifier }) =>
      debeziumType(type, modifier)
    );
    const jsonOf = (row: Tuple, index: number): string => {
      const text = row[index], type = types[index];
      if (text === null) {
        return columns[index].isNotNull ? type?.zero ?? "null" : "null";
      }
      return text === undefined
        ? type?.unavailable ?? "null"
        : (type?.toJson ?? asString)(text);
    };
    const rows = new ObjectWriter(
      columns,
      [...columns.keys()].filter((index) => types[index] !== null),
    );
    const keys = new ObjectWriter(columns, key);
    const rowOf = (row: Tuple | null): string =>
      row === null ? "null" : rows.write(row, jsonOf);
    return {
      copied: (row, from, place) => ({
        key: keys.write(row, jsonOf),
        value: envelope("r", "null", rowOf(row), from, from.commitLsn, place),
        headers: NO_HEADERS,
      }),
      changed: (change, from) => {
        const { kind, before, lsn } = change;
        const after = kind === "delete" ? null : withOldValues(change);
        const newKey = keys.write(after ?? before!, jsonOf);
        const oldKey = before === null ? newKey : keys.write(before, jsonOf);
        if (after !== null && oldKey === newKey) {
          const value = envelope(
            kind === "insert" ? "c" : "u",
            rowOf(before),
            rowOf(after),
            from,
            lsn,
          );
          return [{ key: newKey, value, headers: NO_HEADERS }];
        }
        const headers = after === null
          ? NO_HEADERS
          : [{ key: "__debezium.newkey", value: encodeUtf8(newKey) }];
        return [
          {
            key: oldKey,
            value: envelope("d", rowOf(before), "null", from, lsn),
            headers,
          },
          { key: oldKey, value: null, headers },
          ...after === null ? [] : [{
            key: newKey,
            value: envelope("c", "null", rowOf(after), from, lsn),
            headers: [{ key: "__debezium.oldkey", value: encodeUtf8(oldKey) }],
          }],
        ];
      },
    };
  };

  return {
    isTable: false,
    topicOf: ({ schema, name }) => topicName(prefix, schema, name),
    encoderOf,
    removed: (table, key, from) => [
      {
        key,
        value: envelopeOf(table)("d", key, "null", from, from.commitLsn),
        headers: NO_HEADERS,
      },
      { key, value: null, headers: NO_HEADERS },
    ],
    rowOf: (value) => {
      if (!value.startsWith(BEFORE)) return value;
      const start = endOfValue(value, BEFORE.length) + AFTER.length;
      const row = value.slice(start, endOfValue(value, start));
      return row === "null" ? null : row;
    },
  };
}
