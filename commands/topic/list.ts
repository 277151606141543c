// kq topic list

import { command } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  listingFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { reportItems } from "../../core/tools/cli/item_errors.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { selectNames } from "../../core/tools/topics/name_patterns.ts";
import { noteIfHidden } from "../../core/tools/access/visibility.ts";
import { lastWrites } from "./_last_write.ts";

/** The sort keys of each order, descending. */
const ORDERS = {
  name: [],
  "last-write": [],
  size: ["sizeBytes"],
  rate: ["bytesInPerSecond"],
  health: ["unavailableCount", "underReplicatedCount"],
} as const;

const USAGE_COLUMNS = [
  { field: "sizeBytes", heading: "SIZE" },
  { field: "recordsInPerSecond", heading: "RECORDS/S" },
  { field: "bytesInPerSecond", wide: true },
  { field: "bytesOutPerSecond", wide: true },
  { field: "underReplicatedCount", heading: "UNDER-REPLICATED" },
  { field: "unavailableCount", heading: "OFFLINE" },
] as const;

const DELETED_FIELDS = [
  "name",
  "partitionCount",
  "sizeBytes",
  "deleted",
  "expires",
  "missingPartitions",
  "topicId",
];
const DATE_MAX_MS = 8.64e15;

export default command({
  details: `
    The last write is the newest timestamp of a topic's records, which producers may set. It needs
    kq, or Apache Kafka 3.0 or later.`,
  args: [{
    name: "TOPIC",
    flag: "topic",
    doc: "Only these topics; with --regex, patterns",
    optional: true,
    many: true,
  }],
  flags: {
    regex: {
      kind: "switch",
      short: "r",
      doc: "Treat the names as regular expressions",
    },
    internal: { kind: "switch", short: "i", doc: "Show internal topics too" },
    deleted: { kind: "switch", doc: "Show the topics in the trash instead" },
    usage: {
      kind: "switch",
      doc: "Show disk usage, rates (kq brokers only) and unhealthy partitions",
    },
    sort: {
      kind: "choice",
      of: ["name", "size", "rate", "health", "last-write"],
      default: "name",
      doc:
        "Show the largest, busiest, least healthy or longest unwritten topics first",
    },
    ...listingFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Describe Topic" },
  examples: [
    "kq topic list",
    "kq topic list --sort size",
    "kq topic list -r 'orders-.*' -o name",
  ],
  run: async (context, { flags, args }) => {
    const wanted = <T extends { readonly name: string }>(
      topics: readonly T[],
    ) => {
      const names = selectNames(context, topics.map(({ name }) => name), {
        args,
        isRegex: flags.regex,
        noun: "topic",
        unmatched: "warning",
      });
      return topics.filter(({ name }) => names.has(name));
    };
    if (flags.deleted) {
      if (flags.usage || flags.sort !== "name") {
        throw new UsageError(
          "--deleted cannot be combined with --usage or --sort",
        );
      }
      const deleted = await withAdmin(
        context,
        flags,
        async (admin) => {
          await noteIfHidden(context, admin, "topics", {
            args,
            isRegex: flags.regex,
          });
          return await admin.listDeletedTopics();
        },
      );
      return await printRows(context.out, flags.output, {
        columns: DELETED_FIELDS.map((field) => ({ field })),
        nameField: "name",
        rows: wanted(deleted).map((topic) => ({
          ...topic,
          deleted: time(topic.deletedMs),
          expires: time(topic.expiresMs),
        })),
      });
    }
    const hasUsage = flags.usage || ORDERS[flags.sort].length > 0;
    const [all, usageOf] = await withAdmin(
      context,
      flags,
      (admin) =>
        Promise.all([
          admin.listTopics({
            includeInternal: flags.internal || args.length > 0,
          }),
          hasUsage
            ? import("./_usage.ts").then(({ topicUsage }) => topicUsage(admin))
            : null,
          noteIfHidden(context, admin, "topics", {
            args,
            isRegex: flags.regex,
          }),
        ]),
    );
    const chosen = wanted(all);
    const writes = flags.sort === "last-write"
      ? await withAdmin(
        context,
        flags,
        (admin) => lastWrites(admin, chosen.map(({ name }) => name)),
      )
      : null;
    const topics = chosen.map((topic) => ({
      ...topic,
      ...usageOf?.(topic.name),
      ...writes?.get(topic.name),
    }));
    if (
      topics.length > 0 && topics.every(({ sizeBytes }) => sizeBytes === null)
    ) {
      context.note(
        "note: no broker reported a size; that needs the Describe permission on the cluster",
      );
    }
    if (writes !== null) {
      // A topic whose time is unknown must not look unused.
      topics.sort((a, b) =>
        Number(a.error !== null) - Number(b.error !== null) ||
        (a.lastWriteMs ?? -1) - (b.lastWriteMs ?? -1)
      );
    }
    for (const field of ORDERS[flags.sort].toReversed()) {
      topics.sort((a, b) => (b[field] ?? 0) - (a[field] ?? 0));
    }
    await printRows(context.out, flags.output, {
      columns: [
        { field: "name" },
        { field: "partitionCount", heading: "PARTITIONS" },
        { field: "replicationFactor", heading: "REPLICAS" },
        ...hasUsage ? USAGE_COLUMNS : [],
        ...writes ? [{ field: "lastWrite" }] : [],
        { field: "isInternal", wide: true },
        { field: "topicId", wide: true },
      ],
      nameField: "name",
      rows: topics.map(({ error, ...topic }) => ({
        ...topic,
        ...writes &&
          {
            lastWrite: typeof topic.lastWriteMs === "number"
              ? time(topic.lastWriteMs)
              : error && "unknown",
          },
        ...(error === null ? {} : { error: error.message }),
      })),
    });
    return reportItems(context, topics);
  },
});

function time(ms: number): string {
  return new Date(Math.min(ms, DATE_MAX_MS)).toISOString();
}
