// Brokers' parts in a cluster, with a coordinator on a simulated machine.

import { decodeUtf8 } from "../base/bytes.ts";
import type {
  Cluster,
  ClusterOptions,
  ReplicaMove,
} from "../controller/cluster.ts";
import { openCluster } from "../controller/cluster_member.ts";
import type { ZnodeClient } from "../coordination/znode_client.ts";
import {
  type EmbeddedCoordinator,
  openEmbeddedCoordinator,
} from "../ensemble/embedded.ts";
import type { KafkaError } from "../wire/kafka/errors.ts";
import { altered } from "./altered.ts";
import { type SimHost, simHost } from "./sim_host.ts";

export const TEST_ENDPOINTS = [{
  listener: "PLAINTEXT",
  securityProtocol: "PLAINTEXT",
  host: "127.0.0.1",
  port: 9092,
}];

export interface Joined {
  readonly cluster: Cluster;
  readonly znodes: ZnodeClient;
}

/** Has a broker join, in a session of its own where none is given. */
export type Join = (
  brokerId: number,
  options?: Partial<ClusterOptions>,
) => Promise<Joined>;

/** Runs a test with a coordinator on a simulated machine. */
export async function withCoordinator(
  test: (
    sim: SimHost,
    coordinator: EmbeddedCoordinator,
    join: Join,
  ) => Promise<void>,
): Promise<void> {
  const sim = simHost(1);
  await sim.run(async () => {
    const { host } = sim;
    const coordinator = await openEmbeddedCoordinator(host, "/data/znodes");
    const join: Join = async (brokerId, options = {}) => {
      const znodes = options.znodes ?? await coordinator.connect();
      const cluster = await openCluster({
        host,
        znodes,
        brokerId,
        endpoints: TEST_ENDPOINTS,
        ...options,
      });
      return { cluster, znodes };
    };
    await test(sim, coordinator, join);
    await coordinator.close();
  });
}

/** A session as it is, but for some members. */
export function sessionWith(
  znodes: ZnodeClient,
  changes: Partial<ZnodeClient>,
): ZnodeClient {
  return altered(znodes, changes);
}

export async function textOf(
  znodes: ZnodeClient,
  path: string,
): Promise<string> {
  return decodeUtf8((await znodes.get(path)).data);
}

/** Has the controller move partitions of one topic; gives why each is refused. */
export async function moveIn(
  controller: Cluster,
  topic: string,
  moves: readonly ReplicaMove[],
): Promise<readonly (KafkaError | null)[]> {
  return (await controller.moveReplicas(new Map([[topic, moves]]))).get(topic)!;
}

/** Waits until the image of a cluster passes a test. */
export function settled(
  cluster: Cluster,
  test: (image: Cluster["image"]) => boolean,
): Promise<void> {
  if (test(cluster.image)) return Promise.resolve();
  return new Promise((done) => {
    const stop = cluster.onChange((image) => {
      if (!test(image)) return;
      stop();
      done();
    });
  });
}
