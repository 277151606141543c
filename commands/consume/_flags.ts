// The flags of `consume`, and the combinations that contradict each other.

import {
  registryFlags,
  schemaTypeFlags,
} from "../../core/tools/cli/args/registry_flags.ts";
import {
  connectionFlags,
  type FlagValues,
  listingFlags,
  OUTPUT_FORMATS,
} from "../../core/tools/cli/args/flags.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { contentFlags } from "../../core/tools/cli/args/content_flags.ts";
import { searchFlags } from "../../core/tools/cli/args/search_flags.ts";
import { jobFlags } from "../../core/tools/cli/args/job_flags.ts";
import { parquetFlags } from "../../core/tools/cli/args/parquet_flags.ts";

export const FLAGS = {
  partition: {
    heading: "Choose what to read",
    kind: "whole",
    short: "p",
    also: ["partitions"],
    min: 0,
    many: true,
    doc: "Only this partition; same as TOPIC:N",
  },
  regex: {
    kind: "switch",
    short: "r",
    doc: "Treat the names as regular expressions",
  },
  "allow-hidden": listingFlags["allow-hidden"],
  "isolation-level": {
    kind: "choice",
    of: ["read_uncommitted", "read_committed"],
    doc:
      "With read_committed (default), a read with an end waits for open transactions " +
      "for --timeout, and then exits with 5; read_uncommitted also prints open and aborted ones",
  },
  "from-offset": {
    heading: "Start and stop",
    kind: "text",
    short: "s",
    also: ["offset"],
    value: "OFFSET",
    doc: "Start offset: earliest (default), latest, stored, N, -N, +N, " +
      "@TIME; with a group, only for partitions without a committed offset",
  },
  "to-offset": {
    kind: "text",
    short: "e",
    value: "OFFSET",
    hint: "to stop at the end, as kcat -e does, use --until-end",
    doc: "Stop offset (exclusive), in the same forms, or the end offset at " +
      "startup",
  },
  since: {
    kind: "text",
    value: "TIME",
    doc:
      "Only records with this timestamp or a later one, such as 2h or 2026-12-17T03:00:00Z",
  },
  until: {
    kind: "text",
    value: "TIME",
    hint: "to stop at the end offsets, use --until-end",
    doc: "Only records with an earlier timestamp; stops at the end offsets",
  },
  "from-beginning": { kind: "switch", doc: "Start at the earliest offset" },
  "until-end": {
    kind: "switch",
    doc: "Stop at the end offsets as of startup",
  },
  "allow-partial": {
    kind: "switch",
    doc: "Exit with 0 even if some records up to the end could not be read",
  },
  "max-messages": {
    kind: "whole",
    short: "n",
    min: 0,
    value: "N",
    doc: "Stop after N records",
  },
  "idle-timeout": {
    kind: "duration",
    doc: "Exit with 5 if no record arrives for this long",
  },
  last: {
    heading: "Count, sort and search",
    kind: "whole",
    also: ["tail"],
    min: 1,
    value: "N",
    doc: "Print the newest N records of all partitions by timestamp, and exit",
  },
  count: {
    kind: "switch",
    doc: "Print the number of records up to the end offsets, and exit",
  },
  "by-time": {
    kind: "switch",
    doc:
      "Merge the partitions by timestamp, each in its own order, and stop at the end offsets",
  },
  resume: {
    kind: "text",
    value: "POSITIONS",
    doc:
      "With --by-time: continue a read that a limit has stopped, with the value that it printed",
  },
  ...searchFlags,
  "max-scanned": {
    kind: "whole",
    min: 1,
    value: "N",
    doc: "Stop after scanning N records, printed or not",
  },
  group: {
    heading: "Read as a group",
    kind: "text",
    short: "g",
    doc: "Join this consumer group: resume from its offsets and commit what " +
      "was printed",
  },
  commit: {
    kind: "switch",
    doc: "Join the group in the client file, and commit what was printed",
  },
  "no-commit": {
    kind: "switch",
    doc: "Start at the group's offsets, but neither join it nor commit",
  },
  share: {
    kind: "switch",
    doc: "Treat --group as a share group, and acknowledge each printed record",
  },
  format: {
    heading: "Format the output",
    kind: "text",
    short: "f",
    doc: "Record format, such as '%k: %v\\n' (default '%v\\n')",
  },
  output: {
    kind: "choice",
    short: "o",
    of: ["text", ...OUTPUT_FORMATS, "parquet"],
    value: "FORMAT",
    hint:
      "ndjson prints a line of JSON for each record, and the start offset is -s",
    doc:
      "Output format (default text; with --output-dir, ndjson or what the folder has)",
  },
  "escape-formulas": {
    kind: "switch",
    doc:
      "With -o csv: escape control characters too, and formulas also for a command",
  },
  ...parquetFlags,
  "output-dir": {
    heading: "Export to files",
    kind: "text",
    value: "DIR|URL",
    doc:
      "With --group: write each record to exactly one file in this folder, local or s3://",
  },
  "folder-by": {
    kind: "choice",
    of: ["day", "hour"],
    doc:
      "With --output-dir: put the files into Hive-style folders by each record's timestamp, such as dt=2026-12-17/hr=03, in UTC",
  },
  "file-size": {
    kind: "text",
    value: "SIZE",
    doc:
      "With --output-dir: start a new file at this size (default 16MiB); a table and --folder-by count the records' stored bytes",
  },
  "file-age": {
    kind: "duration",
    doc:
      "With --output-dir: write a file this long after its first record was read (default 10m)",
  },
  "batch-size": {
    heading: "Load with a command after --",
    kind: "whole",
    min: 1,
    value: "N",
    doc:
      "Give the command at most N records at once (default 10000), and about 16 MiB",
  },
  "batch-age": {
    kind: "duration",
    doc:
      "Run the command this long after the batch's first record was read (default 1s)",
  },
  "dead-letter-topic": {
    kind: "text",
    value: "TOPIC",
    doc:
      "Write a record that keeps failing to this topic, and continue; the topic is created if it is missing",
  },
  ...jobFlags,
  decode: {
    heading: "Decode",
    kind: "text",
    value: "value|key|both|auto|none",
    doc:
      "Decode Avro, Protobuf, JSON Schema or __consumer_offsets to JSON; auto decodes only schemas, and skips what it cannot decode; with none, a search compares the stored bytes",
  },
  ...contentFlags,
  "mark-decoded": {
    kind: "switch",
    doc:
      'When decoding to -o json or ndjson: add a field that lists what was decoded, such as "decoded":["value"]',
  },
  schema: {
    kind: "text",
    value: "FILE",
    doc: "Decode with this .avsc, .proto or .json schema instead of a registry",
  },
  ...schemaTypeFlags,
  ...registryFlags,
  ...connectionFlags,
} as const;

export type GivenFlags = FlagValues<typeof FLAGS>;

export type ConsumeFlags = GivenFlags & {
  readonly output: NonNullable<GivenFlags["output"]>;
};

export function withDefaultOutput(flags: GivenFlags): ConsumeFlags {
  const isExport = flags["output-dir"] !== undefined &&
    flags.format === undefined;
  return { ...flags, output: flags.output ?? (isExport ? "ndjson" : "text") };
}

/** `--count` or `--last`, if given. @throws {UsageError} If another flag contradicts it. */
export function summaryFlag(flags: ConsumeFlags): string | null {
  if (!flags.count && flags.last === undefined) return null;
  const name = flags.count ? "--count" : "--last";
  const conflict = Object.entries({
    "--max-messages": flags["max-messages"] !== undefined,
    "--by-time": flags["by-time"],
    "--last": flags.count && flags.last !== undefined,
    "--format": flags.count && flags.format !== undefined,
    "-o parquet": flags.count && flags.output === "parquet",
  }).find(([, isGiven]) => isGiven);
  if (conflict === undefined) return name;
  throw new UsageError(`${name} and ${conflict[0]} are mutually exclusive`);
}

export function startText(flags: {
  readonly "from-offset": string | undefined;
  readonly "from-beginning": boolean;
  readonly since: string | undefined;
}): string | undefined {
  // Every record before this offset is older.
  if (flags.since !== undefined) return flags.since.replace(/^@?/, "@");
  if (flags["from-offset"] === undefined) {
    return flags["from-beginning"] ? "earliest" : undefined;
  }
  if (flags["from-beginning"]) {
    throw new UsageError(
      "--from-beginning and --from-offset are mutually exclusive",
    );
  }
  return flags["from-offset"];
}

/** Whether to commit; `undefined` if no flag says so. @throws {UsageError} If the flags conflict. */
export function commitChoice(flags: ConsumeFlags): boolean | undefined {
  if (!flags["no-commit"]) return flags.commit || undefined;
  if (!flags.commit && !flags.share) return false;
  throw new UsageError(
    `--no-commit and ${
      flags.commit ? "--commit" : "--share"
    } are mutually exclusive`,
  );
}
