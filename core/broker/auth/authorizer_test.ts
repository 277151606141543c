import { equal } from "node:assert/strict";
import { withTenants } from "../../testing/fixtures/tenant_world.ts";
import { Authorizer } from "./authorizer.ts";

Deno.test("a cached decision for a topic never applies to another type of resource", () =>
  withTenants(1, {}, async (world) => {
    await world.setGrants("alice", [["All", "Topic", "*"]]);
    const authorizer = new Authorizer(world.cluster.broker(1).broker, {
      principal: "User:alice",
      peerHost: "10.0.0.7",
    });
    for (
      const [operation, type, name] of [
        ["Alter", "Cluster", "kafka-cluster"],
        ["Read", "Group", "g"],
        ["Write", "TransactionalId", "tx"],
      ] as const
    ) {
      // Handlers authorize a topic's name before they validate it.
      equal(authorizer.may(operation, "Topic", `${type}/${name}`), true);
      equal(authorizer.may(operation, type, name), false, type);
    }
  }));
