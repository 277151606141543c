// Writes reassignment steps: a topic's replica assignment and its partitions' leader
// and ISR, atomically.

import type { ZnodeClient } from "../../../platform/coordination/znode_client.ts";
import type { Placement, ReassignmentStep } from "./decide_reassignment.ts";
import { type ControllerEpoch, writeFenced } from "../fenced_writes.ts";
import {
  encodeState,
  encodeTopic,
  parseTopic,
  statePath,
  topicPath,
} from "../../metadata/znode_layout.ts";

/** Topics that are written together share round trips and fsyncs. Elections and new topics wait for all of them. */
export const TOPIC_WRITES_IN_FLIGHT = 50;

/**
 * Writes the steps of one topic.
 *
 * @returns False if its replicas were changed concurrently; an image with that change
 *   will follow.
 * @throws {ZkError} As `writeFenced`; BAD_VERSION if the image is stale.
 */
export async function writeMoves(
  znodes: ZnodeClient,
  { name, steps }: {
    readonly name: string;
    readonly steps: readonly ReassignmentStep[];
  },
  controllerEpoch: ControllerEpoch,
): Promise<boolean> {
  const path = topicPath(name);
  const { data, stat } = await znodes.get(path);
  const now = parseTopic(path, data);
  const replicas = new Map(now.replicas);
  const adding = new Map(now.adding);
  const removing = new Map(now.removing);
  for (const { index, before, after } of steps) {
    const isSeen = isSame(before, {
      replicas: replicas.get(index) ?? [],
      adding: adding.get(index) ?? [],
      removing: removing.get(index) ?? [],
    });
    if (!isSeen) return false;
    replicas.set(index, after.replicas);
    setOrDelete(adding, index, after.adding);
    setOrDelete(removing, index, after.removing);
  }
  const isOneReplicaChosen = now.isOneReplicaChosen ||
    steps.some(({ before, after }) =>
      after.replicas.length === 1 &&
      before.replicas.length - before.adding.length > 1
    );
  await writeFenced(znodes, [
    {
      kind: "set",
      path,
      data: encodeTopic({
        ...now,
        replicas,
        adding,
        removing,
        isOneReplicaChosen,
      }),
      version: stat.version,
    },
    ...steps.map(({ index, state, partitionEpoch }) => ({
      kind: "set" as const,
      path: statePath(name, index),
      data: encodeState({ ...state, controllerEpoch: controllerEpoch.epoch }),
      version: partitionEpoch,
    })),
  ], controllerEpoch);
  return true;
}

function setOrDelete(
  rows: Map<number, readonly number[]>,
  index: number,
  brokers: readonly number[],
): void {
  if (brokers.length === 0) rows.delete(index);
  else rows.set(index, brokers);
}

function isSame(a: Placement, b: Placement): boolean {
  const isEqual = (x: readonly number[], y: readonly number[]) =>
    x.length === y.length && x.every((id, place) => id === y[place]);
  return isEqual(a.replicas, b.replicas) && isEqual(a.adding, b.adding) &&
    isEqual(a.removing, b.removing);
}
