import { deepEqual, equal } from "node:assert/strict";
import { sleep } from "../../platform/host/host.ts";
import {
  sessionWith,
  TEST_ENDPOINTS,
  withCoordinator,
} from "../../testing/fixtures/cluster_fixture.ts";
import type { ClusterImage } from "./cluster_image.ts";
import { ForeignBrokers } from "./foreign_brokers.ts";
import { registerBroker } from "./registration.ts";

Deno.test("a cluster is mixed until an Apache Kafka broker has no replicas to return to, or runs kq", () =>
  withCoordinator(async ({ host }, coordinator, join) => {
    const { cluster, znodes: own } = await join(1);
    const isMixed = async () => {
      await sleep(host.clock, 100);
      return cluster.isMixed;
    };
    const visit = async (id: number, meanwhile = async () => {}) => {
      const znodes = await coordinator.connect();
      const registration = {
        endpoints: TEST_ENDPOINTS,
        rack: null,
        features: {},
      };
      await registerBroker({ host, znodes }, id, registration, {
        timeoutMs: 0,
      });
      equal(await isMixed(), true);
      await meanwhile();
      await znodes.close();
    };
    equal(await isMixed(), false);
    await visit(2);
    equal(await isMixed(), false);
    await visit(2, async () => {
      await cluster.createTopic({
        name: "t",
        assignments: new Map([[0, [1, 2]]]),
      });
    });
    equal(await isMixed(), true);
    const late = await join(3);
    equal(late.cluster.isMixed, true, "it has never seen that one");
    await join(2);
    deepEqual([await isMixed(), late.cluster.isMixed], [false, false]);
    equal(await own.exists("/admin/kq_foreign_broker_2"), null);
  }));

Deno.test("unchanged brokers cause no write", () =>
  withCoordinator(async (_, coordinator) => {
    const written: string[] = [];
    const foreign = new ForeignBrokers(
      sessionWith(await coordinator.connect(), {
        multi: ([{ kind, path }]) => {
          written.push(`${kind} ${path}`);
          return Promise.resolve([]);
        },
      }),
    );
    const brokers = new Map([[1, { id: 1, isKq: true }], [2, { id: 2 }]]);
    await foreign.meet({ brokers } as unknown as ClusterImage);
    await foreign.meet({ brokers } as unknown as ClusterImage);
    deepEqual(written, ["create /admin/kq_foreign_broker_2"]);
  }));
