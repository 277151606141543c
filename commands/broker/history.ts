// kq broker history

import type { LoadRow } from "../../core/broker/features/console/rows.ts";
import { asError } from "../../core/client/client_error.ts";
import { exchange } from "../../core/platform/rpc/exchange.ts";
import {
  describeLoadHistoryRequest,
  describeLoadHistoryResponse,
} from "../../core/platform/wire/kafka/messages/describe_load_history.ts";
import {
  connectionFlags,
  outputFlags,
  partialFlags,
} from "../../core/tools/cli/args/flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { errorText } from "../../core/tools/cli/item_errors.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import {
  callBroker,
  knownBrokers,
} from "../../core/tools/events/broker_calls.ts";

const DESCRIBE_LOAD_HISTORY = exchange(
  describeLoadHistoryRequest,
  describeLoadHistoryResponse,
);

export default command({
  details: `
    Prints the client traffic of each broker in each minute. A broker keeps the last 24 hours in
    memory, until it restarts. The console's charts show the same figures. Requires kq brokers.`,
  args: [],
  flags: {
    since: {
      kind: "duration",
      value: "TIME",
      doc: "Only this much of the past, such as 10m",
    },
    ...partialFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Describe Cluster" },
  examples: ["kq broker history --since 10m", "kq broker history -o csv"],
  run: (context, { flags }) =>
    withAdmin(context, flags, async ({ cluster }) => {
      const sinceMs = flags.since === undefined
        ? 0
        : Math.floor(context.host.clock.wallMs() - flags.since);
      const { online, offline } = await knownBrokers(cluster);
      const results = await Promise.all(
        online.map((id) =>
          callBroker(
            cluster,
            id,
            DESCRIBE_LOAD_HISTORY,
            { sinceMs },
            flags.timeout,
          ).catch(
            asError,
          )
        ),
      );
      if (
        results.length > 0 && results.every((result) => result instanceof Error)
      ) throw results[0];
      const noteMissing = (id: number, reason: string): void =>
        context.incomplete(`the history of broker ${id} is missing: ${reason}`);
      for (const id of offline) noteMissing(id, "it is offline");
      const rows: LoadRow[] = [];
      for (const [at, result] of results.entries()) {
        const broker = online[at];
        if (result instanceof Error) noteMissing(broker, errorText(result));
        else {rows.push(
            ...result.samples.map(({ timeMs, ...rates }) => ({
              time: new Date(timeMs).toISOString(),
              broker,
              ...rates,
            })),
          );}
      }
      await printRows(context.out, flags.output, {
        columns: [
          { field: "time" },
          { field: "broker" },
          { field: "bytesInPerSecond", heading: "IN/S" },
          { field: "bytesOutPerSecond", heading: "OUT/S" },
          { field: "recordsInPerSecond", heading: "RECORDS/S" },
        ],
        nameField: "broker",
        rows: rows.sort((a, b) => Date.parse(a.time) - Date.parse(b.time)),
      });
    }),
});
