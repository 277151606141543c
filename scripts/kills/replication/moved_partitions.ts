// Reassigns partitions, and checks for leftovers: replicas being added or removed,
// throttles, folders.

import type { Admin } from "../../../core/client/admin.ts";
import { exchange } from "../../../core/platform/rpc/exchange.ts";
import { pollUntil } from "../../../core/testing/wait_until.ts";
import { ErrorCode } from "../../../core/platform/wire/kafka/errors.ts";
import {
  movePartitionsRequest,
  movePartitionsResponse,
} from "../../../core/platform/wire/kafka/messages/move_partitions.ts";

const MOVE_PARTITIONS = exchange(movePartitionsRequest, movePartitionsResponse);

/** The brokers of each partition, by index; `null` cancels a reassignment. */
export type Target = readonly (readonly number[] | null)[];

/**
 * Starts a throttled reassignment of a topic's partitions.
 *
 * @returns The reason if any is rejected.
 */
export async function movePartitions(
  { cluster }: Admin,
  topic: string,
  { target, bytesPerSecond }: {
    readonly target: Target;
    readonly bytesPerSecond: number;
  },
): Promise<string[]> {
  const partitions = target.map((replicas, partitionIndex) => ({
    partitionIndex,
    replicas: replicas && [...replicas],
  }));
  const response = await cluster.callController(MOVE_PARTITIONS, {
    bytesPerSecond,
    topics: [{ name: topic, partitions }],
  }, {
    deadlineMs: cluster.deadline(),
    errorCodes: ({ errorCode }) => [errorCode],
  });
  const all = response.responses.flatMap(({ partitions }) => partitions);
  return [response, ...all].filter(({ errorCode }) =>
    errorCode !== ErrorCode.NONE &&
    errorCode !== ErrorCode.NO_REASSIGNMENT_IN_PROGRESS
  ).map(({ errorMessage }) => `${errorMessage}`);
}

/** The state of a topic's reassignments. */
interface Standing {
  readonly isMoving: boolean;
  /** The replicas of each partition. */
  readonly replicas: readonly (readonly number[])[];
  /** Whether all replicas of each partition are in sync. */
  readonly isInSync: boolean;
}

export async function standingOf(
  admin: Admin,
  topic: string,
): Promise<Standing> {
  const [{ partitions }] = await admin.describeTopics([topic]);
  const moving = await admin.listPartitionReassignments();
  return {
    isMoving: moving.some((each) => each.topic === topic),
    replicas: partitions.map(({ replicas }) => replicas),
    isInSync: partitions.every(({ isr, replicas }) =>
      isr.length === replicas.length
    ),
  };
}

/** Describes the leftovers of completed reassignments. */
export async function leftovers(
  admin: Admin,
  {
    readZnode,
    dataDirectories,
  }: {
    readonly readZnode: (path: string) => Promise<string | null>;
    /** By broker id. */
    readonly dataDirectories: ReadonlyMap<number, string>;
  },
): Promise<string[]> {
  const listed = await admin.listTopics({ includeInternal: true });
  const topics = await admin.describeTopics(listed.map(({ name }) => name));
  const configs = [
    ...topics.map(({ name }) => `topics/${name}`),
    ...[...dataDirectories.keys()].map((id) => `brokers/${id}`),
  ].map((entity) => `/config/${entity}`);
  const left: string[] = [];
  for (const path of ["/admin/kq_throttle", ...configs]) {
    const data = await readZnode(path);
    if (data?.includes("throttled")) left.push(`${path}: ${data}`);
  }
  for (const [id, directory] of dataDirectories) {
    const wanted = new Set(
      topics.flatMap(({ name, partitions }) =>
        partitions.filter(({ replicas }) => replicas.includes(id))
          .map(({ partition }) => `${name}-${partition}`)
      ),
    );
    const folders = new Set(
      [...Deno.readDirSync(directory)].filter((each) => each.isDirectory)
        .map(({ name }) => name),
    );
    const strays = folders.difference(wanted);
    const missing = wanted.difference(folders);
    if (strays.size > 0) left.push(`broker ${id} still has ${[...strays]}`);
    if (missing.size > 0) left.push(`broker ${id} lacks ${[...missing]}`);
  }
  return left;
}

/** Retries until the result is empty, or until the timeout. */
export async function untilNone(
  ask: () => Promise<readonly string[]>,
  limitMs: number,
): Promise<readonly string[]> {
  let left: readonly string[] = [];
  await pollUntil(async () => (left = await ask()).length === 0, {
    timeoutMs: limitMs,
    intervalMs: 200,
  });
  return left;
}
