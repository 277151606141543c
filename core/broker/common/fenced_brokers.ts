// The brokers of a KRaft-style cluster that are registered but offline ("fenced").
//
// A broker's znode ends with its session, so each broker also keeps a persistent copy in
// /kq/registrations. UnregisterBroker deletes it. That of a removed broker does not count: the
// broker may still run, or be added again without a restart.

import {
  createIfMissing,
  find,
  writeInOrder,
} from "../../replication/controller/metadata_recovery/history.ts";
import { childrenOf } from "../../replication/controller/metadata_recovery/snapshot.ts";
import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import type { ClusterImage } from "../../replication/metadata/cluster_image.ts";
import { KQ_ROOT } from "../../replication/metadata/tombstones.ts";
import {
  brokerPath,
  type BrokerRegistration,
  parseBroker,
} from "../../replication/metadata/znode_layout.ts";
import { removedBrokers } from "../../replication/metadata/broker_marks.ts";

const REGISTRATIONS = `${KQ_ROOT}/registrations`;

export interface FencedBroker extends BrokerRegistration {
  readonly id: number;
}

export function registrationPath(brokerId: number): string {
  return `${REGISTRATIONS}/${brokerId}`;
}

/** Copies the current registration of a broker. */
export async function keepRegistration(
  znodes: ZnodeClient,
  brokerId: number,
): Promise<void> {
  const path = registrationPath(brokerId);
  const current = await find(znodes, brokerPath(brokerId));
  if (current === null) return;
  await writeInOrder([
    () => createIfMissing(znodes, KQ_ROOT),
    () => createIfMissing(znodes, REGISTRATIONS),
    () => createIfMissing(znodes, path, current.data),
    () => znodes.set(path, current.data, -1),
  ]);
}

export async function readFencedBrokers(
  znodes: ZnodeClient,
  image: ClusterImage,
): Promise<FencedBroker[]> {
  const removed = removedBrokers(image);
  const ids = (await childrenOf(znodes, REGISTRATIONS)).map(Number)
    .filter((id) => !image.brokers.has(id) && !removed.has(id));
  const found = await Promise.all(ids.map(async (id) => {
    const path = registrationPath(id);
    const kept = await find(znodes, path);
    return kept === null ? [] : [{ id, ...parseBroker(path, kept.data) }];
  }));
  return found.flat();
}
