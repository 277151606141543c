// Starts reassignments, with a throttle that the controller removes itself if it
// supports that, and into the log directories that the plan specifies.

import type { CommandContext } from "../cli/command.ts";
import { exitCodeOf } from "../cli/exit_code.ts";
import { ExitError } from "../cli/usage_error.ts";
import { errorText } from "../cli/item_errors.ts";
import type { Admin } from "../../client/admin.ts";
import type { ReplicaDirectory } from "../../client/admin/types.ts";
import { isTransient, isUnsupported } from "../../client/client_error.ts";
import { partitionKey } from "../../client/metadata.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { ThrottledMove } from "./throttle.ts";
import { directoriesOf } from "./replica_directories.ts";
import type { Reassignment } from "./reassignment_file.ts";
import { ThrottleConfigs } from "./throttle_configs.ts";
import { type Effects, errorsOf } from "../change/effects.ts";
import { replicasOf, THROTTLES } from "./move_effects.ts";

/** A partition of a plan, with its current assignment. */
export interface WantedMove extends Reassignment {
  readonly before: readonly number[];
  /** Whether it was being reassigned when the plan was checked. */
  readonly isMoving: boolean;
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
  readonly throttles: ThrottleConfigs;
  readonly #admin: Admin;
  readonly #bytesPerSecond: number | null;
  /** Throttles that only this command, or `kq reassign verify`, removes. */
  hasOwnThrottles = false;
  /** The requests to repeat, each with its last error. */
  #directories: (ReplicaDirectory & { readonly error?: Error | null })[] = [];

  constructor(
    context: CommandContext,
    admin: Admin,
    bytesPerSecond: number | null,
    private readonly effects: Effects,
  ) {
    this.throttles = new ThrottleConfigs(context, admin);
    this.#admin = admin;
    this.#bytesPerSecond = bytesPerSecond;
  }

  /**
   * @param isDetached No request will be repeated, so a partition starts only if its log
   * directories were accepted.
   * @returns The errors of rejected partitions, by `partitionKey`.
   */
  async begin(
    moves: readonly WantedMove[],
    isDetached: boolean = false,
  ): Promise<Map<string, Error>> {
    this.#directories.push(...moves.flatMap(directoriesOf));
    for (const place of this.#directories) {
      this.effects.mayHaveChanged(replicasOf(place));
    }
    // Brokers remember the log directories for replicas that they do not have yet.
    await this.placeReplicas();
    const errors = new Map(isDetached ? this.unaccepted() : []);
    const accepted = moves.filter((move) => !errors.has(partitionKey(move)));
    // An empty request would change the throttle of all reassignments in progress.
    if (accepted.length === 0) return errors;
    const results = await this.effects.track(
      accepted.map(replicasOf),
      () => this.#alter(accepted, isDetached),
      errorsOf,
    );
    for (const result of results) {
      if (result.error !== null) errors.set(partitionKey(result), result.error);
    }
    return errors;
  }

  async #alter(moves: readonly WantedMove[], isDetached: boolean) {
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
      this.effects.mayHaveChanged(THROTTLES);
      await this.throttles.set(
        moves.map(throttledOf),
        bytesPerSecond,
        isDetached,
      );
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
  async placeReplicas(): Promise<void> {
    if (this.#directories.length === 0) return;
    const results = await this.#admin.alterReplicaLogDirs(this.#directories);
    for (const { error, ...replica } of results) {
      if (error === null || isRemembered(error) || isTransient(error)) continue;
      throw new ExitError(
        exitCodeOf(error),
        `${partitionKey(replica)}: ${rejectionText(replica, error)}`,
      );
    }
    this.#directories = results.filter(({ error }) => error !== null);
  }

  /** The log directories that no broker has accepted yet, as errors by `partitionKey`. */
  *unaccepted(): Iterable<[string, Error]> {
    for (const { error, ...replica } of this.#directories) {
      if (!error || isRemembered(error)) continue;
      const text = `${rejectionText(replica, error)}; run the command again`;
      yield [partitionKey(replica), new Error(text)];
    }
  }
}

/** Whether the broker lacks the replica so far, and will create it in the requested directory. */
function isRemembered(error: Error): boolean {
  return error instanceof KafkaError &&
    (error.errorName === "REPLICA_NOT_AVAILABLE" ||
      error.errorName === "UNKNOWN_TOPIC_OR_PARTITION");
}

function rejectionText(
  { brokerId, path }: ReplicaDirectory,
  error: Error,
): string {
  return `broker ${brokerId} did not accept the move to ${path}: ${
    errorText(error)
  }`;
}
