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
