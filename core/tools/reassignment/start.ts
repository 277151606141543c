// Starts reassignments, with a throttle that the controller removes itself if it
// supports that, and into the log directories that the plan specifies.

import type { CommandContext } from "../cli/command.ts";
import type { Admin } from "../../client/admin.ts";
import type { ReplicaDirectory } from "../../client/admin/types.ts";
import { isUnsupported } from "../../client/client_error.ts";
import { partitionKey } from "../../client/metadata.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { setThrottles, type ThrottledMove } from "./throttle.ts";
import { directoriesOf } from "./replica_directories.ts";
import type { Reassignment } from "./reassignment_file.ts";

/** A partition of a plan, with its current assignment. */
export interface WantedMove extends Reassignment {
  readonly before: readonly number[];
}

export function throttledOf(
  { topic, partition, replicas, before }: WantedMove,
): ThrottledMove {
  return {
    topic,
    partition,
    sources: before,
    targets: replicas.filter((id) => !before.includes(id)),
  };
}

export class ReassignmentStart {
  readonly #context: CommandContext;
  readonly #admin: Admin;
  readonly #bytesPerSecond: number | null;
  /** Throttles that only this command, or `kq reassign verify`, removes. */
  hasOwnThrottles = false;
  #directories: ReplicaDirectory[] = [];

  constructor(
    context: CommandContext,
    admin: Admin,
    bytesPerSecond: number | null,
  ) {
    this.#context = context;
    this.#admin = admin;
    this.#bytesPerSecond = bytesPerSecond;
  }

  /** @returns The errors of rejected partitions, by `partitionKey`. */
  async begin(moves: readonly WantedMove[]): Promise<Map<string, Error>> {
    this.#directories.push(...moves.flatMap(directoriesOf));
    // Brokers remember the log directories for replicas that they do not have yet.
    await this.placeReplicas();
    const results = await this.#alter(moves);
    return new Map(
      results.flatMap((result) =>
        result.error === null ? [] : [[partitionKey(result), result.error]]
      ),
    );
  }

  async #alter(moves: readonly WantedMove[]) {
    const bytesPerSecond = this.#bytesPerSecond;
    if (bytesPerSecond !== null && !this.hasOwnThrottles) {
      try {
        return await this.#admin.alterPartitionReassignments(moves, {
          bytesPerSecond,
        });
      } catch (error) {
        if (!isUnsupported(error)) throw error;
        this.hasOwnThrottles = true;
      }
    }
    if (bytesPerSecond !== null) {
      const throttled = moves.map(throttledOf)
        .filter(({ targets }) => targets.length > 0);
      const kept = await setThrottles(this.#admin, throttled, bytesPerSecond);
      for (const line of kept) this.#context.note(line);
    }
    return await this.#admin.alterPartitionReassignments(moves);
  }

  /** Stops requesting log directories for the partitions that have failed. */
  forget(failed: ReadonlyMap<string, Error>): void {
    this.#directories = this.#directories.filter((each) =>
      !failed.has(partitionKey(each))
    );
  }

  /** Requests the plan's log directories from brokers, until they have the replicas. */
  async placeReplicas(): Promise<number> {
    if (this.#directories.length === 0) return 0;
    const results = await this.#admin.alterReplicaLogDirs(this.#directories);
    this.#directories = results.filter(({ error }) => {
      const isEarly = error instanceof KafkaError &&
        (error.errorName === "REPLICA_NOT_AVAILABLE" ||
          error.errorName === "UNKNOWN_TOPIC_OR_PARTITION" || error.retriable);
      if (error !== null && !isEarly) throw error;
      return isEarly;
    });
    return this.#directories.length;
  }
}
