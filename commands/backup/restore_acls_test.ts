// `kq backup restore` adds ACLs before it writes records.

import { deepEqual, equal, match } from "node:assert/strict";
import {
  type MirrorWorld,
  withSites,
} from "../../core/testing/fixtures/mirror_world.ts";
import { withTenants } from "../../core/testing/fixtures/tenant_world.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import { run } from "../../core/tools/cli/run.ts";
import { commands } from "../mod.ts";

const RESTORE = "backup restore --from /b";
const OPEN = {
  "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
  "allow.everyone.if.no.acl.found": "true",
};
const SUPER_USER = { ...OPEN, "super.users": "User:ANONYMOUS" };

async function backUp({ a }: MirrorWorld): Promise<void> {
  await a.write("orders", ["secret"]);
  await a.kq("acl add alice read --topic orders");
  await a.kq("backup create --to /b");
}

Deno.test("a restore that fails leaves its topics protected", () =>
  withSites({ a: SUPER_USER, b: SUPER_USER }, async (world) => {
    const { a, b } = world;
    await backUp(world);
    const { exitCode, stderr } = await b.attempt(
      `${RESTORE} --translate-offsets -c cleanup.policy=compact`,
    );
    match(stderr, /the restore is unfinished/);
    equal(exitCode, 1);
    deepEqual(await b.kq("acl list"), await a.kq("acl list"));
  }));

Deno.test("a restore stops before it deletes a topic if the ACLs lock its user out", () =>
  withSites({ a: SUPER_USER, b: OPEN }, async (world) => {
    const { b } = world;
    await backUp(world);
    await b.write("orders", ["old"]);
    const { exitCode, stderr } = await b.attempt(
      `${RESTORE} --overwrite --yes --force`,
    );
    match(
      stderr,
      /ACLs are restored.*not authorized to Write the topic orders/,
    );
    equal(exitCode, 3);
    await b.kq("acl add ANONYMOUS all --topic orders");
    deepEqual(await b.read("orders"), ["old"]);
    await b.kq(`${RESTORE} --overwrite --yes`);
    deepEqual(await b.read("orders"), ["secret"]);
  }));

Deno.test("a restore writes no records if the cluster rejects their ACLs", () =>
  withSites({ a: SUPER_USER }, async (world) => {
    const { b } = world;
    await backUp(world);
    const { exitCode, stderr } = await b.attempt(RESTORE);
    match(stderr, /cannot restore the ACL .*"orders".*--skip-access/);
    equal(exitCode, 1);
    deepEqual(await b.kq("topic list -o name"), []);
    await b.kq(`${RESTORE} --skip-access`);
    deepEqual(await b.read("orders"), ["secret"]);
  }));

for (
  const [acl, reason] of [
    ["ANONYMOUS all --host 192.0.2.1 --deny", /lock out the nodes, because/],
    ["alice describe", /lock out the nodes, because User:ANONYMOUS is not/],
    ["* cluster-action --deny", /ACL Deny .* would lock out the nodes/],
  ] as const
) {
  Deno.test(`a restore changes nothing if the cluster ACL "${acl}" would lock out the nodes`, () =>
    withSites({ a: SUPER_USER, b: OPEN }, async (world) => {
      const { a, b } = world;
      await a.kq(`acl add ${acl} --cluster`);
      await backUp(world);
      for (const line of [`${RESTORE} --dry-run`, RESTORE]) {
        const { exitCode, stderr } = await b.attempt(line);
        match(stderr, reason);
        equal(exitCode, 3);
      }
      deepEqual(await b.kq("acl list -o name"), []);
      await b.kq(`${RESTORE} --skip-access`);
    }));
}

Deno.test("ACLs that allow the nodes by address get a warning, and a question on a terminal", () =>
  withSites({ a: SUPER_USER, b: OPEN }, async (world) => {
    const { a, b, user: { host } } = world;
    await a.kq("acl add ANONYMOUS cluster-action --host 192.0.2.1 --cluster");
    await a.kq("acl add ANONYMOUS alter --cluster");
    await a.kq("backup create --to /b");
    const process = new FakeProcess({ stdin: "n\n", stdinIsTerminal: true });
    equal(
      await run(`${RESTORE} -b ${b.bootstrap}`.split(" "), {
        host,
        process,
        table: commands,
      }),
      3,
    );
    equal((await b.attempt(RESTORE)).exitCode, 2);
    deepEqual(await b.kq("acl list -o name"), []);
    const { exitCode, stderr } = await b.attempt(`${RESTORE} --yes`);
    match(stderr, /warning: .* ClusterAction only from 192.0.2.1/);
    equal(exitCode, 0, stderr);
  }));

Deno.test("nodes that are super users accept any ACL on the cluster", () =>
  withSites({ a: SUPER_USER, b: SUPER_USER }, async (world) => {
    const { a, b } = world;
    await a.kq("acl add * cluster-action --deny --cluster");
    await backUp(world);
    await b.kq(RESTORE);
    deepEqual((await b.kq("acl list")).sort(), (await a.kq("acl list")).sort());
  }));

Deno.test("a restore proceeds once the cluster or the backup allows the nodes' SASL user", () =>
  withTenants(2, OPEN, async (world) => {
    await world.setGrants("broker", []);
    await world.must("admin", "acl add alice describe --cluster");
    await world.must("admin", "backup create --to /b");
    await world.setGrants("alice", []);
    match(
      (await world.kq("admin", RESTORE)).stderr,
      /User:broker is not a super user/,
    );
    await world.must("admin", "acl add User:broker cluster-action --cluster");
    await world.must("admin", RESTORE);
    await world.must("admin", "backup create --to /b");
    for (const user of ["alice", "broker"]) await world.setGrants(user, []);
    await world.must("admin", RESTORE);
    match(await world.must("admin", "acl list"), /alice/);
  }));
