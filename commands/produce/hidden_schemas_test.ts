// Rows are not sent as plain JSON while kq cannot find out whether the topic has a schema.

import { equal, match } from "node:assert/strict";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";

Deno.test("a user who cannot see _schemas has to choose the encoding of rows", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t");
    await cluster.kq("acl add tenant write --topic t");
    const load = (flags: string) =>
      cluster.attempt(`produce t -i jsonl${flags}`, {
        user: "tenant",
        stdin: '{"id":1}\n',
      });
    const { exitCode, stderr } = await load("");
    match(
      stderr,
      /may not read _schemas.*--schema-registry URL.*SASL_INHERIT; --encode none/,
    );
    equal(exitCode, 1);
    equal(await cluster.kq("consume t --count"), "0\n");
    equal((await load(" --encode none")).exitCode, 0);
    await cluster.kq("acl add tenant read --topic _schemas");
    equal((await load("")).exitCode, 0);
    equal(await cluster.kq("consume t --count"), "2\n");
  }));

Deno.test("lines of JSON do not go unencoded into a topic with a schema", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t -p 1");
    const line = '{"id":1}\n';
    await cluster.kq(
      "schema register t-value - --type AVRO",
      '{"type":"record","name":"R","fields":[{"name":"id","type":"long"}]}',
    );
    for (
      const [flags, stdin] of [["", line], [" -i ndjson", '{"value":{"id":1}}']]
    ) {
      const { exitCode, stderr } = await cluster.attempt(`produce t${flags}`, {
        stdin,
      });
      match(stderr, /has the schema t-value: --encode value.*--encode none/);
      equal(exitCode, 1);
    }
    match(
      (await cluster.attempt("produce t --dry-run", { stdin: line })).stderr,
      /needs --yes/,
    );
    equal(await cluster.kq("consume t --count"), "0\n");
    await cluster.kq("produce t --encode value", line);
    const dump = await cluster.kq("consume t --until-end -o ndjson");
    await cluster.kq("produce t -i ndjson", dump);
    equal(
      await cluster.kq("consume t --until-end --decode value"),
      line + line,
    );
    for (const flags of ["--encode none", "--yes", "-i kcat"]) {
      await cluster.kq(`produce t ${flags}`, line);
    }
    await cluster.kq("acl add tenant write --topic t");
    const { stderr } = await cluster.attempt("produce t", {
      user: "tenant",
      stdin: line,
    });
    match(stderr, /^1 record sent/);
  }));

Deno.test("a topic's own records show its schemas to a user who cannot see _schemas", () =>
  CommandCluster.run(async (cluster) => {
    const line = '{"id":1}\n';
    const schema =
      '{"type":"record","name":"R","fields":[{"name":"id","type":"long"}]}';
    for (const subject of ["t.both-key", "t.both-value", "t.value-value"]) {
      await cluster.kq(`schema register ${subject} - --type AVRO`, schema);
    }
    for (const topic of ["t.both", "t.value", "t.plain"]) {
      await cluster.kq(`topic create ${topic} -p 3 -c cleanup.policy=compact`);
      await cluster.kq(`produce ${topic} -i jsonl --key-field id`, line);
    }
    await cluster.kq("acl add tenant read write --topic t. --prefix");
    const cases: [flags: string, stderr: RegExp, count: number][] = [
      ["t.both --key 1", /t.both-value.*may not read _schemas.*--yes/s, 1],
      ["t.both --key 1 -Z", /t.both-key.*may not read _schemas/, 1],
      ["t.value --key 1 -Z", /^1 record sent/, 2],
      ["t.value --key 1 --encode none", /^1 record sent/, 3],
      ["t.plain --key 1", /^1 record sent/, 2],
    ];
    for (const [flags, expected, count] of cases) {
      const { stderr } = await cluster.attempt(`produce ${flags}`, {
        user: "tenant",
        stdin: line,
      });
      match(stderr, expected);
      equal(
        await cluster.kq(`consume ${flags.split(" ")[0]} --count`),
        `${count}\n`,
      );
    }
  }));
