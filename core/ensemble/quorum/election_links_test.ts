import { strictEqual } from "node:assert/strict";
import { simHost } from "../../testing/sim/host.ts";
import { SimLoop } from "../../testing/sim/loop.ts";
import { SimNet } from "../../testing/sim/net.ts";
import { SimRandom } from "../../testing/sim/random.ts";
import { Configurations } from "./configurations.ts";
import { ElectionLinks } from "./election_links.ts";
import { QuorumConfig } from "./quorum_config.ts";

const config = QuorumConfig.parse(
  "server.1=s1:2888:3888\nserver.2=s2:2888:3888",
);
const MESSAGE = new Uint8Array([0, 0, 0, 28, ...new Uint8Array(28)]);

Deno.test("a server is reconnected when it returns after a power failure", async () => {
  const loop = new SimLoop();
  const net = new SimNet(loop, new SimRandom(1));
  const hosts = [1, 2].map((id) => simHost(id, { name: `s${id}`, loop, net }));
  const received: number[] = [];
  const links = (id: number) =>
    new ElectionLinks({
      host: hosts[id - 1].host,
      selfId: id,
      configs: new Configurations({ selfId: id, active: config }),
      received: (from) => received.push(from * 10 + id),
      logger: () => {},
    });
  const second = links(2);
  await second.listen({ host: "s2", port: 3888 });
  const first = links(1);
  await first.listen({ host: "s1", port: 3888 });
  first.send(2, MESSAGE);
  second.send(1, MESSAGE);
  await loop.run(3000);
  strictEqual(received.includes(12) && received.includes(21), true);

  hosts[0].crash("power");
  hosts[0].restart();
  received.length = 0;
  const again = links(1);
  await again.listen({ host: "s1", port: 3888 });
  // The server with the larger id has nothing to send, so only a message to it reveals
  // the restart.
  again.send(2, MESSAGE);
  await loop.run(3000);
  strictEqual(received.includes(12), true, "the question arrives");
  strictEqual(received.includes(21), true, "what it said last is said again");
  again.close();
  second.close();
});

for (const [from, to] of [[1, 2], [2, 1]]) {
  Deno.test(`server ${from} replaces a connection to server ${to} that a firewall has forgotten`, async () => {
    const loop = new SimLoop();
    const net = new SimNet(loop, new SimRandom(1));
    net.forgetIdleConnections(5000);
    let receivedCount = 0;
    const [sender, receiver] = [from, to].map((id) =>
      new ElectionLinks({
        host: simHost(id, { name: `s${id}`, loop, net }).host,
        selfId: id,
        configs: new Configurations({ selfId: id, active: config }),
        received: () => receivedCount++,
        logger: () => {},
      })
    );
    await sender.listen({ host: `s${from}`, port: 3888 });
    await receiver.listen({ host: `s${to}`, port: 3888 });
    sender.send(to, MESSAGE);
    await loop.run(10_000);
    sender.send(to, MESSAGE);
    for (const expectedCount of [1, 2]) {
      sender.connectAll();
      await loop.run(1200);
      strictEqual(receivedCount, expectedCount);
    }
    sender.close();
    receiver.close();
  });
}
