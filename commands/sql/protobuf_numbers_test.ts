// INSERT into a Protobuf topic whose schema lacks a declared column.

import { equal, rejects } from "node:assert/strict";
import { withTerminal } from "../../core/testing/fixtures/sim_terminal.ts";

const SCHEMA = `syntax = "proto3";
message M { int32 id = 1; Item item = 2; map<string, int32> tags = 3; }
message Item { int32 n = 1; reserved 2; }
message Other { sint32 id = 1; }`;

Deno.test("INSERT keeps the numbers and encodings of a topic's fields", () =>
  withTerminal(async (kq) => {
    await kq("topic create t -p 1");
    await kq("schema register t-value - --type PROTOBUF", SCHEMA);
    const insert = (columns: string, more = ""): Promise<string> =>
      kq(
        "sql --until-end",
        `create stream s (${columns}) with (kafka_topic='t', value_format='protobuf'${more});
       insert into s (id) values (3);`,
      );
    const conflicts = {
      "extra int, id int": /EXTRA would take number 1 of field id/,
      "item struct<n int>, id bigint": /item would change from number 2 to 1/,
      "id int, item struct<x int, n int>": /X would take number 1 of field n/,
      "id int, item struct<n int, x int>": /reserved number 2/,
    };
    for (const [columns, error] of Object.entries(conflicts)) {
      await rejects(insert(columns), error);
    }
    await rejects(
      insert("id int, extra int", ", value_schema_full_name='Other'"),
      /from sint32 to int32/,
    );
    await insert(
      "id bigint, item struct<n int>, tags map<string, int>, extra int",
    );
    equal(await kq("consume t --until-end -f %v{hex}"), "0000000002000803");
  }));

Deno.test("CREATE AS SELECT does not renumber the fields of an existing topic", () =>
  withTerminal(async (kq) => {
    await kq("topic create s t -p 1");
    await kq("produce s", '{"a":1,"b":2,"c":3}\n');
    const copy = (columns: string): Promise<string> =>
      kq(
        "sql --until-end",
        `create stream u with (kafka_topic='t', value_format='protobuf') as select ${columns} from s;`,
      ).finally(() => kq("topic purge t --all --yes"));
    await copy("a");
    await copy("a, b");
    await rejects(copy("b, a"), /B would change from number 2 to 1/);
    await rejects(copy("a, c"), /C would take number 2 of field B/);
    await kq(
      "schema register t-value - --type PROTOBUF",
      `syntax = "proto3"; message ConnectDefault1 { int64 renamed = 1; int64 B = 2; }`,
    );
    await copy("a, b");
  }));
