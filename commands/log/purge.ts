// kq log purge

import type { Admin } from "../../core/client/admin.ts";
import { asError } from "../../core/client/client_error.ts";
import { offlineBrokers } from "../../core/tools/access/visibility.ts";
import { reportItems } from "../../core/tools/cli/item_errors.ts";
import { requireConfirmation } from "../../core/tools/cli/confirmation.ts";
import { topicNames } from "../../core/tools/topics/topic_names.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import {
  connectionFlags,
  dryRunFlags,
  outputFlags,
  partialFlags,
} from "../../core/tools/cli/args/flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import {
  purgeSetAsideLogs,
  type SetAsideLogs,
} from "../../core/tools/topics/set_aside_logs.ts";

export default command({
  details: `
    Deletes the logs of a topic that brokers have set aside, such as *-stray folders. They may hold
    the last copy of records: kq log dump reads them, and kq cluster recover restores a missing
    topic. The topic's replicas and the trash stay. Asks for confirmation on a terminal; otherwise
    needs --yes. Requires kq brokers.`,
  args: [{
    name: "TOPIC",
    flag: "topic",
    doc: "A topic, which need not exist",
    many: true,
  }],
  flags: {
    yes: { kind: "switch", short: "y", doc: "Do not ask for confirmation" },
    ...dryRunFlags,
    ...partialFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Delete Topic" },
  noUndo: "deleted records come back only from a backup",
  examples: ["kq log purge orders --dry-run"],
  run: (context, { flags, args }) => {
    const topics = topicNames(args);
    return withAdmin(context, flags, async (admin) => {
      const offline = await offlineBrokers(admin);
      if (offline !== null) context.incomplete(offline);
      let results = await listLogs(admin, topics);
      const found = results.flatMap(({ logs }) => logs);
      const isChecked = results.every(({ error }) => error === null);
      const deletes = isChecked && found.length > 0 && !flags["dry-run"];
      if (deletes) {
        const question = `Delete ${found.length} logs that are set aside?`;
        await requireConfirmation(context, flags.yes, question);
        results = await Promise.all(
          results.map((listed) => deleteLogs(admin, topics, listed)),
        );
      }
      await printRows(context.out, flags.output, {
        columns: ["broker", "topic", "partition", "folder", "deleted"]
          .map((field) => ({ field })),
        nameField: "folder",
        rows: results.flatMap(({ broker, logs }) =>
          logs.map((log) => ({ broker, ...log, deleted: deletes }))
        ),
      });
      for (const name of isChecked ? topics : []) {
        if (found.some(({ topic }) => topic === name)) continue;
        context.note(`warning: no broker has set aside a log of ${name}`);
      }
      return reportItems(context, results);
    });
  },
});

interface BrokerResult {
  readonly broker: number;
  readonly name: string;
  readonly logs: SetAsideLogs;
  readonly error: Error | null;
}

async function listLogs(
  admin: Admin,
  topics: string[],
): Promise<BrokerResult[]> {
  const { nodes } = await admin.describeCluster();
  const request = { topics, folders: [], validateOnly: true };
  return await Promise.all(
    nodes.map(({ id }) => resultOf(id, purgeSetAsideLogs(admin, id, request))),
  );
}

/** Deletes only the listed folders. A log that was set aside since then is kept, and is an error. */
async function deleteLogs(
  admin: Admin,
  topics: string[],
  { broker, logs }: BrokerResult,
): Promise<BrokerResult> {
  const folders = logs.map(({ folder }) => folder);
  const send = (validateOnly: boolean): Promise<BrokerResult> =>
    resultOf(
      broker,
      purgeSetAsideLogs(admin, broker, { topics, folders, validateOnly }),
    );
  const deleted = await send(false);
  if (deleted.error !== null) return deleted;
  const left = await send(true);
  const kept = left.logs.map(({ folder }) => folder).filter((folder) =>
    !folders.includes(folder)
  );
  const error = kept.length === 0 ? left.error : new Error(
    `kept ${
      kept.join(", ")
    }, set aside after the logs were listed: check with --dry-run, and run this again`,
  );
  return { ...deleted, error };
}

async function resultOf(
  broker: number,
  call: Promise<SetAsideLogs>,
): Promise<BrokerResult> {
  const name = `broker ${broker}`;
  try {
    return { broker, name, logs: await call, error: null };
  } catch (error) {
    return { broker, name, logs: [], error: asError(error) };
  }
}
