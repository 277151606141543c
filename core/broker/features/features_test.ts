import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { NO_BYTES } from "../../platform/base/bytes.ts";
import { only, Rows } from "../../platform/monitor/mbean.ts";
import { parseName } from "../../platform/monitor/object_name.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  apiVersionsRequest,
  apiVersionsResponse,
} from "../../platform/wire/kafka/messages/api_versions.ts";
import {
  envelopeRequest,
  envelopeResponse,
} from "../../platform/wire/kafka/messages/envelope.ts";
import {
  batchOf,
  produceOne,
  TestBroker,
} from "../../testing/fixtures/broker_fixture.ts";
import { simHost } from "../../testing/sim/host.ts";
import { type HandlerContext, serve, topLevelFailure } from "../api/context.ts";
import type { BrokerFeature } from "../api/feature.ts";
import { brokerMbeans } from "../monitor/broker_mbeans.ts";
import { builtInFeatures } from "./mod.ts";
import { MANAGED_TOPIC_SETTINGS } from "./managed_settings.ts";

class Freezer {
  isFrozen = false;
  rejectedCount = 0;
}

/** A sample feature: a request to its API makes the broker reject all appends. */
function freezeFeature(events: string[]): BrokerFeature<Freezer> {
  return {
    // Brokers do not serve Envelope, so the sample can use its messages.
    apis: [serve(envelopeRequest, envelopeResponse, {
      requires: [["Alter", "Cluster"]],
      handle: (_, { broker }: HandlerContext<"features">) => {
        broker.features.get(Freezer).isFrozen = true;
        return { errorCode: ErrorCode.NONE };
      },
      failure: topLevelFailure,
    })],
    open: ({ onClose }) => {
      events.push("open");
      onClose(() => events.push("close"));
      return Promise.resolve(new Freezer());
    },
    start: (_, freezer) => {
      events.push("start");
      return {
        service: freezer,
        appendCheck: {
          name: "Freezing",
          check: () => {
            if (!freezer.isFrozen) return;
            freezer.rejectedCount++;
            throw new KafkaError("POLICY_VIOLATION");
          },
        },
        mbeans: () => [
          ...new Rows("kq:type=Freezer", only(null)).plain({
            long: { Rejected: () => freezer.rejectedCount },
          }),
        ],
        stop: () => events.push("stop"),
      };
    },
  };
}

Deno.test("a feature adds an API, an append check and a metric, and stops with its broker", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const events: string[] = [];
    const features = [freezeFeature(events)];
    const broker = await TestBroker.start(sim.host, {}, undefined, {
      features,
    });
    await broker.createTopic("t");
    const client = await broker.connect();
    const produce = async () =>
      (await produceOne(client, "t", batchOf(["a"]))).errorCode;
    const { apiKeys } = await client.call(
      [apiVersionsRequest, apiVersionsResponse],
      0,
      {},
    );
    ok(apiKeys.some(({ apiKey }) => apiKey === envelopeRequest.key));

    equal(await produce(), ErrorCode.NONE);
    await client.call([envelopeRequest, envelopeResponse], 0, {
      requestData: NO_BYTES,
      requestPrincipal: null,
      clientHostAddress: NO_BYTES,
    });
    equal(await produce(), ErrorCode.POLICY_VIOLATION);
    const mbean = brokerMbeans(broker.broker).find(
      parseName("kq:type=Freezer"),
    )!;
    equal(mbean.read(mbean.attribute("Rejected")!), 1);
    await broker.stop();
    deepEqual(events, ["open", "start", "stop", "close"]);
  });
});

Deno.test("a failed startup closes the features that it has opened", async () => {
  const sim = simHost(2);
  await sim.run(async () => {
    const events: string[] = [];
    const broken = { open: () => Promise.reject(new Error("cannot open")) };
    const features = [freezeFeature(events), broken];
    await rejects(
      TestBroker.start(sim.host, {}, undefined, { features }),
      /cannot open/,
    );
    deepEqual(events, ["open", "close"]);
  });
});

Deno.test("tools know the managed settings of every feature", () => {
  const declared = builtInFeatures().flatMap((feature) =>
    feature.managedSettings ?? []
  );
  deepEqual(MANAGED_TOPIC_SETTINGS, new Set(declared));
});
