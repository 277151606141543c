// Shared by the `kq fault` commands.

import { withAdmin } from "../../core/tools/connection/connect.ts";
import {
  connectionFlags,
  dryRunFlags,
  type OutputFormat,
} from "../../core/tools/cli/args/flags.ts";
import {
  type AnyCommand,
  command,
  type CommandContext,
} from "../../core/tools/cli/command.ts";
import {
  clientConfig,
  type ConnectionFlags,
} from "../../core/tools/cli/connection.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { type Admin, createAdmin } from "../../core/client/admin.ts";
import {
  sendFault,
  validating,
} from "../../core/broker/features/faults/client.ts";
import {
  type ActiveFault,
  type BrokerAction,
  FAULT_CLIENT_ID,
} from "../../core/broker/features/faults/types.ts";
import { KafkaError } from "../../core/platform/wire/kafka/errors.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";

/** Runs `use` with a client that no fault rule affects. */
export function withFaultAdmin<T>(
  context: CommandContext,
  flags: ConnectionFlags,
  use: (admin: Admin) => Promise<T>,
): Promise<T> {
  const X = [...flags.X, `client.id=${FAULT_CLIENT_ID}`];
  return withAdmin(context, { ...flags, X }, use);
}

export function printFaults(
  { out }: CommandContext,
  output: OutputFormat,
  faults: readonly ActiveFault[],
): Promise<void> {
  const fields = "id api topic clientId error drop delayMs when count hits";
  const wideFields = ["broker", "skip", "probability", "seed"];
  return printRows(out, output, {
    columns: [
      ...fields.split(" ").map((field) => ({ field })),
      ...wideFields.map((field) => ({ field, wide: true as const })),
    ],
    nameField: "id",
    rows: faults.map((fault) => ({ ...fault })),
  });
}

/** Builds the command that stops, starts, restarts, pauses or resumes a broker. */
export function brokerCommand(action: BrokerAction): AnyCommand {
  const duration = {
    for: { kind: "duration", value: "TIME", doc: "Undo it after this time" },
  } as const;
  const isTimed = action === "stop" || action === "pause";
  return command({
    details:
      "Works on the clusters of `kq run --faults` and `startBroker({ faults: true })`.",
    args: [{ name: "ID", doc: "A broker id" }],
    flags: {
      ...(isTimed ? duration : {}) as typeof duration,
      ...dryRunFlags,
      ...connectionFlags,
    },
    permissions: { needs: "Alter Cluster" },
    noUndo: "it is meant for test clusters",
    examples: [`kq fault ${action} 1${isTimed ? " --for 5s" : ""}`],
    run: async (context, { flags, args: [id] }) => {
      if (!/^\d{1,9}$/.test(id)) {
        throw new UsageError(`expected a broker id, got "${id}"`);
      }
      const brokerId = Number(id);
      const config = await clientConfig(context, flags);
      const admins = config.get("bootstrap.servers")!.split(",").map((server) =>
        createAdmin(context.host, {
          ...Object.fromEntries(config),
          "bootstrap.servers": server,
          "client.id": FAULT_CLIENT_ID,
        })
      );
      try {
        // Any broker can do it for the others, and some may be stopped or paused.
        const { admin, ids } = await Promise.any(admins.map(async (admin) => {
          const { nodes } = await admin.describeCluster();
          return { admin, ids: nodes.map((node) => node.id) };
        })).catch(({ errors }: AggregateError) => Promise.reject(errors[0]));
        const others = ids.filter((other) => other !== brokerId);
        const list = { kind: "list" } as const;
        const probes = others.map((other) =>
          sendFault(admin, other, list).then(() => other)
        );
        const via = await Promise.any(probes).catch(() => ids[0]);
        const durationMs = flags.for;
        await sendFault(
          admin,
          via,
          validating({
            kind: "broker",
            action,
            brokerId,
            durationMs,
          }, flags["dry-run"]),
        );
        if (flags["dry-run"]) {
          noteDryRun(context, `${action} broker ${brokerId}`);
        }
      } catch (error) {
        const isUsage = error instanceof KafkaError &&
          error.errorName === "INVALID_REQUEST";
        throw isUsage ? new UsageError(error.message) : error;
      } finally {
        for (const admin of admins) admin.close();
      }
    },
  });
}
