// A cluster that repairs itself (`auto.repair.mode`).

import { only, Rows } from "../../../platform/monitor/mbean.ts";
import { PeerBrokers } from "../../../replication/replicas/peer_brokers.ts";
import type { BrokerFeature } from "../../api/feature.ts";
import { SelfRepair } from "./self_repair.ts";

export const selfRepairFeature: BrokerFeature = {
  start: ({ broker, links }) => {
    const { host, cluster } = broker;
    const peers = new PeerBrokers({
      host,
      cluster,
      config: () => broker.config,
      security: links,
    });
    const repair = new SelfRepair(broker, peers);
    return {
      service: repair,
      mbeans: () => [
        ...new Rows("kq:type=SelfRepair", only(null)).plain({
          string: {
            Mode: () => broker.config["auto.repair.mode"],
            Status: () => repair.status,
          },
          long: { StepCount: () => repair.stepCount },
        }),
      ],
      stop: () => {
        repair.stop();
        peers.close();
      },
    };
  },
};
