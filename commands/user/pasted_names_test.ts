import { deepEqual, match } from "node:assert/strict";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";

Deno.test("a pasted principal names its user", () =>
  CommandCluster.run(async (cluster) => {
    const names = async () =>
      (await cluster.kq("user list -o name")).split("\n").filter((name) =>
        name.includes("eve")
      );
    await cluster.kq("user create User:eve\u00a0");
    await cluster.sleep(1000);
    deepEqual(await names(), ["eve"]);
    match(await cluster.kq("user rotate User:eve -o name"), /^eve\n$/);
    await cluster.kq("user delete User:eve --yes");
    await cluster.sleep(1000);
    deepEqual(await names(), []);
  }));
