// kq txn describe

import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  listingFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { printRows, type Row } from "../../core/tools/cli/formats/rows.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import type { Admin, TransactionDescription } from "../../core/client/admin.ts";
import { errorField, reportItems } from "../../core/tools/cli/item_errors.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { OPEN_STATES } from "../../core/tools/transactions/transactions.ts";
import { checkListing } from "../../core/tools/access/visibility.ts";
import { selectNames } from "../../core/tools/topics/name_patterns.ts";

export default command({
  details: `
    Shows the state of transactional ids. The partitions listed are in the open transaction, or are
    waiting for its commit or abort marker.`,
  args: [{
    name: "TRANSACTIONAL-ID",
    doc: "A transactional id; with --regex, a pattern",
    optional: true,
    many: true,
  }],
  flags: {
    "transactional-id": {
      kind: "text",
      many: true,
      value: "ID",
      doc: "A transactional id; same as TRANSACTIONAL-ID",
    },
    regex: {
      kind: "switch",
      short: "r",
      doc: "Treat the ids as regular expressions",
    },
    ...listingFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Describe TransactionalId" },
  examples: [
    "kq txn describe billing-7",
    "kq txn describe -r 'billing-.*' -o json",
  ],
  run: (context, { flags, args }) => {
    const names = [...args, ...flags["transactional-id"]];
    if (names.length === 0) {
      throw new UsageError(
        "TRANSACTIONAL-ID is missing: specify one, or a pattern with --regex",
      );
    }
    return withAdmin(context, flags, async (admin) => {
      const ids = await chosenIds(context, admin, names, flags.regex);
      const results = ids.length === 0
        ? []
        : await admin.describeTransactions(ids);
      const nowMs = context.host.clock.wallMs();
      // Document formats have a field for an error.
      const isDocument = ["json", "ndjson", "yaml"].includes(flags.output);
      await printRows(context.out, flags.output, {
        columns: [
          { field: "transactionalId" },
          { field: "state" },
          { field: "producerId" },
          { field: "producerEpoch" },
          { field: "coordinator" },
          { field: "timeoutMs", wide: true },
          { field: "startTimeMs", wide: true },
          { field: "durationMs" },
          { field: "partitions" },
        ],
        nameField: "transactionalId",
        rows: results
          .filter(({ error }) => error === null || isDocument)
          .map(({ transactionalId, value, error }) => ({
            transactionalId,
            ...(value === null ? {} : rowOf(value, nowMs)),
            ...errorField(error),
          })),
      });
      return reportItems(
        context,
        results.map(({ transactionalId, error }) => ({
          name: transactionalId,
          error,
        })),
      );
    });
  },
});

async function chosenIds(
  context: CommandContext,
  admin: Admin,
  names: readonly string[],
  isRegex: boolean,
): Promise<string[]> {
  if (!isRegex) return [...new Set(names)];
  await checkListing(context, admin, "transactional ids", {
    args: names,
    isRegex,
  });
  const listed = await admin.listTransactions();
  return [
    ...selectNames(context, listed.map((each) => each.transactionalId), {
      args: names,
      isRegex,
      noun: "transactional id",
      unmatched: "error",
    }),
  ];
}

function rowOf(description: TransactionDescription, nowMs: number): Row {
  const { startTimeMs } = description;
  return {
    state: description.state,
    producerId: description.producerId,
    producerEpoch: description.producerEpoch,
    coordinator: description.coordinator,
    timeoutMs: description.timeoutMs,
    startTimeMs,
    // For a completed transaction, only the start time is known.
    durationMs: startTimeMs === null || !OPEN_STATES.has(description.state)
      ? null
      : Math.max(nowMs - startTimeMs, 0),
    partitions: description.partitions.map(({ topic, partition }) =>
      `${topic}:${partition}`
    ),
  };
}
