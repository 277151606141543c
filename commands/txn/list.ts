// kq txn list

import { command } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  listingFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { didYouMean } from "../../core/platform/config/did_you_mean.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { transactionStatuses } from "../../core/coordinators/transactions/transaction_state.ts";
import { OPEN_STATES } from "../../core/tools/transactions/transactions.ts";
import { checkListing } from "../../core/tools/access/visibility.ts";
import { selectNames } from "../../core/tools/topics/name_patterns.ts";

export default command({
  details: `
    Lists the transactional ids of all transaction coordinators.`,
  args: [{
    name: "TRANSACTIONAL-ID",
    doc: "Only these transactional ids; with --regex, patterns",
    optional: true,
    many: true,
  }],
  flags: {
    regex: {
      kind: "switch",
      short: "r",
      doc: "Treat the ids as regular expressions",
    },
    state: {
      kind: "text",
      many: true,
      value: "STATE",
      doc: "Only those in this state, such as Ongoing or PrepareCommit",
    },
    "producer-id": {
      kind: "whole",
      min: 0,
      many: true,
      value: "N",
      doc: "Only those of this producer id",
    },
    "min-duration": {
      kind: "duration",
      value: "TIME",
      doc: "Only transactions open for longer than this, such as 10m",
    },
    ...listingFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Describe TransactionalId" },
  examples: [
    "kq txn list",
    "kq txn list --state Ongoing --min-duration 10m -o name",
  ],
  run: async (context, { flags, args }) => {
    const states = flags.state.flatMap((text) => text.split(",")).map(stateOf);
    const minDurationMs = flags["min-duration"] ?? null;
    const listed = await withAdmin(
      context,
      flags,
      async (admin) => {
        await checkListing(context, admin, "transactional ids", {
          args,
          isRegex: flags.regex,
        });
        return await admin.listTransactions({
          states,
          producerIds: flags["producer-id"],
          minDurationMs,
        });
      },
    );
    const ids = selectNames(
      context,
      listed.map((each) => each.transactionalId),
      {
        args,
        isRegex: flags.regex,
        noun: "transactional id",
        unmatched: "warning",
      },
    );
    // Brokers measure the duration from the start, even if the transaction has ended.
    const isOpenLongEnough = (state: string) =>
      minDurationMs === null || OPEN_STATES.has(state);
    await printRows(context.out, flags.output, {
      columns: [
        { field: "transactionalId" },
        { field: "state" },
        { field: "producerId" },
        { field: "coordinator" },
      ],
      nameField: "transactionalId",
      rows: listed
        .filter(({ transactionalId, state }) =>
          ids.has(transactionalId) && isOpenLongEnough(state)
        )
        .map(({ transactionalId, state, producerId, coordinator }) => ({
          transactionalId,
          state,
          producerId,
          coordinator,
        })),
    });
  },
});

/** A state as Kafka writes it. */
function stateOf(text: string): string {
  const wanted = text.trim().toLowerCase();
  const state = transactionStatuses.find((name) =>
    name.toLowerCase() === wanted
  );
  if (state !== undefined) return state;
  throw new UsageError(
    `--state: expected one of ${transactionStatuses.join(", ")}, got ${
      JSON.stringify(text)
    }${didYouMean(text, transactionStatuses)}`,
  );
}
