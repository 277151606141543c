// `kq backup restore` adds ACLs before it writes records.

import { deepEqual, equal, match } from "node:assert/strict";
import {
  type MirrorWorld,
  withSites,
} from "../../core/testing/fixtures/mirror_world.ts";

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
      `${RESTORE} --overwrite --yes`,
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
