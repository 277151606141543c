// What a broker answers at /metrics and below /jolokia.

import { plainAnswer } from "../../http/http_answer.ts";
import { expectMethod } from "../../http/http_request.ts";
import type { HttpRoute } from "../../http/http_server.ts";
import {
  METRICS_TYPE,
  metricsText,
  sampleOf,
} from "../../monitor/prometheus.ts";
import type { Broker } from "../broker.ts";
import type { PeerBrokers } from "../peer_brokers.ts";
import { brokerMbeans } from "./broker_mbeans.ts";
import { groupSamples, topicSamples } from "./cluster_samples.ts";
import { EndOffsets } from "./end_offsets.ts";

/** What is told of once the broker serves. */
export interface Monitored {
  readonly broker: Broker;
  readonly peers: PeerBrokers;
}

/** Made once, at the first request; who may ask has been seen to. */
export function metricsRoutes({ broker, peers }: Monitored): HttpRoute {
  const ends = new EndOffsets(broker, peers);
  return async (request) => {
    if (request.path !== "/metrics") {
      return plainAnswer(404, "Nothing is here.");
    }
    expectMethod(request, "GET");
    const samples = [
      ...brokerMbeans(broker).map(sampleOf),
      ...topicSamples(broker),
      ...await groupSamples(broker, ends),
    ];
    return { status: 200, type: METRICS_TYPE, body: metricsText(samples) };
  };
}
