// Writes the leaders and ISRs that the controller has decided to the partitions' znodes.

import type {
  ZnodeClient,
  ZnodeOperation,
} from "../../../platform/coordination/znode_client.ts";
import { giveWay, type Host } from "../../../platform/host/host.ts";
import {
  encodeState,
  partitionPath,
  partitionsPath,
  statePath,
} from "../../metadata/znode_layout.ts";
import {
  type ControllerEpoch,
  missingOf,
  writeFenced,
} from "../fenced_writes.ts";
import type { PartitionChange } from "./decide_changes.ts";

/** New partitions in one transaction. More would hold the coordinator's event loop for over a few milliseconds. */
const NEW_PARTITIONS_PER_WRITE = 50;

/** Changes of existing partitions go first and together, because clients wait for them. */
export async function writeStates(
  { host, znodes }: { readonly host: Host; readonly znodes: ZnodeClient },
  changes: readonly PartitionChange[],
  controllerEpoch: ControllerEpoch,
): Promise<void> {
  const created = changes.filter(isNew);
  if (created.length <= NEW_PARTITIONS_PER_WRITE) {
    return await writePart(znodes, changes, controllerEpoch);
  }
  await writePart(
    znodes,
    changes.filter((change) => !isNew(change)),
    controllerEpoch,
  );
  while (created.length > 0) {
    await giveWay(host.clock);
    await writePart(
      znodes,
      created.splice(0, NEW_PARTITIONS_PER_WRITE),
      controllerEpoch,
    );
  }
}

async function writePart(
  znodes: ZnodeClient,
  changes: readonly PartitionChange[],
  controllerEpoch: ControllerEpoch,
): Promise<void> {
  const parents = new Set<string>();
  for (const { topic, index } of changes.filter(isNew)) {
    parents.add(partitionsPath(topic)).add(partitionPath(topic, index));
  }
  const missing = await missingOf(znodes, [...parents]);
  const operations = changes.flatMap((change): ZnodeOperation[] => {
    const { topic, index, state, partitionEpoch } = change;
    const path = statePath(topic, index);
    const data = encodeState({
      ...state,
      controllerEpoch: controllerEpoch.epoch,
    });
    if (!isNew(change)) {
      return [{ kind: "set", path, data, version: partitionEpoch }];
    }
    const made = [partitionsPath(topic), partitionPath(topic, index)]
      .filter((parent) => missing.delete(parent));
    return [
      ...made.map((parent) => createEmpty(parent)),
      { kind: "create", path, data, mode: "persistent" },
    ];
  });
  await writeFenced(znodes, operations, controllerEpoch);
}

function isNew({ partitionEpoch }: PartitionChange): boolean {
  return partitionEpoch === -1;
}

function createEmpty(path: string): ZnodeOperation {
  return { kind: "create", path, data: null, mode: "persistent" };
}
