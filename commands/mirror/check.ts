// kq mirror check

import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { on } from "../../core/tools/cli/permissions.ts";
import {
  checkFlags,
  type FlagRows,
  type FlagValues,
  outputFlags,
  type OutputFormat,
} from "../../core/tools/cli/args/flags.ts";
import {
  type OffsetExpression,
  parseOffset,
} from "../../core/tools/cli/expressions/offset_expression.ts";
import { printRows, type RowShape } from "../../core/tools/cli/formats/rows.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { asError } from "../../core/client/client_error.ts";
import { checkPartition, type Verdict } from "../../core/tools/mirror/check.ts";
import type { MirroredTopic } from "../../core/tools/mirror/mirrored_topic.ts";
import { errorField, reportItems } from "../../core/tools/cli/item_errors.ts";
import {
  checkSources,
  fileArgument,
  flowsOf,
  statusFlags,
  type Surveyed,
  withSurveys,
} from "./_mirror.ts";
import { resolveOffsets } from "../../core/tools/offsets/offsets.ts";
import { inParts } from "../../core/platform/base/concurrency.ts";
import { isFailure, type Item } from "../../core/tools/mirror/compare/item.ts";
import { failedItems, noteItems, summaryOf } from "./_items.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { compareClusters } from "../../core/tools/mirror/compare/compare.ts";
import { forwardOf } from "../../core/tools/mirror/direction.ts";
import type { Missing } from "../../core/tools/mirror/offsets/lag.ts";
import { promotionWarnings } from "../../core/tools/mirror/failover/warnings.ts";
import { notChecked } from "../../core/tools/cli/check_result.ts";

const TOPICS_AT_ONCE = 8;

const PARTITIONS: RowShape = {
  columns: [
    { field: "flow" },
    { field: "topic" },
    { field: "partition" },
    { field: "fromOffset" },
    { field: "toOffset" },
    { field: "records" },
    { field: "skipped" },
    { field: "checksum", wide: true },
    { field: "equal" },
  ],
  nameField: "topic",
};

type FlowItem = Item & { readonly flow: string };

const ownFlags = {
  items: {
    kind: "switch",
    doc: "Only list the items; do not compare each record",
  },
  strict: {
    kind: "switch",
    doc:
      "Also fail for warnings, such as ACLs that the flow does not copy, or consumers left on the source",
  },
  "from-offset": {
    kind: "text",
    short: "s",
    value: "OFFSET",
    doc: "First source offset to compare: N, -N, +N, @TIME",
  },
  "to-offset": {
    kind: "text",
    short: "e",
    value: "OFFSET",
    doc: "Offset to stop at (exclusive)",
  },
  ...checkFlags,
  ...statusFlags,
  ...outputFlags,
} as const satisfies FlagRows;

export default command({
  details: `
    Compares the keys, values, headers and timestamps of committed records. Then lists the source's
    topics, groups, ACLs, users, quotas and schemas as equal, behind, excluded or not transferable.
    Exits with 1 if an item that the flow is set to copy is missing, different or not compared, and
    warns about other items. Formats other than tables print the partitions, or with --items the
    items.`,
  args: [fileArgument],
  flags: ownFlags,
  permissions: {
    needs: [
      on("Topic", "Read DescribeConfigs"),
      "Describe Group",
      on("Topic target:@t", "Read DescribeConfigs"),
      "Describe Group target:@g",
    ].join(", "),
    note:
      "with translated offsets, as on Apache Kafka, also Read on the target's topic `kq-mirror.*`; [group settings and other flows](../operate/mirror.md#permissions) need more",
  },
  examples: [
    "kq mirror check mm2.properties",
    "kq mirror check --from east:9092 --to west:9092 --all-acls --items -o json",
    "kq mirror check mm2.properties -t orders --from-offset @-1h",
  ],
  run: (context, { flags, args }) => {
    const nowMs = context.host.clock.wallMs();
    const range = [flags["from-offset"], flags["to-offset"]].map((text) =>
      text === undefined ? null : parseOffset(text, nowMs)
    );
    if (range.some((each) => each?.kind === "stored")) {
      throw new UsageError(
        "stored applies only to groups: use N, -N, +N or @TIME",
      );
    }
    const flows = flowsOf(context, flags, args[0]);
    return withSurveys(
      context,
      flows,
      flags,
      (surveys) => check(context, surveys, range, flags),
    );
  },
});

async function check(
  context: CommandContext,
  surveys: readonly Surveyed[],
  range: readonly (OffsetExpression | null)[],
  flags: FlagValues<typeof ownFlags>,
): Promise<number> {
  const topics = surveys.flatMap((each) => each.topics)
    .filter(({ original }) => original !== null);
  checkSources(surveys, topics);
  const items = await compareFlows(surveys, flags.topic.length > 0);
  const expired = items.filter(isFailure).filter((item) => item.expired);
  const results = (await inParts(
    flags.items ? [] : topics,
    TOPICS_AT_ONCE,
    (part) => Promise.all(part.map((each) => checkTopic(each, range, expired))),
  )).flat();
  const all = withDifferences(items, results);
  for (const item of all) {
    if (item.notChecked !== undefined) {
      context.notChecked(item.notChecked);
    } else if (item.status === "not compared") {
      context.notChecked(notChecked(
        item.name === "*"
          ? `the ${item.kind} items`
          : `${item.kind} ${item.name}`,
        item.detail,
      ));
    }
  }
  if (all.some(({ isHidden }) => isHidden)) context.out.isPartial = true;
  if (!flags.items) {
    const rows = results.map(({ row }) => row);
    await printRows(context.out, flags.output, { ...PARTITIONS, rows });
  }
  const listsItems = flags.items || flags.output === "table" ||
    flags.output === "wide";
  if (listsItems) {
    if (!flags.items) await context.out.line("");
    await printItems(context, flags.output, all, surveys.length > 1);
  }
  await context.out.flush();
  const exitCode = reportItems(context, results);
  if (listsItems) context.note(summaryOf(all));
  else noteItems(context, all);
  for (const { clients, topics } of surveys) {
    const due = topics.filter(({ state }) => state === "mirroring");
    for (const line of await promotionWarnings(clients, due)) {
      context.note(line);
    }
  }
  const hasFailed = failedItems(context, all, flags.strict).length > 0;
  if (!hasFailed && failedItems(context, all, true).length > 0) {
    context.note(
      "warning: some items above need your attention; with --strict, they fail the check",
    );
  }
  return exitCode || (hasFailed ? ExitCode.FAILED : ExitCode.DONE);
}

async function compareFlows(
  surveys: readonly Surveyed[],
  isNarrowed: boolean,
): Promise<FlowItem[]> {
  return (await Promise.all(surveys.map(async ({ clients, topics }) => {
    const items = await compareClusters({
      ...forwardOf(clients),
      topics,
      isNarrowed,
      isCutover: false,
    });
    return items.map((item) => ({ ...item, flow: clients.flow.name }));
  }))).flat();
}

/** Equal offset ranges do not make a topic's records equal. */
function withDifferences(
  items: readonly FlowItem[],
  results: Awaited<ReturnType<typeof checkTopic>>,
): FlowItem[] {
  const failed = results.filter(({ error }) => error !== null);
  return items.map((item) => {
    const first = item.kind === "records" &&
      (!isFailure(item) || item.isWarning) &&
      failed.find(({ row }) =>
        row.flow === item.flow && row.topic === item.name
      );
    return first
      ? {
        ...item,
        status: "different",
        isWarning: false,
        detail: `${first.name}: ${first.error!.message}`,
      }
      : item;
  });
}

function printItems(
  context: CommandContext,
  format: OutputFormat,
  items: readonly FlowItem[],
  showsFlow: boolean,
): Promise<void> {
  return printRows(context.out, format, {
    columns: [
      { field: "flow", wide: showsFlow ? undefined : true },
      { field: "status" },
      { field: "kind" },
      { field: "name" },
      { field: "detail" },
    ],
    nameField: "name",
    rows: items.map(({ flow, kind, name, status, detail }) => ({
      flow,
      kind,
      name,
      status,
      detail,
    })),
  });
}

/** @param expired The items of mirror topics that lack their oldest records. */
async function checkTopic(
  mirrored: MirroredTopic,
  range: readonly (OffsetExpression | null)[],
  expired: readonly FlowItem[],
) {
  const { clients, topic, original, copy, copyName } = mirrored;
  if (mirrored.state === "recreated") return [];
  const [starts, ends] = await Promise.all(
    range.map((expression) =>
      expression &&
      resolveOffsets(clients.source, original!.partitions, expression, {
        isolationLevel: "read_committed",
      })
    ),
  );
  const positions = mirrored.isCopied ? await mirrored.positions() : [];
  const results = [];
  for (const { partition } of original!.partitions) {
    const wanted = {
      start: starts?.[partition] ?? 0,
      end: ends?.[partition] ?? Infinity,
    };
    const found = partition < (copy?.partitions.length ?? 0)
      ? await checkPartition(
        mirrored,
        partition,
        wanted,
        positions[partition] ?? Infinity,
      ).catch(asError)
      : new Error(`the target has no ${copyName}:${partition}`);
    const verdict = found instanceof Error ? null : found;
    const gap = expired.find(({ flow, name }) =>
      flow === clients.flow.name && name === topic
    )
      ?.expired?.find((each) =>
        each.partition === partition && each.end > wanted.start
      );
    const error = found instanceof Error ? found : faultOf(found, gap);
    const row = {
      flow: clients.flow.name,
      topic,
      partition,
      fromOffset: verdict?.start ?? null,
      toOffset: verdict?.end ?? null,
      records: verdict?.equal ?? null,
      skipped: verdict?.skipped ?? null,
      checksum: verdict?.checksum.toString(16).padStart(8, "0") ?? null,
      equal: error === null,
      ...errorField(error),
    };
    results.push({ name: `${topic}:${partition}`, error, row });
  }
  return results;
}

function faultOf(
  { difference, equal, isInexact }: Verdict,
  gap: Missing | undefined,
): Error | null {
  if (difference !== null) return new Error(difference);
  if (gap !== undefined) {
    return new Error(
      `the mirror topic has deleted offsets ${gap.offset} to ${gap.end - 1}`,
    );
  }
  return equal === 0 && isInexact
    ? new Error(
      "nothing was verified: no record in the range is known to be in both " +
        "clusters",
    )
    : null;
}
