// The result and type of each call in programs/functions.txt, in bounded and in streaming queries.

import { decodeUtf8, encodeUtf8 } from "../../core/platform/base/bytes.ts";
import { scopeOf } from "../../core/processing/sql/engine/apply.ts";
import { persistentQuery } from "../../core/processing/sql/topology/persistent_query.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import { SqlSession } from "../../core/testing/fixtures/sql_session.ts";
import type { Offers } from "./offers.ts";
import { freeAddress } from "./servers.ts";
import { runFromTree } from "./source_tree.ts";

export const SQL_CALLS: readonly string[] = Deno.readTextFileSync(
  `${import.meta.dirname}/programs/functions.txt`,
).match(/^[^#\n].*/gm)!;

/** The values of the column `arg`, which only the calls of aggregates read. */
const ARGS = [1, 2, 2, 7];

/** A call that a kind of query rejects has no facts, so later releases may accept it. */
export async function sqlFunctionResults(): Promise<Offers> {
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
      ["sql", "--allow-partial", query, "-o", "ndjson"],
      process,
    );
    offers[`bounded ${call}`] = exitCode === 0 ? [process.stdout] : [];
    offers[`streaming ${call}`] = streamingResults(
      isAggregate
        ? `CREATE TABLE r AS SELECT k, ${columns} FROM s GROUP BY k;`
        : `CREATE STREAM r AS SELECT k, ${columns} FROM s;`,
      rows,
    );
  }
  return offers;
}

function streamingResults(
  statement: string,
  args: readonly number[],
): string[] {
  const session = new SqlSession().run(
    "CREATE STREAM s (k STRING KEY, arg INT) WITH (kafka_topic='s', value_format='json');",
  );
  try {
    session.run(statement);
  } catch (error) {
    if ((error as Error).name === "SqlError") return [];
    throw error;
  }
  const { catalog, sqlContext } = session;
  const [query] = catalog.queries.values();
  const run = persistentQuery(query, scopeOf(catalog, sqlContext));
  const records = args.flatMap((arg, offset) =>
    run.push("s", {
      key: encodeUtf8("k"),
      value: encodeUtf8(JSON.stringify({ arg })),
      timestampMs: offset,
      headers: [],
      partition: 0,
      offset,
    })
  );
  return [records.map(({ value }) => decodeUtf8(value!)).join("\n")];
}
