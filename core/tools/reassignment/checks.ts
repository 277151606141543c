// The checks before a reassignment plan starts. All run before any change is made, so
// that a plan is never half applied.

import { ExitCode } from "../cli/exit_code.ts";
import { RejectedPlanError } from "../cli/usage_error.ts";
import type {
  BrokerLogDirs,
  PartitionReassignment,
  TopicDescription,
} from "../../client/admin/types.ts";
import { partitionKey, type TopicPartition } from "../../client/metadata.ts";
import {
  originOf,
  targetOf,
} from "../../replication/metadata/reassigning_replicas.ts";
import type { Reassignment } from "./reassignment_file.ts";
import { commandLine } from "../../platform/base/command_call.ts";

/** The cluster's state for the partitions of a plan. */
export interface MoveFacts {
  readonly topics: readonly TopicDescription[];
  readonly moving: readonly PartitionReassignment[];
  readonly liveBrokers: ReadonlySet<number>;
  /** By topic. */
  readonly minInSync: ReadonlyMap<string, number>;
  /** `null` if the plan names none. */
  readonly logDirs: readonly BrokerLogDirs[] | null;
}

export interface CheckOptions {
  /** The plan may replace other reassignments of these partitions. */
  readonly isAdditional: boolean;
  /** Partitions may end up with fewer replicas than acks=all requires. */
  readonly isForced: boolean;
}

interface Rejection {
  readonly exitCode: number;
  readonly place: TopicPartition;
  readonly reason: string;
}

/** @throws {ExitError} Naming the first partition, and how many others there are. */
export function checkMoves(
  plan: readonly Reassignment[],
  facts: MoveFacts,
  options: CheckOptions,
): void {
  const rejections = plan.flatMap((item) =>
    rejectionOf(item, facts, options) ?? []
  );
  if (rejections.length === 0) return;
  const [{ exitCode, place, reason }] = rejections;
  const others = rejections.length - 1;
  throw new RejectedPlanError(
    exitCode,
    `${partitionKey(place)}: ${reason}${
      others === 0
        ? ""
        : `; ${others} more partition${others === 1 ? " is" : "s are"} ` +
          "rejected"
    }`,
  );
}

function rejectionOf(
  item: Reassignment,
  facts: MoveFacts,
  { isAdditional, isForced }: CheckOptions,
): Rejection | null {
  const { topic, partition, replicas } = item;
  const reject = (exitCode: number, reason: string) => ({
    exitCode,
    place: item,
    reason,
  });
  const found = facts.topics.find(({ name }) => name === topic);
  const placed = found?.partitions[partition];
  if (found === undefined || found.error !== null || placed === undefined) {
    const isMissing = found?.error?.errorName === "UNKNOWN_TOPIC_OR_PARTITION";
    return reject(
      ExitCode.NOT_FOUND,
      found === undefined || isMissing
        ? `there is no topic ${topic} (kq topic list)`
        : found.error?.message ??
          `topic ${topic} has ${found.partitions.length} partitions, 0 to ${
            found.partitions.length - 1
          }`,
    );
  }
  // Existing replicas may be on offline brokers.
  const unknown = replicas.find((id) =>
    !facts.liveBrokers.has(id) && !placed.replicas.includes(id)
  );
  if (unknown !== undefined) {
    return reject(
      ExitCode.NOT_FOUND,
      `broker ${unknown} is not available (kq cluster info)`,
    );
  }
  const move = facts.moving.find((each) =>
    each.topic === topic && each.partition === partition
  );
  if (move !== undefined && !isAdditional && !isOnItsWay(move, replicas)) {
    return reject(
      ExitCode.REFUSED,
      `it is still being reassigned to ${targetOf(move)}: cancel that with ` +
        "kq reassign cancel, or replace it with --additional",
    );
  }
  const least = facts.minInSync.get(topic) ?? 0;
  const before = move === undefined ? placed.replicas : originOf(move);
  if (
    replicas.length < least && replicas.length < before.length && !isForced
  ) {
    return reject(
      ExitCode.REFUSED,
      `with ${replicas.length} replica${replicas.length === 1 ? "" : "s"} it ` +
        `would have fewer than min.insync.replicas, which is ${least}: ` +
        `lower that first (${
          commandLine({
            command: "config set",
            args: ["topic", topic, `min.insync.replicas=${replicas.length}`],
          })
        })`,
    );
  }
  const directory = missingDirectory(item, facts.logDirs ?? []);
  return directory === null
    ? null
    : reject(ExitCode.NOT_FOUND, `${directory} (kq log dirs)`);
}

function missingDirectory(
  item: Reassignment,
  brokers: readonly BrokerLogDirs[],
): string | null {
  const { replicas, logDirs } = item;
  for (const [place, path] of logDirs.entries()) {
    if (path === null) continue;
    const id = replicas[place];
    const broker = brokers.find(({ brokerId }) => brokerId === id);
    if (broker === undefined) return `broker ${id} is offline`;
    if (broker.error !== null) {
      return `cannot describe the log directories of broker ${id}: ${broker.error.message}`;
    }
    const found = broker.directories.find((each) => each.path === path);
    if (found === undefined) return `broker ${id} has no log directory ${path}`;
    if (found.error !== null) return `${path} of broker ${id} is offline`;
    if (
      found.isCordoned &&
      !found.replicas.some((each) => partitionKey(each) === partitionKey(item))
    ) {
      return `${path} of broker ${id} is in cordoned.log.dirs`;
    }
  }
  return null;
}

export function isOnItsWay(
  move: PartitionReassignment,
  replicas: readonly number[],
): boolean {
  return targetOf(move).join() === replicas.join();
}
