import { equal } from "node:assert/strict";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";

Deno.test("offset reset --from-file accepts --topic only if it names the file's topics", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.fill("t");
    const reset = "offset reset g --from-file - --execute --topic";
    await cluster.kq(`${reset} t`, "t,0,2\n");
    for (const topics of ["other", "t:1", "t --topic other"]) {
      const { exitCode } = await cluster.attempt(`${reset} ${topics}`, {
        stdin: "t,0,1\n",
      });
      equal(exitCode, 2);
    }
    equal(await cluster.kq("offset export g"), "t,0,2\n");
  }));
