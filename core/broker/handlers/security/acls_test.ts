import { deepStrictEqual, ok, strictEqual } from "node:assert/strict";
import type { ZnodeClient } from "../../../platform/coordination/znode_client.ts";
import { TestBroker } from "../../../testing/fixtures/broker_fixture.ts";
import { simHost } from "../../../testing/sim/host.ts";
import {
  createAclsRequest,
  createAclsResponse,
} from "../../../platform/wire/kafka/messages/create_acls.ts";
import {
  deleteAclsRequest,
  deleteAclsResponse,
} from "../../../platform/wire/kafka/messages/delete_acls.ts";

const CREATE = [createAclsRequest, createAclsResponse] as const;
const DELETE = [deleteAclsRequest, deleteAclsResponse] as const;

Deno.test("CreateAcls and DeleteAcls do not list the change notifications once per resource", async () => {
  const sim = simHost(7);
  await sim.run(async () => {
    const broker = await TestBroker.start(sim.host, {
      "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
      "super.users": "User:ANONYMOUS",
    });
    // The broker's own znode client is of the same class as this one.
    const prototype: ZnodeClient = Object.getPrototypeOf(
      await broker.connectZnodes(),
    );
    const { children } = prototype;
    let listingCount = 0;
    prototype.children = function (path, watcher) {
      if (path === "/kafka-acl-changes") listingCount++;
      return children.call(this, path, watcher);
    };
    using _restore = {
      [Symbol.dispose]: () => void (prototype.children = children),
    };
    const { book } = broker.broker.access!.store;
    const client = await broker.connect();
    const names = Array.from({ length: 600 }, (_, index) => `t${index}`);
    const rule = { operation: 3, permissionType: 3 };

    const { results } = await client.call(CREATE, 3, {
      creations: names.map((resourceName) => ({
        resourceType: 2,
        resourceName,
        principal: "User:a",
        host: "*",
        ...rule,
      })),
    });
    ok(results.every(({ errorCode }) => errorCode === 0));
    strictEqual([...book.entries()].length, names.length);

    const { filterResults } = await client.call(DELETE, 3, {
      filters: [{
        resourceTypeFilter: 2,
        resourceNameFilter: null,
        principalFilter: null,
        hostFilter: null,
        ...rule,
      }],
    });
    deepStrictEqual(
      filterResults[0].matchingAcls.map((each) => each.resourceName).sort(),
      names.toSorted(),
    );
    strictEqual([...book.entries()].length, 0);
    ok(
      listingCount > 0 && listingCount < names.length / 10,
      `${listingCount} listings`,
    );
    await broker.stop();
  });
});
