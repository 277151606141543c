// Lets a SELECT leave out offline partitions, and fails it afterwards.

import { onlinePartitions } from "../topics/online_partitions.ts";
import type { WaitContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { ExitError } from "../cli/usage_error.ts";
import type { Admin } from "../../client/admin.ts";
import type { TopicPartition } from "../../client/metadata.ts";
import { incompleteResult } from "../../processing/sql/cluster/cluster.ts";

const nameOf = ({ topic, partition }: TopicPartition) =>
  `${topic}:${partition}`;

/** The offline partitions of the current statement. */
export class SkippedPartitions {
  /** The compacted topics that the statement has read with AS OF. */
  readonly compactedTopics = new Set<string>();
  /** `null` while no partition may be skipped, as in statements that write to a topic. */
  #names: Set<string> | null;

  /** @param names If given, partitions may be skipped at any time, and are added to it. */
  constructor(names: Set<string> | null = null) {
    this.#names = names;
  }

  /**
   * Runs a statement that may skip partitions.
   *
   * @throws {ExitError} After the statement, if it skipped any, unless `allowsPartial`.
   */
  async allowDuring(
    statement: () => Promise<void>,
    allowsPartial = false,
  ): Promise<void> {
    const names = this.#names = new Set<string>();
    try {
      await statement();
    } finally {
      this.#names = null;
    }
    if (names.size === 0 || allowsPartial) return;
    throw new ExitError(ExitCode.FAILED, incompleteResult(names));
  }

  /** Returns the partitions to read. A skipped one stays skipped, so that all scans agree. */
  async filter(
    context: WaitContext,
    admin: Admin,
    partitions: readonly (TopicPartition & { readonly leader: number })[],
  ): Promise<readonly TopicPartition[]> {
    const names = this.#names;
    const rest = partitions.filter((each) => !names?.has(nameOf(each)));
    const places = rest.map(({ topic, partition }) => ({ topic, partition }));
    if (names === null || rest.every(({ leader }) => leader >= 0)) {
      return places;
    }
    const online = await onlinePartitions(context, admin, places);
    for (const each of places) {
      if (!online.includes(each)) names.add(nameOf(each));
    }
    return online;
  }
}
