// The result and type of each call in programs/functions.txt, in bounded and in streaming queries.

import { decodeUtf8, encodeUtf8 } from "../../core/platform/base/bytes.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import type { Offers } from "./offers.ts";
import { freeAddress } from "./servers.ts";
import { runFromTree } from "./source_tree.ts";

export const SQL_CALLS: readonly string[] = Deno.readTextFileSync(
  `${import.meta.dirname}/programs/functions.txt`,
).match(/^[^#\n].*/gm)!;

/** The values of the column `arg`, which only the calls of aggregates read. */
const ARGS = [1, 2, 2, 7];

/** A call that a kind of query rejects has no facts, so later releases may accept it. */
export async function sqlFunctionResults(root: string): Promise<Offers> {
  const env = { KQ_BOOTSTRAP_SERVER: freeAddress() };
  const offers: { [call: string]: string[] } = {};
  for (const call of SQL_CALLS) {
    const columns = `${call} AS v, TYPEOF(${call}) AS t`;
    const isAggregate = /\barg\b/.test(call);
    const rows = isAggregate ? ARGS : ARGS.slice(0, 1);
    const query = `SELECT ${columns} FROM (VALUES (${
      rows.join("), (")
    })) AS s (arg)`;
    const process = new FakeProcess({ env });
    const exitCode = await runFromTree(
      root,
      ["sql", query, "-o", "ndjson"],
      process,
    );
    offers[`bounded ${call}`] = exitCode === 0 ? [process.stdout] : [];
    offers[`streaming ${call}`] = await streamingResults(
      root,
      isAggregate
        ? `CREATE TABLE r AS SELECT k, ${columns} FROM s GROUP BY k;`
        : `CREATE STREAM r AS SELECT k, ${columns} FROM s;`,
      rows,
    );
  }
  return offers;
}

async function streamingResults(
  root: string,
  statement: string,
  args: readonly number[],
): Promise<string[]> {
  const sql = `${root}core/processing/sql`;
  const { SqlSession } = await import(
    `${root}core/testing/fixtures/sql_session.ts`
  );
  const { scopeOf } = await import(`${sql}/engine/apply.ts`);
  const { persistentQuery } = await import(
    `${sql}/topology/persistent_query.ts`
  );
  const session = new SqlSession().run(
    "CREATE STREAM s (k STRING KEY, arg INT) WITH (kafka_topic='s', value_format='json');",
  );
  try {
    session.run(statement);
  } catch (error) {
    if ((error as Error).name === "SqlError") return [];
    throw error;
  }
  // 0.9.9 has another name for the context.
  const { catalog, sqlContext = session["surroundings"] } = session;
  const [query] = catalog.queries.values();
  const run = persistentQuery(query, scopeOf(catalog, sqlContext));
  const records: { value: Uint8Array }[] = args.flatMap((arg, offset) =>
    run.push("s", {
      key: encodeUtf8("k"),
      value: encodeUtf8(JSON.stringify({ arg })),
      timestampMs: offset,
      headers: [],
      partition: 0,
      offset,
    })
  );
  return [records.map(({ value }) => decodeUtf8(value)).join("\n")];
}
