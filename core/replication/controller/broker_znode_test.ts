import { equal } from "node:assert/strict";
import { openEmbeddedCoordinator } from "../../ensemble/embedded.ts";
import { sleep } from "../../platform/host/host.ts";
import { simHost } from "../../testing/sim/host.ts";
import { isIntactSince } from "../metadata/broker_start.ts";
import { ensureCluster } from "../metadata/registration.ts";
import { brokerPath, parseBroker } from "../metadata/znode_layout.ts";
import { BrokerZnode } from "./broker_znode.ts";

for (const isNewer of [false, true]) {
  const name = isNewer
    ? "a broker is not intact if a later start appears while it waits to register"
    : "a broker stays intact while it waits for its old registration to end";
  Deno.test(name, () => {
    const sim = simHost(1), { host } = sim;
    return sim.run(async () => {
      const coordinator = await openEmbeddedCoordinator(host, "/data");
      const znodes = await coordinator.connect();
      await ensureCluster(host, znodes, null);
      const brokerWith = async (lastEpoch: number) =>
        new BrokerZnode({
          host,
          znodes: await coordinator.connect(),
          brokerId: 1,
          endpoints: [],
          storage: { minIsr: 1, report: () => ({ kind: "intact", lastEpoch }) },
        }, 1);
      const old = await brokerWith(-1);
      const oldEpoch = await old.create();
      const waiting = (await brokerWith(oldEpoch)).create();
      await sleep(host.clock, 1000);
      if (isNewer) {
        const path = "/admin/kq_broker_start_1";
        await znodes.set(path, (await znodes.get(path)).data, -1);
      }
      await old.remove();
      const epoch = await waiting;
      const { start } = parseBroker(
        brokerPath(1),
        (await znodes.get(brokerPath(1))).data,
      );
      equal(isIntactSince({ epoch, start }, oldEpoch), !isNewer);
      await coordinator.close();
    });
  });
}

Deno.test("a broker is not intact if a later start appears while its registration is in flight", () => {
  const sim = simHost(1), { host } = sim;
  return sim.run(async () => {
    const coordinator = await openEmbeddedCoordinator(host, "/data");
    const znodes = await coordinator.connect();
    await ensureCluster(host, znodes, null);
    const brokerWith = (lastEpoch: number): BrokerZnode =>
      new BrokerZnode({
        host,
        znodes,
        brokerId: 1,
        endpoints: [],
        storage: { minIsr: 1, report: () => ({ kind: "intact", lastEpoch }) },
      }, 1);
    const old = brokerWith(-1);
    const oldEpoch = await old.create();
    await old.remove();
    // A request is retried on the next session, whose servers may have newer metadata.
    const multi = znodes.multi.bind(znodes);
    znodes.multi = async (operations) => {
      znodes.multi = multi;
      await brokerWith(oldEpoch).create();
      await old.remove();
      return await multi(operations);
    };
    const epoch = await brokerWith(oldEpoch).create();
    const { start } = parseBroker(
      brokerPath(1),
      (await znodes.get(brokerPath(1))).data,
    );
    equal(isIntactSince({ epoch, start }, oldEpoch), false);
    await coordinator.close();
  });
});
