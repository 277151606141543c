// Inter-broker authentication.

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { sleep } from "../../platform/host/host.ts";
import {
  batchOf,
  produceOne,
  until,
} from "../../testing/fixtures/broker_fixture.ts";
import { withBrokers } from "../../testing/fixtures/broker_world.ts";

const PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule";

function secured(id: number, password = "inside") {
  return {
    "listeners": `PLAINTEXT://b${id}:9092,INSIDE://b${id}:9094`,
    "listener.security.protocol.map":
      "PLAINTEXT:PLAINTEXT,INSIDE:SASL_PLAINTEXT",
    "inter.broker.listener.name": "INSIDE",
    "sasl.enabled.mechanisms": "PLAIN",
    "sasl.mechanism.inter.broker.protocol": "PLAIN",
    "listener.name.inside.plain.sasl.jaas.config":
      `${PLAIN} required username="broker" password="${password}" user_broker="inside";`,
  };
}

Deno.test("brokers replicate over connections that they re-authenticate", () =>
  withBrokers(3, async (world) => {
    const [first] = world.brokers;
    await first.createTopic("t", { replicationFactor: 3 });
    const { leaderId } = first.broker.partitions.get("t", 0).leadership;
    const client = await world.broker(leaderId).connect();
    for (let count = 1; count <= 6; count++) {
      const { errorCode } = await produceOne(client, "t", batchOf(["a"]));
      equal(errorCode, 0);
      await sleep(world.host(1).clock, 1500);
    }
    deepEqual(
      world.brokers.map(({ broker }) =>
        broker.partitions.get("t", 0).log?.logEndOffset
      ),
      [6, 6, 6],
    );
    // No connection was closed: each re-authenticated in time.
    const lines = world.brokers.flatMap(({ lines }) => lines).join("\n");
    ok(!/login|authenticat|SASL session/.test(lines), lines);
  }, {
    overridesOf: (id) => ({
      ...secured(id),
      "min.insync.replicas": 3,
      "connections.max.reauth.ms": 3000,
    }),
  }));

Deno.test("a broker with a wrong password replicates nothing, and both sides log why", () =>
  withBrokers(2, async (world) => {
    await world.broker(1).createTopic("t", {
      partitionCount: 4,
      replicationFactor: 2,
    });
    const said = (id: number) => world.broker(id).lines.join("\n");
    await until(world.host(1), () => /Cannot authenticate/.test(said(2)));

    match(
      said(1) + said(2),
      /authentication failed: wrong password of "broker"/,
    );
    match(
      said(1) + said(2),
      /Cannot authenticate to b1:9094 as "broker" with PLAIN/,
    );
    ok(!(said(1) + said(2)).includes("typo"));
  }, { overridesOf: (id) => secured(id, id === 2 ? "typo" : "inside") }));

Deno.test("a broker without inter-broker credentials does not start", async () => {
  const without = {
    "listener.name.inside.plain.sasl.jaas.config":
      `${PLAIN} required user_a="b";`,
  };
  await rejects(
    withBrokers(1, () => Promise.resolve(), {
      overridesOf: (id) => ({ ...secured(id), ...without }),
    }),
    /expected username="…" password="…" to authenticate with PLAIN/,
  );
  await rejects(
    withBrokers(1, () => Promise.resolve(), {
      overridesOf: (id) => ({
        ...secured(id),
        "sasl.mechanism.inter.broker.protocol": "GSSAPI",
      }),
    }),
    /reach each other over INSIDE, got GSSAPI/,
  );
});
