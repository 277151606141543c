// Keeps a starting broker out of a cluster that has a live broker older than `OLDEST_PEER`.
//
// Brokers after 1.0.0 register their release. 1.0.0 does not, but unlike all earlier releases it
// sends `rejectedGroupIds` in a DescribeGroupProgress response.

import { HostError } from "../../platform/host/host.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  describeGroupProgressRequest,
  describeGroupProgressResponse,
} from "../../platform/wire/kafka/messages/group_progress.ts";
import {
  PeerBrokers,
  type PeerBrokersOptions,
} from "../../replication/replicas/peer_brokers.ts";
import { oldPeerError } from "../common/oldest_peer.ts";

const GROUP_PROGRESS = exchange(
  describeGroupProgressRequest,
  describeGroupProgressResponse,
);
const TIMEOUT_MS = 5000;

/** @throws {ConfigError} If a registered broker responds as an older release does. */
export async function rejectOldBrokers(
  options: Pick<PeerBrokersOptions, "host" | "cluster" | "config" | "security">,
): Promise<void> {
  const { image, brokerId } = options.cluster;
  const ids = [...image.brokers.values()]
    .filter(({ id, isKq, release }) => id !== brokerId && isKq && !release)
    .map(({ id }) => id);
  if (ids.length === 0) return;
  const peers = new PeerBrokers({ ...options, timeoutMs: () => TIMEOUT_MS });
  const areOld = await Promise.all(ids.map((id) => isOld(peers, id)))
    .finally(() => peers.close());
  const oldId = ids.find((_, index) => areOld[index]);
  if (oldId !== undefined) throw oldPeerError(`broker ${oldId}`);
}

/** A broker that does not respond is not live: its registration outlasts a kill. */
async function isOld(peers: PeerBrokers, brokerId: number): Promise<boolean> {
  try {
    const response = await peers.ask(brokerId, GROUP_PROGRESS, {
      groupIds: [],
      withHistory: false,
    });
    return response.errorCode === 0 && response.rejectedGroupIds === null;
  } catch (error) {
    if (error instanceof HostError) return false;
    if (!(error instanceof KafkaError)) throw error;
    return error.errorName === "UNSUPPORTED_VERSION";
  }
}
