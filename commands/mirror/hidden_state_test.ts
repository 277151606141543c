// ACLs hide the state topic, which alone identifies a mirror topic with translated offsets.

import { deepEqual, doesNotMatch, match } from "node:assert/strict";
import { withSites } from "../../core/testing/fixtures/mirror_world.ts";

const OPEN_BY_DEFAULT = {
  "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
  "allow.everyone.if.no.acl.found": "true",
};
const UNKNOWN =
  /whether own on b is a mirror topic: .* Read on topic kq-mirror/;

Deno.test("a hidden state topic makes a check incomplete, and the other topics are still checked", () =>
  withSites({ b: OPEN_BY_DEFAULT }, async (world) => {
    const { a, b } = world;
    await a.write("t", ["v"]);
    const mirror = world.start();
    await world.caughtUp();
    await mirror.stop();
    await b.kq("acl add ANONYMOUS all --topic kq-mirror. --prefix --deny");
    doesNotMatch((await world.mirror("check -t t")).stderr, /cannot tell/);
    for (const site of [a, b]) await site.write("own", ["v"]);
    const { stderr, rows } = await world.mirror("check -t t -t own", 1);
    match(stderr, UNKNOWN);
    deepEqual(rows.map(({ topic }) => topic), ["own", "t"]);
    match((await world.mirror("status", 1)).stderr, UNKNOWN);
  }));
