import { rejects } from "node:assert/strict";
import { brokerConfig } from "../../platform/config/broker/broker_config.ts";
import { readConfig } from "../../platform/config/table.ts";
import {
  describeGroupProgressRequest,
  describeGroupProgressResponse,
} from "../../platform/wire/kafka/messages/group_progress.ts";
import type {
  BrokerImage,
  ClusterImage,
} from "../../replication/metadata/cluster_image.ts";
import {
  type FakeBroker,
  FakeCluster,
} from "../../testing/fakes/fake_broker.ts";
import { simHost } from "../../testing/sim/host.ts";
import { rejectOldBrokers } from "./old_brokers.ts";

/** Starts broker 2 in a cluster in which broker 1 is registered. */
function join(
  prepare: (peer: FakeBroker) => void,
  registration: Partial<BrokerImage> = { isKq: true },
): Promise<void> {
  const sim = simHost(1);
  const peer = new FakeCluster(sim, 1).broker(1);
  const endpoints = [{
    listener: "PLAINTEXT",
    securityProtocol: "PLAINTEXT",
    host: peer.sim.name,
    port: peer.port,
  }];
  const brokers = new Map([[1, {
    id: 1,
    epoch: 1,
    endpoints,
    ...registration,
  }]]);
  const image = { brokers } as unknown as ClusterImage;
  return sim.run(async () => {
    await peer.start();
    prepare(peer);
    await rejectOldBrokers({
      host: sim.host,
      cluster: { brokerId: 2, image, onChange: () => () => {} },
      config: () => readConfig(brokerConfig, new Map()),
      security: () => Promise.resolve({}),
    }).finally(() => peer.stop());
  });
}

function responding(rejectedGroupIds: string[] | null) {
  return (peer: FakeBroker): void =>
    peer.serve(
      describeGroupProgressRequest,
      describeGroupProgressResponse,
      () => ({ throttleTimeMs: 0, errorCode: 0, groups: [], rejectedGroupIds }),
    );
}

Deno.test("a broker does not join a live broker from before 1.0.0, and names both ways to upgrade", async () => {
  const error =
    /broker 1 runs a release of kq before 1\.0\.0.*rolling upgrade.*stop all nodes/;
  await rejects(join(responding(null)), error);
  await rejects(join(() => {}), error);
});

Deno.test("a broker joins 1.0.0, later releases, Apache Kafka, and a broker that was killed", async () => {
  await join(responding([]));
  await join(() => {}, { isKq: true, release: "2.0.0" });
  await join(() => {}, {});
  await join((peer) => peer.stop());
});
