import { ok, rejects, strictEqual } from "node:assert/strict";
import { lastingZnodes } from "../../client/zookeeper/lasting_znodes.ts";
import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import {
  type EmbeddedCoordinator,
  openEmbeddedCoordinator,
} from "../../ensemble/embedded.ts";
import { type Host, sleep } from "../../platform/host/host.ts";
import { sessionWith } from "../../testing/fixtures/cluster_fixture.ts";
import { simHost } from "../../testing/sim/host.ts";
import { ensureCluster, registerBroker } from "./registration.ts";
import { CONTROLLER } from "./znode_layout.ts";

const REGISTRATION = { endpoints: [], rack: null, features: {} };

async function withCoordinator(
  test: (
    host: Host,
    coordinator: EmbeddedCoordinator,
    znodes: ZnodeClient,
  ) => Promise<void>,
): Promise<void> {
  const sim = simHost(1);
  await sim.run(async () => {
    const coordinator = await openEmbeddedCoordinator(sim.host, "/data");
    await test(sim.host, coordinator, await coordinator.connect());
    await coordinator.close();
  });
}

Deno.test("a cluster's znodes are created once, and missing ones are recreated", () =>
  withCoordinator(async (host, coordinator, znodes) => {
    const made = await Promise.all([
      ensureCluster(host, znodes, null),
      ensureCluster(host, await coordinator.connect(), null),
    ]);
    strictEqual(made[0], made[1]);
    const { lastZxid } = coordinator;
    strictEqual(await ensureCluster(host, znodes, made[0]), made[0]);
    strictEqual(coordinator.lastZxid, lastZxid, "nothing was written");
    await znodes.delete("/config/ips", -1);
    strictEqual(await ensureCluster(host, znodes, made[0], false), made[0]);
    await znodes.delete("/config/ips", -1);
    await znodes.delete("/cluster/id", -1);
    // It may be the wrong coordinator, or path in it.
    await rejects(ensureCluster(host, znodes, "known", false), {
      errorName: "INCONSISTENT_CLUSTER_ID",
      message: /zookeeper\.connect/,
    });
    // A cluster whose own coordinator was lost keeps the id that its logs have.
    strictEqual(await ensureCluster(host, znodes, "known"), "known");
    strictEqual((await znodes.exists("/config/ips"))?.version, 0);
  }));

Deno.test("a broker replaces its own ended registration, and its controller znode too", () =>
  withCoordinator(async (host, coordinator, other) => {
    await ensureCluster(host, other, null);
    const register = (znodes: ZnodeClient, endedEpoch?: number) =>
      registerBroker({ host, znodes }, 1, REGISTRATION, {
        timeoutMs: 1000,
        endedEpoch,
      });
    for (const wasController of [true, false]) {
      const former = await coordinator.connect();
      const epoch = await register(former);
      strictEqual(await register(former), epoch, "the answer was lost");
      await (wasController ? former : other)
        .create(CONTROLLER, null, "ephemeral");
      const next = await coordinator.connect();
      const startMs = host.clock.monotonicMs();
      await register(next, epoch);
      ok(host.clock.monotonicMs() < startMs + 1000, "it does not wait");
      const registered = await other.exists("/brokers/ids/1");
      strictEqual(registered?.ephemeralOwner, next.sessionId);
      const controller = await other.exists(CONTROLLER);
      strictEqual(controller === null, wasController, "others stay");
      await next.close();
    }
  }));

Deno.test("a live broker keeps its id, and a broker that waits for it reports that once", () =>
  withCoordinator(async (host, coordinator, znodes) => {
    await ensureCluster(host, znodes, null);
    const waits: number[] = [];
    const register = async (timeoutMs: number) =>
      await registerBroker(
        { host, znodes: await coordinator.connect() },
        1,
        REGISTRATION,
        {
          timeoutMs,
          endedEpoch: 1,
          onWait: () => waits.push(host.clock.monotonicMs()),
        },
      );
    await registerBroker({ host, znodes }, 1, REGISTRATION, { timeoutMs: 0 });
    const startMs = host.clock.monotonicMs();
    await rejects(register(700), {
      errorName: "DUPLICATE_BROKER_REGISTRATION",
    });
    strictEqual(Math.round(host.clock.monotonicMs() - startMs), 700);
    strictEqual(waits.length, 1);
    // A znode that only changes still exists.
    host.clock.after(100, () => void znodes.set("/brokers/ids/1", null, -1));
    host.clock.after(300, () => void znodes.close());
    await register(700);
    strictEqual(waits.length, 2);
  }));

Deno.test("the wait for another registration of the id is bounded, and ends when it disappears", () =>
  withCoordinator(async (host, coordinator, znodes) => {
    await ensureCluster(host, znodes, null);
    const waits: string[] = [];
    const register = (znodes: ZnodeClient, endedEpoch?: number) =>
      registerBroker({ host, znodes }, 1, REGISTRATION, {
        timeoutMs: 1000,
        endedEpoch,
        onWait: (address) => waits.push(address),
      });
    const second = await coordinator.connect();
    await register(second, await register(znodes));
    await register(sessionWith(znodes, {
      exists: (path) => second.close().then(() => znodes.exists(path)),
    }));
    strictEqual(waits.length, 0);
    await sleep(host.clock, 5000);
    const startMs = host.clock.monotonicMs();
    await rejects(register(await coordinator.connect()), {
      errorName: "DUPLICATE_BROKER_REGISTRATION",
    });
    ok(host.clock.monotonicMs() - startMs < 1100);
  }));

Deno.test("a broker still notices that its old registration is gone after its own session expires", () =>
  withCoordinator(async (host, coordinator, former) => {
    await ensureCluster(host, former, null);
    const register = (znodes: ZnodeClient) =>
      registerBroker({ host, znodes }, 1, REGISTRATION, { timeoutMs: 10_000 });
    await register(former);
    const znodes = await lastingZnodes({
      clock: host.clock,
      open: () => coordinator.connect(),
      logger: () => {},
    });
    const { clock } = host;
    clock.after(100, () => void coordinator.expireSession(znodes.sessionId));
    clock.after(3000, () => void former.close());
    await register(znodes);
    const registered = await znodes.exists("/brokers/ids/1");
    strictEqual(registered?.ephemeralOwner, znodes.sessionId);
    await znodes.close();
  }));

for (const outageMs of [100, 5000]) {
  Deno.test(`the wait for an old registration starts again after an outage of the ensemble of ${outageMs} ms`, () =>
    withCoordinator(async (host, coordinator, former) => {
      await ensureCluster(host, former, null);
      const register = (znodes: ZnodeClient) =>
        registerBroker({ host, znodes }, 1, REGISTRATION, { timeoutMs: 1000 });
      await register(former);
      const { clock } = host;
      let openMs = 0;
      const znodes = await lastingZnodes({
        clock,
        open: () => sleep(clock, openMs).then(() => coordinator.connect()),
        logger: () => {},
      });
      openMs = outageMs;
      clock.after(800, () => void coordinator.expireSession(znodes.sessionId));
      clock.after(800 + outageMs + 900, () => void former.close());
      await register(znodes);
      const registered = await znodes.exists("/brokers/ids/1");
      strictEqual(registered?.ephemeralOwner, znodes.sessionId);
      await znodes.close();
    }));
}
