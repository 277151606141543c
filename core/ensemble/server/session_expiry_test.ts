import { equal } from "node:assert/strict";
import { sleep } from "../../platform/host/host.ts";
import { startZnodeServer } from "../../testing/fakes/znode_server.ts";
import { simHost } from "../../testing/sim/host.ts";
import { Dialogue } from "../../testing/zookeeper/dialogue.ts";

Deno.test("a session that expires with a write outstanding loses its connection", async () => {
  const sim = simHost(5, { disk: { syncDelayMs: 100 } });
  await sim.run(async () => {
    const { host } = sim;
    const server = await startZnodeServer(host, {
      port: 2181,
      directory: "/zk",
    });
    const dialogue = new Dialogue(host.net, [server.address]);
    await dialogue.connect("client");
    // The write arrives after the expiry is decided, and before it is applied.
    while ([...server.replica.sessionDeadlines()].length > 0) {
      await sleep(host.clock, 10);
    }
    equal(server.service.connectionCount, 1);
    await dialogue.ask("client", "create", { path: "/late" });
    await sleep(host.clock, 1000);
    equal(server.replica.tree.sessions.size, 0);
    equal(server.service.connectionCount, 0);
    await server.stop();
  });
});
