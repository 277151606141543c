import { deepEqual, equal, throws } from "node:assert/strict";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import {
  addressIdentity,
  authenticate,
  digestOf,
  type Identity,
  isPermitted,
  maskDigests,
  resolveAcl,
  SUPER,
} from "./acl.ts";
import { Permission } from "./acl_cache.ts";

const HERE = addressIdentity("127.0.0.1");
const BOB: Identity = {
  scheme: "digest",
  id: digestOf(encodeUtf8("bob:secret")),
};
const ANYONE: Identity = { scheme: "world", id: "anyone" };

Deno.test("digests match ZooKeeper's", () => {
  equal(BOB.id, "bob:fyVmFCwVbTJYrznoSu1koqYEYF0=");
});

Deno.test("an ACL grants the listed permissions to the listed identities", () => {
  const { read, write } = Permission;
  const acl = [{ perms: read, id: ANYONE }, { perms: write, id: BOB }];
  equal(isPermitted(acl, read, [HERE]), true);
  equal(isPermitted(acl, write, [HERE]), false);
  equal(isPermitted(acl, write, [HERE, BOB]), true);
  equal(isPermitted(acl, Permission.admin, [HERE, BOB]), false);
  equal(isPermitted(acl, Permission.admin, [SUPER]), true);
  equal(isPermitted(null, write, []), true);
  equal(isPermitted([], write, []), true);
  const network = [{ perms: read, id: { scheme: "ip", id: "127.0.0.0/8" } }];
  equal(isPermitted(network, read, [HERE]), true);
  equal(isPermitted(network, read, [addressIdentity("10.0.0.1")]), false);
});

Deno.test("auth expands to the client's identities, once for each distinct entry", () => {
  const auth = (id: string) => ({ perms: 1, id: { scheme: "auth", id } });
  deepEqual(resolveAcl("/a", [auth("")], [HERE, BOB]), [
    { perms: 1, id: BOB },
  ]);
  deepEqual(resolveAcl("/a", [auth(""), auth("")], [BOB]).length, 1);
  deepEqual(resolveAcl("/a", [auth(""), auth("x")], [BOB]).length, 2);
  throws(() => resolveAcl("/a", [auth("")], [HERE]), {
    errorName: "INVALID_ACL",
  });
});

Deno.test("ACLs that name no possible identity are rejected", () => {
  for (
    const [scheme, id] of [
      ["digest", "bob"],
      ["digest", "a:b:c"],
      ["ip", "here"],
      ["world", "nobody"],
      ["x509", "CN=bob"],
      ["sasl", "bob"],
      ["super", ""],
      ["nothing", "x"],
    ]
  ) {
    throws(() => resolveAcl("/a", [{ perms: 31, id: { scheme, id } }], [BOB]), {
      errorName: "INVALID_ACL",
    }, scheme);
  }
  const alice = [{ perms: 31, id: { scheme: "x509", id: "CN=alice" } }];
  deepEqual(resolveAcl("/a", alice, [], { furtherSchemes: ["x509"] }), alice);
  throws(() => resolveAcl("/a", [], []), { errorName: "INVALID_ACL" });
  throws(() => resolveAcl("/a", null, []), { errorName: "INVALID_ACL" });
});

Deno.test("hashes are shown only to clients that may change them", () => {
  const acl = [{ perms: 31, id: BOB }, { perms: 1, id: ANYONE }];
  deepEqual(maskDigests(acl, [HERE])[0].id, { scheme: "digest", id: "bob:x" });
  deepEqual(maskDigests(acl, [BOB]), acl);
});

Deno.test("authenticate() identifies a client, and the super user by digest", () => {
  const root = digestOf(encodeUtf8("super:admin"));
  const bytes = encodeUtf8("super:admin");
  deepEqual(authenticate("digest", bytes, root)?.[0], SUPER);
  deepEqual(authenticate("digest", bytes, null), [
    { scheme: "digest", id: root },
  ]);
  deepEqual(authenticate("digest", encodeUtf8("super:no"), root), [
    { scheme: "digest", id: digestOf(encodeUtf8("super:no")) },
  ]);
  deepEqual(authenticate("ip", bytes, root), []);
  for (const scheme of ["x509", "sasl", "super", "world", "auth", ""]) {
    equal(authenticate(scheme, bytes, root), null, scheme);
  }
});

Deno.test("resolveAcl() rejects malformed principals, unless they are users", () => {
  const resolve = (scheme: string, id: string) =>
    resolveAcl("/a", [{ perms: 31, id: { scheme, id } }], [], {
      furtherSchemes: ["sasl", "x509"],
      saslUsers: ["app@corp/eu"],
    });
  equal(resolve("x509", "ann").length, 1);
  for (const id of ["ann", "app@corp/eu", "kafka/host", "kafka/host@REALM"]) {
    equal(resolve("sasl", id).length, 1);
  }
  for (
    const [scheme, id] of [["sasl", "a@B@C"], ["sasl", "a@B/c"], ["", ""]]
  ) {
    throws(() => resolve(scheme, id), { errorName: "INVALID_ACL" }, id);
  }
});
