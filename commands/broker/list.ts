// kq broker list

import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  listingFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import {
  cellText,
  printable,
  printRows,
} from "../../core/tools/cli/formats/rows.ts";
import type { Admin } from "../../core/client/admin.ts";
import type { BrokerRow } from "../../core/broker/features/console/rows.ts";
import { joinHostPort } from "../../core/platform/host/node/connection.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { mbeansOf } from "../../core/tools/brokers/broker_metrics.ts";
import {
  brokerState,
  STATE_MBEANS,
} from "../../core/tools/brokers/broker_state.ts";
import { activeControllerId } from "../../core/tools/health/quorum_health.ts";
import { noteIfHidden } from "../../core/tools/access/visibility.ts";
import {
  markedBrokers,
  MARKS_MBEAN,
} from "../../core/tools/brokers/broker_marks.ts";
import { readFencedBrokers } from "../../core/tools/brokers/fenced_brokers.ts";
import { scaledLimitMs } from "../../core/tools/connection/time_limits.ts";
import { isNetworkFailure } from "../../core/client/client_error.ts";
import { notChecked } from "../../core/tools/cli/check_result.ts";

const QUORUM_TIMEOUT_MS = 3000;

export default command({
  details: `
    An offline broker is "away" if it has replicas, and "gone" if it is only registered. The state
    also shows brokers that are drained, in maintenance or removed. Only kq brokers report their
    load, version, disks and certificates. Rates cover the last minute.`,
  args: [],
  flags: {
    all: {
      kind: "switch",
      doc:
        "Show gone, drained and removed brokers as such also in a pipe, or with -o",
    },
    ...listingFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: {
    needs: "",
    note: "load and disks need Describe on the cluster",
  },
  examples: ["kq broker list", "kq broker list -o yaml"],
  run: async (context, { flags }) => {
    const nowMs = context.host.clock.wallMs();
    const isTable = flags.output === "table" || flags.output === "wide";
    const rows = await withAdmin(
      context,
      flags,
      async (admin) => {
        await noteIfHidden(context, admin, "topics");
        const fencedIds = isTable || flags.all
          ? await registeredOfflineIds(context, admin)
          : [];
        return await brokerRows(admin, nowMs, fencedIds);
      },
    );
    // Scripts count the rows, and compare the state with "up".
    const showsAll = flags.all || isTable && context.out.isTerminal;
    await printRows(context.out, flags.output, {
      columns: [
        { field: "id" },
        { field: "address" },
        { field: "rack", wide: true },
        { field: "state" },
        {
          field: "version",
          // With the commit, the table would not fit 80 columns.
          terminalText: ({ version }) =>
            flags.output === "wide"
              ? cellText(version)
              : cellText(version).split("+")[0],
        },
        { field: "leaderCount", heading: "LEADERS" },
        { field: "replicaCount", heading: "REPLICAS" },
        {
          field: "busyShare",
          heading: "BUSY",
          terminalText: ({ busyShare }) =>
            busyShare === null
              ? "-"
              : `${Math.round(Number(busyShare) * 100)}%`,
        },
        { field: "bytesInPerSecond", heading: "IN/S" },
        { field: "bytesOutPerSecond", heading: "OUT/S" },
        { field: "produceP99Ms", wide: true },
        { field: "residentBytes", wide: true },
        { field: "directories", wide: true },
        { field: "certificates", wide: true },
      ],
      nameField: "id",
      rows: rows.filter(({ state }) => showsAll || state !== "gone").map((
        row,
      ) => isTable ? { ...row, state: stateText(row, showsAll) } : row),
    });
    if (!isTable) return;
    for (const row of showsAll ? [] : rows) {
      if (row.state !== "gone" && !row.isDrained && !row.isRemoved) continue;
      context.note(
        `broker ${row.id}: ${
          stateText(row, true)
        } (--all shows this in the table)`,
      );
    }
    if (rows.every(({ version }) => version === null)) {
      context.note(
        "note: only kq brokers report their version and load, to users with the Describe permission on the cluster; " +
          "kq cluster info --apis lists the API versions for any user",
      );
    }
    for (const { id, problems } of rows) {
      for (const line of problems) {
        context.note(`broker ${id}: ${printable(line)}`);
      }
    }
  },
});

/** Only the metadata quorum knows them. The other rows must not depend on it. */
async function registeredOfflineIds(
  context: CommandContext,
  admin: Admin,
): Promise<number[]> {
  const { cluster } = admin;
  await cluster.ensureNodes(cluster.deadline());
  try {
    const timeoutMs = scaledLimitMs(cluster, QUORUM_TIMEOUT_MS);
    return (await readFencedBrokers(admin, timeoutMs) ?? []).map(({ id }) =>
      id
    );
  } catch (error) {
    if (!isNetworkFailure(error)) throw error;
    context.notChecked(notChecked(
      "for offline brokers without replicas",
      "the metadata quorum does not respond (kq cluster health)",
    ));
    return [];
  }
}

function stateText(row: BrokerRow, showsAll: boolean): string {
  return [
    row.state,
    showsAll && row.isDrained && "drained",
    row.isInMaintenance && "maintenance",
    showsAll && row.isRemoved && "removed",
  ]
    .filter(Boolean).join();
}

async function brokerRows(
  admin: Admin,
  nowMs: number,
  fencedIds: readonly number[],
): Promise<BrokerRow[]> {
  const { controllerId: reportedId, nodes } = await admin.describeCluster();
  const controllerId = await activeControllerId(admin, reportedId);
  const topics = await admin.listTopics({ includeInternal: true });
  const described = await admin.describeTopics(topics.map(({ name }) => name));
  const partitions = described.flatMap((topic) => topic.partitions);
  const replicas = partitions.flatMap((partition) => partition.replicas);
  const ids = [
    ...new Set([...nodes.map(({ id }) => id), ...replicas, ...fencedIds]),
  ].sort((
    a,
    b,
  ) => a - b);
  const reports = await Promise.all(
    nodes.map(async ({ id }) => ({
      id,
      ...await mbeansOf(admin, id, [...STATE_MBEANS, MARKS_MBEAN]),
    })),
  );
  const [drained, maintenance, removed] =
    (["drained", "maintenance", "removed"] as const)
      .map((mark) =>
        markedBrokers(reports.flatMap(({ mbeans }) => mbeans), mark) ?? []
      );
  return ids.map((id): BrokerRow => {
    const node = nodes.find((each) => each.id === id);
    const reported = reports.find((each) => each.id === id);
    return {
      id,
      address: node ? joinHostPort(node.host, node.port) : null,
      rack: node?.rack ?? null,
      state: !node
        ? (replicas.includes(id) ? "away" : "gone")
        : id === controllerId
        ? "controller"
        : "up",
      isResponding: reported !== undefined && !reported.error,
      isInMaintenance: maintenance.includes(id),
      isDrained: drained.includes(id),
      isRemoved: removed.includes(id),
      leaderCount: partitions.filter(({ leader }) => leader === id).length,
      replicaCount: replicas.filter((each) => each === id).length,
      ...brokerState(reported?.mbeans ?? [], nowMs),
      ...reported?.error &&
        { problems: [`not responding: ${reported.error.message}`] },
    };
  });
}
