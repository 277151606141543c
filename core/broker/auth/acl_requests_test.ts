import { equal, throws } from "node:assert/strict";
import { encodeRules, parseRules } from "../../platform/security/acl/znodes.ts";
import { newRule } from "./acl_requests.ts";

const CREATION = {
  resourceType: 3,
  resourceName: "g",
  resourcePatternType: 3,
  principal: "User:alice",
  host: "*",
  operation: 3,
  permissionType: 3,
};

Deno.test("only ZooKeeper mode rejects ACLs that Kafka's znodes cannot hold", () => {
  for (const change of [{ resourceName: "team/app" }, { operation: 15 }]) {
    const creation = { ...CREATION, ...change };
    equal(newRule(creation, false).pattern.name, creation.resourceName);
    throws(() => newRule(creation, true), /with zookeeper.connect/);
  }
});

Deno.test("a host in CIDR notation is a range, except in ZooKeeper mode", () => {
  const ranged = { ...CREATION, host: "10.0.0.0/8" };
  for (const isZooKeeperMode of [false, true]) {
    const stored = encodeRules([newRule(ranged, isZooKeeperMode).rule]);
    equal(parseRules("/", stored)[0].isRange === true, !isZooKeeperMode);
  }
  const creation = { ...CREATION, host: "10.0.0.0/33" };
  throws(() => newRule(creation, false), /Invalid CIDR notation/);
});
