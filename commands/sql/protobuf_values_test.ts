// Protobuf's zero values and unset fields, through `kq sql` and `kq consume --where`.

import { equal, match, rejects } from "node:assert/strict";
import { withTerminal } from "../../core/testing/fixtures/sim_terminal.ts";

const SCHEMA = `syntax = "proto3";
import "google/protobuf/duration.proto";
message M {
  int32 id = 1; optional int32 maybe = 2; int64 retry_count = 3; State state = 4;
  Item item = 5; repeated Item items = 6; string key = 7; google.protobuf.Duration took = 8;
  enum State { NEW = 0; DONE = 1; }
  message Item { bool is_paid = 1; }
}`;

const RECORDS = `a|{"id":1,"item":{},"items":[{}],"took":"5s"}
b|{"id":2,"maybe":0,"retryCount":3,"state":"DONE","key":"k"}
`;

type Run = (line: string, stdin?: string) => Promise<string>;

function test(name: string, use: (kq: Run) => Promise<void>): void {
  Deno.test(name, () =>
    withTerminal(async (kq) => {
      await kq("topic create t -p 1");
      await kq("schema register t-value - --type PROTOBUF", SCHEMA);
      await kq("produce t -k | --encode value", RECORDS);
      await use(kq);
    }));
}

test("--where compares the zero values that ProtoJSON omits", async (kq) => {
  const keys = {
    "value.retryCount==0": "a",
    "value.retryCount<5": "ab",
    "value.retryCount!=0": "b",
    "value.retryCount": "b",
    "value.state==NEW": "a",
    "value.key==''": "a",
    "value.maybe==0": "b",
    "value.took.seconds==0": "",
    "value.item.isPaid==false": "a",
    "value.items[0].isPaid==false": "a",
    "value.items[1].isPaid==false": "",
  };
  for (const [condition, expected] of Object.entries(keys)) {
    equal(
      await kq(
        `consume t --until-end --decode value -f %k --where ${condition}`,
      ),
      expected,
      condition,
    );
  }
});

test("a copy of an undeclared topic keeps unset fields apart from zero", async (kq) => {
  await kq("sql --until-end", "create stream copy as select * from t;");
  match(
    await kq(
      "sql --until-end -o csv",
      "select id, maybe from copy order by id;",
    ),
    /ID,MAYBE\n1,\n2,0\n$/,
  );
});

test("a field named key does not take the name of the record key's column", async (kq) => {
  match(
    await kq(
      "sql --until-end -o csv",
      "select rowkey, key from t where id = 2;",
    ),
    /ROWKEY,KEY\nb,k\n$/,
  );
});

test("INSERT rejects a value that an unsigned field cannot hold", async (kq) => {
  await kq("topic create u -p 1");
  await kq(
    "schema register u-value - --type PROTOBUF",
    `syntax = "proto3"; message U { uint32 a = 1; uint64 b = 2; }`,
  );
  const insert = (values: string): Promise<string> =>
    kq(
      "sql --until-end",
      `create stream u with (kafka_topic='u', value_format='protobuf'); insert into u values (${values});`,
    );
  await rejects(insert("-1, 0"), /-1 is out of range for uint32/);
  await rejects(
    insert("4294967296, 0"),
    /4294967296 is out of range for uint32/,
  );
  await insert("4294967295, -1");
  equal(
    await kq("consume u --until-end --decode value"),
    `{"a":4294967295,"b":"18446744073709551615"}\n`,
  );
});
