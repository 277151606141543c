// kq mirror check

import { command } from "../../core/tools/cli/command.ts";
import { outputFlags } from "../../core/tools/cli/args/flags.ts";
import {
  type OffsetExpression,
  parseOffset,
} from "../../core/tools/cli/expressions/offset_expression.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { asError } from "../../core/client/client_error.ts";
import { checkPartition, type Verdict } from "../../core/tools/mirror/check.ts";
import type { Mirrored } from "../../core/tools/mirror/flow_status.ts";
import { errorField, reportItems } from "../../core/tools/admin/connect.ts";
import {
  checkSources,
  fileArgument,
  flowsOf,
  lookFlags,
  withSurveys,
} from "./_mirror.ts";
import { resolveOffsets } from "../../core/tools/admin/offsets.ts";
import { inParts } from "../../core/platform/base/concurrency.ts";

const TOPICS_AT_ONCE = 8;

export default command({
  details: "Reads both clusters up to the mirrored offsets, and compares the " +
    "keys, values, headers\n" +
    "and timestamps of committed records. Exits with 1 and prints each " +
    "partition's first\n" +
    "difference if they differ.",
  args: [fileArgument],
  flags: {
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
    ...lookFlags,
    ...outputFlags,
  },
  examples: [
    "kq mirror check mm2.properties",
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
    return withSurveys(
      context,
      flowsOf(context, flags, args[0]),
      flags,
      async (surveys) => {
        const topics = surveys.flatMap((each) => each.topics).filter((
          { original },
        ) => original !== null);
        checkSources(surveys, topics);
        const results = (await inParts(topics, TOPICS_AT_ONCE, (slice) =>
          Promise.all(slice.map((each) =>
            checkTopic(each, range)
          )))).flat();
        await printRows(context.out, flags.output, {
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
          rows: results.map(({ row }) =>
            row
          ),
        });
        return reportItems(context, results);
      },
    );
  },
});

async function checkTopic(
  mirrored: Mirrored,
  range: readonly (OffsetExpression | null)[],
) {
  const { link, topic, original, copy, copyName } = mirrored;
  const [starts, ends] = await Promise.all(
    range.map((expression) =>
      expression &&
      resolveOffsets(link.source, original!.partitions, expression, {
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
    const error = found instanceof Error ? found : faultOf(found);
    const row = {
      flow: link.flow.name,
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

function faultOf({ difference, equal, skipped }: Verdict): Error | null {
  if (difference !== null) return new Error(difference);
  return equal === 0 && skipped > 0
    ? new Error(
      "nothing was verified: no record in the range is known to be in both " +
        "clusters",
    )
    : null;
}
