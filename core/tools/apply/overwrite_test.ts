// The changes of `kq apply` that remove replicas, group settings and credentials.

import { deepEqual, equal, throws } from "node:assert/strict";
import { withSites } from "../../testing/fixtures/mirror_world.ts";
import { checkKeepsOwnUser } from "./own_user.ts";
import type { Change } from "./plan.ts";

Deno.test("apply lowers and raises the replication factor, and keeps the records", () =>
  withSites({ brokerCount: 3 }, async (world) => {
    const { a } = world;
    await a.kq("topic create t --partitions 2");
    await a.write("t", ["x", "y"], "-p 1");
    for (const factor of [1, 2]) {
      const file = `topics: [{name: t, replicationFactor: ${factor}}]`;
      equal((await a.attempt("apply - --dry-run", file)).exitCode, 6);
      await a.kq("apply - --yes", file);
      await world.sleep(10_000);
      const { topics } = JSON.parse((await a.kq("export -o json")).join(""));
      equal(topics[0].replicationFactor, factor);
      deepEqual(await a.read("t"), ["x", "y"]);
    }
  }));

Deno.test("apply removes group settings only with --prune, and never offsets", () =>
  withSites({}, async ({ a }) => {
    await a.write("t", ["x", "y"]);
    await a.read("t", "--group g -n 1");
    const groups = async () =>
      JSON.parse((await a.kq("export -o json")).join("")).groups ?? [];
    await a.kq(
      "apply -",
      "groups: [{name: g, config: {share.record.lock.duration.ms: 20000}}]",
    );
    await a.kq("apply -", "groups: []");
    equal((await groups()).length, 1);
    await a.kq("apply - --prune --yes", "groups: []");
    deepEqual(await groups(), []);
    deepEqual(await a.read("t", "--group g"), ["y"]);
  }));

Deno.test("--prune does not delete the credential that the command uses", () => {
  const deletion = (name: string, mechanism: string) =>
    ({
      name,
      step: {
        type: "deleteUser",
        user: { name, credentials: [{ mechanism }] },
      },
    }) as unknown as Change;
  const logins = [
    { "sasl.username": "me", "sasl.password": "p" },
    {
      "sasl.jaas.config":
        'org.apache.kafka.common.security.scram.ScramLoginModule required username="me" password="p";',
    },
  ];
  for (const login of logins) {
    const config = new Map(Object.entries({
      "security.protocol": "SASL_SSL",
      "sasl.mechanism": "SCRAM-SHA-512",
      ...login,
    }));
    throws(
      () => checkKeepsOwnUser([deletion("me", "SCRAM-SHA-512")], config),
      /would delete the SCRAM-SHA-512 credential of me/,
    );
    checkKeepsOwnUser(
      [deletion("me", "SCRAM-SHA-256"), deletion("other", "SCRAM-SHA-512")],
      config,
    );
  }
});
