// A bounded query fails if its result would be wrong.

import { equal, match } from "node:assert/strict";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";

Deno.test("a failed cast or an overflow fails a bounded query", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t -p 1");
    await cluster.kq(
      "produce t",
      '{"s":"1","n":9223372036854775807}\n{"s":"x","n":-9223372036854775808}\n',
    );
    const select = (expression: string, flags = "") =>
      cluster.attempt(`sql --until-end -o csv${flags}`, {
        stdin: `select ${expression} as v from t`,
      });
    for (
      const expression of [
        "sum(cast(s as int))",
        "cast(n as int)",
        "n + 1",
        "-n",
        "parse_date(s, 'yyyy-MM-dd')",
      ]
    ) {
      const { exitCode, stderr } = await select(expression);
      equal(exitCode, 1, expression);
      match(stderr, /the result may be wrong.*--allow-partial/);
    }
    for (
      const [expression, flags] of [
        ["sum(try_cast(s as int))", ""],
        ["count(n / 0) + 1", ""],
        ["sum(cast(s as int))", " --allow-partial"],
      ]
    ) {
      const { exitCode, stdout } = await select(expression, flags);
      equal(`${exitCode} ${stdout}`, "0 V\n1\n", expression);
    }
  }));

Deno.test("a repeated CREATE … AS SELECT fails, and writes no row twice", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t -p 1");
    await cluster.kq("produce t", '{"n":1}\n{"n":2}\n');
    const stdin =
      "create stream out with (kafka_topic='out') as select n from t";
    await cluster.kq("sql --until-end", stdin);
    const { exitCode, stderr } = await cluster.attempt("sql --until-end", {
      stdin,
    });
    equal(exitCode, 1);
    match(stderr, /topic out already has records.*INSERT INTO/);
    equal(await cluster.kq("consume out --count"), "2\n");
    await cluster.kq("sql --until-end", "insert into out select n from t");
    equal(await cluster.kq("consume out --count"), "4\n");
  }));
