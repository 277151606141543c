// Rows that clients write: by INSERT … VALUES, or one per line at /inserts-stream.

import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import { scopeOf } from "../engine/apply.ts";
import { writable } from "../engine/insert_select.ts";
import { insertValues } from "../engine/insert_values.ts";
import { recordWriter } from "../engine/record_writer.ts";
import { json } from "../formats/json.ts";
import { bodyLines } from "../../../platform/http/body_text.ts";
import type { SettingTexts } from "../plan/settings.ts";
import type { Source } from "../plan/source.ts";
import { SqlError } from "../sql_error.ts";
import type { StatementOf } from "../text/syntax.ts";
import { castTo } from "../../values/cast.ts";
import { type Field, STRING, type Value } from "../../values/sql_type.ts";
import type { Entity } from "./entities.ts";
import {
  type Call,
  parseBody,
  RequestError,
  requestError,
} from "./requests.ts";
import { DELIMITED_TYPE } from "./row_writer.ts";

async function sinkOf(
  { engine, user }: Call,
  name: string,
  at: number,
): Promise<Source> {
  const sink = writable(engine.catalogFor(), name, at);
  // Before a schema is registered for it.
  await user.require("WRITE", sink.topic);
  return await engine.schemas.forWriting(sink);
}

export async function insertRow(
  call: Call,
  statement: StatementOf<"insertValues">,
  settings: SettingTexts,
): Promise<void> {
  const { engine, user } = call;
  const sink = await sinkOf(call, statement.into, statement.at);
  const scope = scopeOf(engine.catalogFor(settings), engine.sqlContext);
  await user.write(
    sink.topic,
    insertValues(statement, sink, scope, scope.world.nowMs()),
  );
}

/** Each row is acknowledged once it is written. */
export async function handleInserts(call: Call): Promise<void> {
  const { exchange } = call;
  const isArray = exchange.header("accept") === "application/json";
  let write: ((line: string) => Promise<Entity>) | null = null;
  let seq = 0;
  const acknowledgement = (outcome: Entity): string => {
    const text = JSON.stringify({ ...outcome, seq: seq++ });
    return !isArray ? `${text}\n` : seq === 1 ? text : `,${text}`;
  };
  try {
    for await (const lines of bodyLines(exchange.body)) {
      if (write === null && lines.length > 0) {
        write = await inserter(call, lines.shift()!);
        exchange.begin(200, {
          "content-type": isArray ? "application/json" : DELIMITED_TYPE,
        });
        await exchange.write(isArray ? "[" : "");
      }
      const texts = (await Promise.all(lines.map((line) => write!(line)))).map(
        acknowledgement,
      );
      if (texts.length > 0) await exchange.write(texts.join(""));
    }
  } catch (error) {
    if (write === null || error !== call.revoked.reason) throw error;
    await exchange.write(acknowledgement(failure(error)));
  }
  if (write === null) {
    throw new RequestError('the first line names the {"target": …}');
  }
  if (isArray) await exchange.write("]");
  exchange.end();
}

function failure(error: unknown): Entity {
  const { code, message } = requestError(error);
  return { status: "error", error_code: code, message };
}

async function inserter(
  call: Call,
  head: string,
): Promise<(line: string) => Promise<Entity>> {
  const name = String(parseBody(head).target ?? "");
  const sink = await sinkOf(
    call,
    /^(["`]).*\1$/.test(name) ? name.slice(1, -1) : name.toUpperCase(),
    0,
  );
  const columns = [...sink.keys, ...sink.values];
  // Clients send times as they receive them: as text.
  const given = columns.map(({ name, type }) => ({
    name,
    type: ["DATE", "TIME", "TIMESTAMP"].includes(type.kind) ? STRING : type,
  }));
  const reader = json.reader(given, { isBare: false, delimiter: "," });
  const valueOf = ({ type }: Field, index: number): Value => {
    const value = reader.read(index);
    if (value === null || given[index].type === type) return value;
    return /^-?\d+$/.test(value as string)
      ? Number(value)
      : castTo(STRING, type)!(value);
  };
  const recordOf = recordWriter(sink);
  return async (line): Promise<Entity> => {
    try {
      parseBody(line);
      reader.open(encodeUtf8(line));
      const values = columns.map(valueOf);
      const keys = values.splice(0, sink.keys.length);
      if (sink.what === "TABLE" && keys.includes(null)) {
        throw new SqlError(`a row of ${sink.name} needs its key`);
      }
      const timestampMs = call.engine.world.clock.wallMs();
      await call.user.write(
        sink.topic,
        recordOf({ keys, values, timestampMs, headers: [], window: null }),
      );
      return { status: "ok" };
    } catch (error) {
      return failure(error);
    }
  };
}
