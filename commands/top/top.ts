// kq top

import { race } from "../../core/platform/base/race.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { clientConfig } from "../../core/tools/cli/connection.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import {
  connectionFlags,
  isCsv,
  listingFlags,
  outputFlags,
  type OutputFormat,
} from "../../core/tools/cli/args/flags.ts";
import { printDocument, printRows } from "../../core/tools/cli/formats/rows.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { type Admin, createAdmin } from "../../core/client/admin.ts";
import { asError } from "../../core/client/client_error.ts";
import { openScreen } from "../../core/platform/host/deno/screen.ts";
import { sleep } from "../../core/platform/host/host.ts";
import { type Activity, activityOf } from "../../core/tools/top/rates.ts";
import { type Sample, takeSample } from "../../core/tools/top/sample.ts";
import {
  type Choice,
  COLUMNS,
  rowsOf,
  SORTS,
  summaryLines,
  tableLines,
  TABLES,
  tablesOf,
} from "../../core/tools/top/tables.ts";
import { keysOf, TopView } from "../../core/tools/top/view.ts";
import { sayingWaits } from "../../core/tools/connection/wait_reporter.ts";
import {
  noteIfHidden,
  warnIfHidden,
} from "../../core/tools/access/visibility.ts";

const INTERVAL_MS = 2000;
const INTERVAL_MIN_MS = 100;
/** Twice the usual commit interval of consumers. */
const GROUP_SPAN_MS = 10_000;
const CTRL_C = "\x03";
const CTRL_Z = "\x1a";

export default command({
  details: `
    Shows records/s by broker, topic and group, and lag trends, for any Kafka cluster. For kq
    brokers it also shows bytes/s, utilization and request latency.

    Keys: a, b, t, g, r select the view, s the sort order; / filters, i shows internal topics,
    arrows scroll, q quits. Piped tables and -o ndjson print continuously; other formats print once.`,
  args: [],
  flags: {
    once: { kind: "switch", doc: "Print the rates of one interval and exit" },
    interval: {
      kind: "duration",
      value: "TIME",
      doc: "Refresh interval (default 2s)",
    },
    view: {
      kind: "choice",
      of: ["all", ...TABLES],
      default: "all",
      value: "VIEW",
      doc: "Which tables to show",
    },
    sort: {
      kind: "choice",
      of: SORTS,
      default: "rate",
      value: "KEY",
      doc: "Sort order",
    },
    filter: { kind: "text", doc: "Only names that contain this text" },
    internal: { kind: "switch", short: "i", doc: "Show internal topics too" },
    ...listingFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: {
    needs: "Describe Topic",
    note: "the brokers' load needs Describe on the cluster",
  },
  examples: [
    "kq top",
    "kq top --view groups --sort lag",
    "kq top --once -o json",
  ],
  isEndless: ({ once }) => !once,
  run: async (context, { flags }) => {
    const { output, once, interval = INTERVAL_MS, filter = "" } = flags;
    if (interval < INTERVAL_MIN_MS) {
      throw new UsageError(
        `--interval: expected at least ${INTERVAL_MIN_MS}ms`,
      );
    }
    if ((isCsv(output) || output === "name") && flags.view === "all") {
      throw new UsageError(
        `-o ${output} prints one table: choose it with --view`,
      );
    }
    const choice = { ...flags, filter };
    const isText = output === "table" || output === "wide";
    // Avoids withAdmin(), whose waiting messages would appear on the screen.
    const admin = createAdmin(context.host, await clientConfig(context, flags));
    const look = () =>
      sayingWaits(context, admin.cluster, () => takeSample(admin));
    try {
      // Connecting and authenticating would otherwise count toward the first interval.
      await look();
      const isOnce = once || !(isText || output === "ndjson");
      if (isOnce) await noteIfHidden(context, admin, "groups");
      await (isOnce ? noteIfHidden : warnIfHidden)(
        context,
        admin,
        "topics",
      );
      const first = await look();
      if (first.beans.value.size === 0 && first.problems.length === 0) {
        context.note(
          "note: only kq brokers report their load, to users with the Describe permission on the cluster",
        );
      }
      if (isOnce) {
        await sleep(context.host.clock, interval);
        const activity = activityOf(first, await look());
        await print(context, output, activity, choice);
        if (!isText && !isCsv(output) && output !== "name") {
          activity.problems.forEach(context.fail);
        }
        return activity.problems.length > 0 ? ExitCode.FAILED : ExitCode.DONE;
      }
      const later = activities(admin, first, interval);
      if (isText && hasScreen(context)) {
        return await onScreen(context, choice, activityOf(first, first), later);
      }
      for await (const each of later) {
        await print(context, output, each, choice);
      }
    } finally {
      admin.close();
    }
  },
});

function hasScreen(context: CommandContext): boolean {
  const { process } = context;
  return process.stdinIsTerminal && process.stdoutIsTerminal &&
    process.env("TERM") !== "dumb";
}

/** Yields one result per interval until the client is closed; waits if the cluster is unreachable. */
async function* activities(admin: Admin, first: Sample, intervalMs: number) {
  const { clock } = admin.cluster.host;
  const kept = [first];
  for (;;) {
    await sleep(clock, intervalMs);
    if (admin.cluster.isClosed) return;
    const before = kept.at(-1)!;
    const now = await takeSample(admin).catch(asError);
    if (now instanceof Error) {
      yield { ...activityOf(before, before), problems: [now.message] };
      continue;
    }
    kept.push(now);
    while (now.groups.atMs - kept[1].groups.atMs >= GROUP_SPAN_MS) kept.shift();
    yield activityOf(before, now, kept[0]);
  }
}

async function print(
  { out, fail }: CommandContext,
  format: OutputFormat,
  activity: Activity,
  choice: Choice,
): Promise<void> {
  const tables = tablesOf(choice)
    .map((table) => [table, rowsOf(activity, table, choice)] as const);
  if (format === "table" || format === "wide") {
    const parts = tables.filter(([, rows]) => rows.length > 0)
      .map(([table, rows]) => tableLines(table, rows));
    for (const lines of [summaryLines(activity), ...parts]) {
      await out.line(`${lines.join("\n")}\n`);
    }
  } else if (isCsv(format) || format === "name") {
    const [[table, rows]] = tables;
    const columns = [["name"], ...COLUMNS[table]].map(([field]) => ({ field }));
    await printRows(out, format, { columns, nameField: "name", rows });
    for (const problem of activity.problems) fail(problem);
  } else {
    const head = Object.entries(activity).filter(([key]) => !(key in COLUMNS));
    await printDocument(out, format, Object.fromEntries([...head, ...tables]));
  }
  await out.flush();
}

async function onScreen(
  context: CommandContext,
  choice: Choice,
  activity: Activity,
  later: AsyncIterable<Activity>,
): Promise<number | void> {
  const view = new TopView(choice);
  let isOpen = true;
  const draw = () => {
    if (isOpen) screen.show(view.lines(activity, screen.size()));
  };
  const screen = openScreen(draw);
  const follow = async () => {
    draw();
    for await (activity of later) draw();
  };
  const obey = async () => {
    for await (const key of typedKeys(context)) {
      if (key === CTRL_C) return ExitCode.INTERRUPTED;
      if (key === CTRL_Z) screen.suspend();
      else if (!view.press(key)) return;
      draw();
    }
  };
  try {
    return await race([follow(), obey()]);
  } finally {
    isOpen = false;
    screen.close();
  }
}

async function* typedKeys(context: CommandContext) {
  const decoder = new TextDecoder();
  const bytes = new Uint8Array(256);
  for (;;) {
    const count = await context.process.readStdin(bytes);
    if (count === null) return;
    yield* keysOf(decoder.decode(bytes.subarray(0, count), { stream: true }));
  }
}
