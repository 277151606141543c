// A schema that records use is not deleted for good without a question.

import { equal, match } from "node:assert/strict";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";

const schemaOf = (name: string): string =>
  JSON.stringify({
    type: "record",
    name: "R",
    fields: [{ name, type: "long", default: 0 }],
  });

/** Registers a schema whose one field has this name, and writes a record with it. */
async function write(
  cluster: CommandCluster,
  topic: string,
  subject: string,
  field: string,
): Promise<void> {
  const { id } = JSON.parse(
    await cluster.kq(
      `schema register ${subject} - --type AVRO -o json`,
      schemaOf(field),
    ),
  );
  await cluster.kq(`produce ${topic} --schema-id ${id}`, `{"${field}":1}`);
}

async function expectQuestion(
  cluster: CommandCluster,
  target: string,
  reason: RegExp,
  user?: "tenant",
): Promise<void> {
  const { exitCode, stderr } = await cluster.attempt(
    `schema delete ${target} --permanent`,
    { user },
  );
  match(stderr, reason);
  match(stderr, /may make records undecodable for good; .* add --yes/);
  equal(exitCode, 2);
}

Deno.test("a permanent deletion asks only for a version whose records would be lost", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t -p 1");
    await write(cluster, "t", "t-value", "a");
    await cluster.kq("produce t", "x\n".repeat(1500));
    await write(cluster, "t", "t-value", "b");
    await cluster.kq("produce t", "x\n".repeat(1500));
    await write(cluster, "t", "t-value", "c");
    await cluster.kq("schema register other - --type AVRO", schemaOf("c"));
    await cluster.kq("schema delete other");
    await cluster.kq("schema delete t-value");
    await expectQuestion(cluster, "t-value", /value of t:0 at offset 0 has/);
    await expectQuestion(cluster, "t-value 2", /at offset 1501 has schema 2/);
    match(
      (await cluster.attempt("schema delete t-value --permanent --dry-run"))
        .stderr,
      /needs --yes/,
    );
    await cluster.kq("topic purge t --before 1 --yes");
    await cluster.kq("schema delete t-value 1 --permanent");
    // The subject `other` keeps the id.
    await cluster.kq("schema delete t-value 3 --permanent");
    equal(await cluster.kq("consume t --last 1 --decode value"), '{"c":1}\n');
    await expectQuestion(cluster, "other", /at offset 3002 has schema 3/);
    await cluster.kq("schema delete t-value --permanent --yes");
  }));

Deno.test("a permanent deletion looks at copies and the trash, and asks if it cannot look", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t u -p 1");
    await write(cluster, "t", "t-value", "a");
    await write(cluster, "u", "u-value", "b");
    await cluster.kq("topic copy t copy");
    await cluster.kq("topic purge t --all --yes");
    await cluster.kq("schema delete t-value");
    await cluster.kq("schema delete u-value");
    await expectQuestion(cluster, "t-value", /value of copy:0 at offset 0/);

    await cluster.kq("acl add tenant read write --topic _schemas");
    await expectQuestion(
      cluster,
      "u-value",
      /could not check whether records use u-value/,
      "tenant",
    );
    await cluster.kq("topic delete u --yes");
    await expectQuestion(cluster, "u-value", /topic u is in the trash/);

    await cluster.kq("schema register a.Unused - --type AVRO", schemaOf("c"));
    await cluster.kq("schema delete a.Unused");
    await cluster.kq("produce t", "x\n".repeat(2001));
    await expectQuestion(cluster, "a.Unused", /only a sample/);
    await cluster.kq("topic purge t --all --yes");
    await cluster.kq("schema delete a.Unused --permanent");
  }));
