// What a read reports if it cannot compare or reach some records.

import { deepEqual, doesNotMatch, equal, match } from "node:assert/strict";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";

const HEX_KEYS = "-f %k{hex}:%v\\n";

Deno.test("a long that begins like a schema id is no schema id, whoever searches", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t -p 1");
    await cluster.kq("acl add tenant read --topic t");
    // As a payload of schema 1, the last three bytes of this long are the string "ab".
    await cluster.kq(
      `produce t ${HEX_KEYS}`,
      '0000000001046162:{"s":"paid"}\n',
    );
    for (const hasSchema of [false, true]) {
      if (hasSchema) {
        await cluster.kq("schema register u-key - --type AVRO", '"string"');
      }
      for (const user of ["admin", "tenant"] as const) {
        const search = async (flags: string) => {
          const { exitCode, stdout } = await cluster.attempt(
            `consume t --count ${flags}`,
            { user },
          );
          return [exitCode, Number(stdout)];
        };
        deepEqual(await search("--grep paid"), [0, 1]);
        deepEqual(await search("--grep refunded"), [0, 0]);
        deepEqual(await search("--where key==ab"), [1, 0]);
        deepEqual(await search("--grep 17064290"), [1, 0]);
        deepEqual(await search("--grep 17064290 --key-type long"), [0, 1]);
        deepEqual(await search("--where key==ab --key-type bytes"), [0, 0]);
        deepEqual(await search("--where key==ab||value.s==paid"), [0, 1]);
        deepEqual(await search("--where !(key==ab||value.s==open)"), [1, 0]);
      }
    }
  }));

Deno.test("a literal is compared as its declared type, and a key with fields needs one", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t u -p 1");
    await cluster.kq(`produce t ${HEX_KEYS}`, "4045000000000000:x\n");
    const count = "consume t --count --key-type";
    equal(await cluster.kq(`${count} double --where key==42`), "1\n");
    equal(await cluster.kq(`${count} double --where key>4.1e1`), "1\n");
    const invalid = await cluster.attempt(`${count} long --where key==ada`);
    match(invalid.stderr, /"ada" is not a number of type long/);
    equal(invalid.exitCode, 2);

    await cluster.kq("produce u -k |", '{"id": 7, "at": 1}|x\n');
    const json = "consume u --count --key-type json --where";
    equal(await cluster.kq(`${json} key=='{"at":1,"id":7}'`), "1\n");
    const whole = await cluster.attempt(`${json} key==7`);
    match(whole.stderr, /has fields: compare one of them/);
    equal(whole.exitCode, 1);
  }));

Deno.test("a search warns of a field that no record has", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.fill("t", ['{"a":1}', '{"b":1}']);
    for (
      const line of [
        "consume t --until-end",
        "consume t --by-time",
        "topic copy t u --dry-run",
        "queue redrive t --to t --any-record --dry-run",
      ]
    ) {
      const { exitCode, stderr } = await cluster.attempt(
        `${line} --where value.b==2||value.c==1`,
      );
      match(stderr, /no searched record has the field value\.c/);
      doesNotMatch(stderr, /value\.b/);
      equal(exitCode, 0, stderr);
    }
  }));

Deno.test("a search without an end warns of the first unread record, and counts them when it stops", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t -p 1");
    await cluster.kq(`produce t ${HEX_KEYS}`, "0001:a\n0002:b\n3432:c\n");
    const stop = cluster.startInBackground("consume t --where key==42");
    await cluster.sleep(2000);
    const { stdout, stderr } = await stop();
    equal(stdout, "c\n");
    match(stderr, /skips records: .* offset 0 is not text[^]*search 2 records/);
    const copy = await cluster.attempt(
      "topic copy t u --where key==42 -o json",
    );
    deepEqual([copy.exitCode, JSON.parse(copy.stdout)[0].isPartial], [1, true]);
  }));

Deno.test("--count and --last print their result up to an open transaction", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.fill("t");
    await cluster.leaveHanging("t");
    for (const [flags, output] of [["--count", "3\n"], ["--last 1", "c\n"]]) {
      const { exitCode, stdout } = await cluster.attempt(
        `consume t:2 ${flags}`,
      );
      deepEqual([exitCode, stdout], [5, output]);
    }
  }));
