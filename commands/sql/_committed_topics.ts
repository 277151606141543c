// The topics of `kq sql` with read_committed. A query with an end fails if an open transaction
// holds records back, because its figures would be too low.

import type { Input } from "../../core/processing/sql/cluster/cluster.ts";
import { requireComplete } from "../../core/tools/records/incomplete_read.ts";
import { awaitOpenTransactions } from "../../core/tools/transactions/open_transactions.ts";
import { type Span, SqlTopics } from "../../core/tools/sql_shell/topics.ts";

export class CommittedTopics extends SqlTopics {
  override async open(topic: string, span: Span): Promise<Input> {
    if (span.untilEnd || span.to !== null) {
      const { admin } = this;
      const [{ partitions }] = await admin.describeTopics([topic]);
      const online = partitions.filter(({ leader }) => leader >= 0);
      requireComplete(
        await awaitOpenTransactions(admin, online, {
          to: span.to,
          waitMs: admin.cluster.settings.apiTimeoutMs,
        }),
      );
    }
    return await super.open(topic, span);
  }
}
