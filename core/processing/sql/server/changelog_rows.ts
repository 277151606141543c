// Turns the changelog of an aggregate's store into the records of its table.

import type { Database } from "../../../platform/host/database.ts";
import {
  readSessionKey,
  readWindowKey,
} from "../../streams/stores/window_keys.ts";
import type { PersistentQuery } from "../engine/catalog.ts";
import type { TopicRecord } from "../engine/record_reader.ts";
import { recordWriter } from "../engine/record_writer.ts";
import { compileTyped, condition } from "../plan/compile.ts";
import type { Scope } from "../plan/scope.ts";
import type { Source } from "../plan/source.ts";
import { groupRow, groupSerde } from "../topology/groups.ts";
import { NEUTRAL, neutralKeyForm } from "../topology/joins.ts";
import { KeyForm } from "../topology/keys.ts";

/** A tombstone has only the store's key, whose schema may be gone. This table has a state with its columns. */
const SESSION_KEYS = "session keys";

/** Returns `null` for a record that changes nothing. */
export type ChangelogReader = (
  record: TopicRecord,
  database: Database,
) => TopicRecord | null;

/** The table in formats that need no registered schema. */
export function withPlainFormats(table: Source): Source {
  return {
    ...table,
    key: table.key.format.name === "KAFKA"
      ? table.key
      : neutralKeyForm(table).format,
    value: { ...NEUTRAL, isBare: false },
  };
}

/** The records have the formats of `withPlainFormats`. */
export function changelogReader(
  { plan, sink }: PersistentQuery,
  given: Scope,
): ChangelogReader {
  // The persistent query has already reported the expressions that fail.
  const scope: Scope = {
    ...given,
    faults: { count: 0, last: null },
    row: { current: [] },
  };
  const group = plan.group!;
  const serde = groupSerde(group);
  const having = group.having && condition(group.having, scope).f;
  const values = plan.values.map(({ expression }) =>
    compileTyped(expression, scope).f
  );
  const write = recordWriter(withPlainFormats(sink));
  const storeKeys = new KeyForm(group.keys, sink.key);
  const isSession = group.window?.kind === "SESSION";
  const windowOf = (key: Uint8Array) => {
    if (group.window === null) return null;
    if (isSession) return readSessionKey(key);
    const window = readWindowKey(key);
    return { ...window, endMs: window.startMs + group.window.sizeMs };
  };
  return ({ key, value, timestampMs, partition, offset }, database) => {
    const window = windowOf(key!);
    if (
      isSession && value !== null &&
      database.get(SESSION_KEYS, window!.key) === null
    ) {
      database.write(SESSION_KEYS, [[window!.key, value]]);
    }
    // A query deletes sessions when they merge. Any other tombstone is from an erasure.
    const bytes = value ??
      (isSession ? database.get(SESSION_KEYS, window!.key) : null);
    if (bytes === null && isSession) return null;
    const row = bytes === null
      ? storeKeys.columnsOf(window?.key ?? key!)
      : groupRow(group, serde.decode(bytes, ""), window ?? key!);
    const isPresent = value !== null &&
      (having === null || having(row) === true);
    const record = write({
      keys: row.slice(0, group.by.length),
      values: isPresent ? values.map((f) => f(row)) : null,
      timestampMs: isSession ? window!.endMs : timestampMs,
      headers: [],
      window,
    });
    return {
      key: record.key,
      value: record.value,
      timestampMs: record.timestampMs,
      headers: record.headers,
      partition,
      offset,
    };
  };
}
