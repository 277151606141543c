// Bounded statements whose result lacks records.

import { equal, match, rejects } from "node:assert/strict";
import { withTerminal } from "../../core/testing/fixtures/sim_terminal.ts";

const SQL = "sql --until-end -o csv";

Deno.test("a skipped record fails a bounded statement, unless that is allowed", () =>
  withTerminal(async (kq) => {
    await kq("topic create t -p 1");
    await kq("produce t", '{"n":1}\noops\n{"n":2}\n{"n":3}\n');
    const declare =
      "create stream t (n int) with (kafka_topic='t', value_format='json');";
    const allow = "set 'ksql.fail.on.deserialization.error'='false';";
    const sum = "select sum(n) s from t;";
    const error = /incomplete: 1 record was skipped/;
    for (const script of [sum, declare + sum]) {
      await rejects(kq(SQL, script), error);
      match(await kq(SQL, allow + script), /S\n6\n$/);
      match(await kq(`${SQL} --allow-partial`, script), /S\n6\n$/);
    }
    await rejects(
      kq(
        SQL,
        `${declare} create stream u as select * from t; drop stream t delete topic;`,
      ),
      error,
    );
    equal(await kq("consume t --until-end -f %o"), "0123");
  }));

Deno.test("AS OF on a compacted topic needs --allow-partial", () =>
  withTerminal(async (kq) => {
    await kq("topic create t -p 1 --config cleanup.policy=compact");
    await kq("produce t --key k", '{"n":1}\n');
    const query = "select n from t as of '2100-01-01T00:00:00Z';";
    await rejects(kq(SQL, query), /may be incomplete/);
    match(await kq(`${SQL} --allow-partial`, query), /N\n1\n$/);
  }));
