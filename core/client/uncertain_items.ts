// Finds the items of a changing call that may have taken effect, although a response had an error for them.

import { reportsNoChange } from "../platform/base/change_outcome.ts";
import { errorByCode } from "../platform/wire/kafka/errors.ts";

/** A broker may also return these after it has made or appended the change. */
export const UNCERTAIN_ERRORS: ReadonlySet<string> = new Set([
  "COORDINATOR_NOT_AVAILABLE",
  "KAFKA_STORAGE_ERROR",
  "NETWORK_EXCEPTION",
  "NOT_CONTROLLER",
  "NOT_COORDINATOR",
  "NOT_ENOUGH_REPLICAS_AFTER_APPEND",
  "NOT_LEADER_OR_FOLLOWER",
  "REQUEST_TIMED_OUT",
  "UNKNOWN_SERVER_ERROR",
]);

export interface ErrorFields {
  readonly errorCode?: number;
  readonly errorMessage?: string | null;
}

/** A response, or a struct in it. */
interface ResponsePart extends ErrorFields {
  readonly groupId?: string;
  readonly name?: string | null;
  readonly partitionIndex?: number;
}

/** The fields that identify a result of the admin client. */
export interface ResultItem {
  readonly group?: string;
  readonly topic?: string;
  readonly name?: string;
  readonly partition?: number;
}

/** Stands for all partitions of a topic, and for an item without partitions. */
const ALL_PARTITIONS = -1;

export class UncertainItems {
  /** Set by an error that names no item. */
  #coversAll = false;
  readonly #partitionsByName = new Map<string, Set<number>>();
  readonly #excluded = new Set<string>();

  /** Adds the items for which a response has an uncertain error. */
  add(part: ResponsePart, parentName: string | null = null): void {
    const { errorCode, errorMessage, partitionIndex = ALL_PARTITIONS } = part;
    const name = parentName ?? part.groupId ?? part.name ?? null;
    const errorName = errorCode ? errorByCode(errorCode).name : "NONE";
    if (!UNCERTAIN_ERRORS.has(errorName)) {
      for (const value of Object.values(part)) {
        if (!Array.isArray(value) || typeof value[0] !== "object") continue;
        for (const each of value) this.add(each, name);
      }
      return;
    }
    if (reportsNoChange(errorMessage)) return;
    // After NOT_CONTROLLER the client repeats the whole request, also its successful items.
    if (name === null || errorName === "NOT_CONTROLLER") {
      this.#coversAll = true;
      return;
    }
    const partitions = this.#partitionsByName.get(name) ?? new Set();
    this.#partitionsByName.set(name, partitions.add(partitionIndex));
  }

  /** Excludes an item that is known to be unchanged. */
  exclude(name: string): void {
    this.#excluded.add(name);
  }

  /** Whether an item may have taken effect. An item without a name stands for the whole call. */
  covers({ group, topic, name, partition }: ResultItem): boolean {
    const key = topic ?? group ?? name;
    if (key === undefined) {
      return this.#coversAll || this.#partitionsByName.size > 0;
    }
    if (this.#excluded.has(key)) return false;
    if (this.#coversAll) return true;
    const partitions = this.#partitionsByName.get(key);
    return partitions !== undefined &&
      (partition === undefined || partitions.has(partition) ||
        partitions.has(ALL_PARTITIONS));
  }
}
