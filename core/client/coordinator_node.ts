// Caches the coordinator of one group or transactional id until an error invalidates
// it.

import { KafkaError } from "../platform/wire/kafka/errors.ts";
import type { Cluster } from "./cluster.ts";
import {
  findCoordinators,
  isCoordinatorFailure,
  KeyType,
} from "./coordinator_calls.ts";

/** The coordinator of one key, looked up on first use. */
export class CoordinatorNode {
  readonly #cluster: Cluster;
  readonly #key: string;
  readonly #keyType: KeyType;
  #nodeId: number | null = null;

  constructor(
    cluster: Cluster,
    key: string,
    keyType: KeyType = KeyType.group,
  ) {
    this.#cluster = cluster;
    this.#key = key;
    this.#keyType = keyType;
  }

  /**
   * @throws {KafkaError} If there is none for now.
   * @throws {ClusterUnreachableError} If no broker responds.
   */
  async find(deadlineMs: number): Promise<number> {
    if (this.#nodeId !== null) return this.#nodeId;
    const found = await findCoordinators(this.#cluster, [this.#key], {
      deadlineMs,
      keyType: this.#keyType,
    });
    const node = found.get(this.#key)!;
    if (typeof node !== "number") throw node;
    this.#nodeId = node;
    return node;
  }

  /** Invalidates the cached coordinator if the error calls for that. */
  noteFailure(error: unknown): void {
    const isMoved = isCoordinatorFailure(error) &&
      !(error instanceof KafkaError &&
        (error.errorName === "COORDINATOR_LOAD_IN_PROGRESS" ||
          error.errorName === "UNSTABLE_OFFSET_COMMIT"));
    if (isMoved) this.forget();
  }

  /** Invalidates the cached coordinator. */
  forget(): void {
    this.#nodeId = null;
  }
}
