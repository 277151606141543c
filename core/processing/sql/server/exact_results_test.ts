// What a server's queries do without any setting.

import { deepEqual, match, rejects } from "node:assert/strict";
import { sleep } from "../../../platform/host/host.ts";
import {
  SimSqlServer,
  withSqlBroker,
} from "../../../testing/fixtures/sim_sql_server.ts";

const SALES =
  "CREATE STREAM sales (shop STRING KEY, n INT) WITH (kafka_topic='sales', value_format='JSON', partitions=1);";
const sale = (n: number): string => `INSERT INTO sales VALUES ('a', ${n});`;

Deno.test("new queries read the existing records, and a stream does not get them twice", () =>
  withSqlBroker(1, async (world) => {
    const server = await new SimSqlServer(world).start();
    const copy = "CREATE STREAM copied AS SELECT * FROM sales;";
    const totals = (name: string, from: string): string =>
      `CREATE TABLE ${name} AS SELECT shop, SUM(n) FROM ${from} GROUP BY shop;`;
    const rowsOf = async (name: string): Promise<string[]> =>
      (await server.pull(`SELECT * FROM ${name};`)).rows;
    await server.run(
      `${SALES} ${sale(20)} ${sale(5)} ${copy} ${totals("every", "copied")}
      SET 'auto.offset.reset'='latest'; ${totals("later", "sales")} ${sale(1)}`,
    );
    await sleep(world.zk.host.clock, 5000);
    deepEqual([await rowsOf("every"), await rowsOf("later")], [["a,26"], [
      "a,1",
    ]]);
    await server.run("DROP TABLE every; DROP STREAM copied;");
    await rejects(
      server.run(copy),
      /COPIED already has records.*auto.offset.reset/,
    );
    await server.run(`SET 'auto.offset.reset'='latest'; ${copy}`);
    await server.close();
  }));

Deno.test("an integer overflow is NULL and reported, and stops a SUM", () =>
  withSqlBroker(2, async (world) => {
    const { clock } = world.zk.host;
    const server = await new SimSqlServer(world).start();
    const big = "CAST(n AS BIGINT)", least = "(-2147483647 - 1 + n - n)";
    const overflows = [
      "n * 2",
      "n + n",
      "-n - n",
      `-(n - n - 2147483647 - 1)`,
      `ABS(n - n - 2147483647 - 1)`,
      `${least} / -1`,
      `${big} * ${big} * 3`,
      `CAST(${big} * 2 AS INT)`,
      "CAST(n * 2.0 AS INT)",
      "CAST(CAST(n AS DOUBLE) * 2 AS INT)",
      `CAST(ARRAY[${big} * 2] AS ARRAY<INT>)[1]`,
      "ROUND(n * 1e30)",
    ];
    const columns = [...overflows, `${big} * 2`].map((text) =>
      `LATEST_BY_OFFSET(${text}, false)`
    );
    await server.run(
      `${SALES} ${sale(2_000_000_000)}
      CREATE TABLE products AS SELECT shop, ${columns} FROM sales GROUP BY shop;
      CREATE TABLE totals AS SELECT shop, SUM(n) FROM sales GROUP BY shop;`,
    );
    await sleep(clock, 5000);
    const { rows, dropped } = await server.pull("SELECT * FROM products;");
    deepEqual(rows, [`a,${",".repeat(overflows.length)}4000000000`]);
    match(dropped!, new RegExp(`${overflows.length} expressions failed`));
    await server.run(sale(2_000_000_000));
    await sleep(clock, 5000);
    const totals = await server.pull("SELECT * FROM totals;");
    deepEqual(totals.rows, ["a,2000000000"]);
    match(totals.warning, /has failed/);
    match(server.notes.join("\n"), /a sum overflows INT; cast to BIGINT/);
    await server.close();
  }));
