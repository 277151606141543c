// Checks for requests that brokers send to the controller: whether this broker is the
// controller, and whether the sender's registration is current.

import type { ClusterMembership } from "../../replication/controller/cluster.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";

/** @throws {KafkaError} NOT_CONTROLLER, STALE_BROKER_EPOCH. */
export function checkAsController(
  { isController, image }: Pick<ClusterMembership, "isController" | "image">,
  { brokerId, brokerEpoch }: {
    readonly brokerId: number;
    readonly brokerEpoch: number;
  },
): void {
  if (!isController) throw new KafkaError("NOT_CONTROLLER");
  const known = image.brokers.get(brokerId);
  if (known === undefined || brokerEpoch < known.epoch) {
    throw new KafkaError("STALE_BROKER_EPOCH");
  }
}
