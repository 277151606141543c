// The cluster as seen by a user of `kq sql server`. Stores and persistent queries read
// with the server's own permissions, so the user's permissions are checked with the
// cluster first.

import {
  DeniedError,
  type TopicRight,
} from "../../processing/sql/cluster/cluster.ts";
import type { WaitContext } from "../cli/command.ts";
import { SqlTopics } from "../sql_shell/topics.ts";

const RIGHT_BITS = { READ: 1 << 3, WRITE: 1 << 4, DELETE: 1 << 6 };

export class UserTopics extends SqlTopics {
  constructor(
    context: WaitContext,
    config: ReadonlyMap<string, string>,
    timeoutMs: number | undefined,
    private readonly user: string,
  ) {
    super(context, config, timeoutMs);
  }

  override async require(
    right: TopicRight,
    topic: string,
  ): Promise<void> {
    const [{ error, authorizedOperations: bits }] = await this.admin
      .describeTopics([topic], { includeAuthorizedOperations: true });
    if (
      error !== null &&
      !/^(UNKNOWN_TOPIC|TOPIC_AUTHORIZATION|LEADER_NOT)/.test(error.errorName)
    ) throw error;
    if (error === null && bits === null) {
      throw new DeniedError(
        "brokers before Kafka 2.3 do not report a user's permissions; start " +
          "the server with --anonymous",
      );
    }
    if (((bits ?? 0) & RIGHT_BITS[right]) !== 0) return;
    // Brokers may not report the authorized operations of a missing topic.
    if (
      right !== "READ" && error?.errorName === "UNKNOWN_TOPIC_OR_PARTITION"
    ) {
      const [made] = await this.admin.createTopics([{ name: topic }], {
        validateOnly: true,
      });
      if (made.error === null) return;
    }
    throw new DeniedError(
      `${this.user} is not authorized to ${right} the ` +
        `topic ${topic}; grant it with kq acl add`,
    );
  }
}
