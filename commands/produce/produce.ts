// kq produce

import { encodeUtf8 } from "../../core/platform/base/bytes.ts";
import { contentFlags } from "../../core/tools/cli/args/content_flags.ts";
import {
  delimiterFlags,
  delimiterOf,
} from "../../core/tools/cli/args/delimiter_flags.ts";
import {
  connectionFlags,
  dryRunFlags,
} from "../../core/tools/cli/args/flags.ts";
import {
  givenFlags,
  warnIgnored,
} from "../../core/tools/cli/args/ignored_flags.ts";
import { parsePairs } from "../../core/tools/cli/args/key_values.ts";
import {
  registryFlags,
  schemaTypeFlags,
} from "../../core/tools/cli/args/registry_flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { resolveConfig } from "../../core/tools/cli/connection.ts";
import { parseTopicSpec } from "../../core/tools/cli/expressions/topic_spec.ts";
import { acceptingFlag } from "../../core/tools/cli/harm.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { setDeliveryTimeout } from "../../core/tools/connection/delivery_timeout.ts";
import { load } from "../../core/tools/load/load.ts";
import {
  CELL_KINDS,
  type CsvFlags,
  isRowFormat,
  ROW_FORMATS,
  tableFormatOf,
} from "../../core/tools/load/row_formats.ts";

const FLAGS = {
  key: {
    kind: "text",
    value: "KEY",
    allowsEmpty: true,
    doc: "The key of every record",
  },
  "key-separator": {
    kind: "text",
    short: "k",
    value: "SEP",
    doc:
      "Separator between key and value in each line; blank lines are skipped",
  },
  "key-field": {
    kind: "text",
    value: "NAME",
    doc:
      "With rows (-i): the field that holds the key, such as id or customer.id; if the key's schema has several fields, list them, as in region,id",
  },
  "timestamp-field": {
    kind: "text",
    value: "NAME",
    doc:
      "With rows (-i): the field that holds the timestamp, as ISO 8601 (UTC without a zone), or as a count from seconds to nanoseconds since 1970",
  },
  header: {
    kind: "text",
    short: "H",
    many: true,
    value: "KEY=VALUE",
    doc: "A header to add to every record",
  },
  tombstone: {
    kind: "switch",
    short: "Z",
    doc: "Send empty values as tombstones; with --key, send one tombstone " +
      "and read no input",
  },
  partition: {
    kind: "whole",
    short: "p",
    min: 0,
    doc:
      "Partition for all records (default: by key; without a key, one partition per batch)",
  },
  partitioner: {
    kind: "choice",
    of: ["key", "round-robin"],
    doc:
      "Ignore the input's partitions: choose by key, and with round-robin send records without a key to each partition in turn. Keys are hashed as in Java; -X partitioner=consistent_random hashes them as librdkafka does",
  },
  acks: {
    kind: "choice",
    of: ["all", "-1", "0", "1"],
    doc: "Acknowledgements required for each record (default all)",
  },
  compression: {
    kind: "choice",
    short: "z",
    also: ["compression-codec"],
    of: ["none", "gzip", "snappy", "lz4", "zstd"],
    doc: "Compression codec (default none)",
  },
  rate: { kind: "number", min: 0.001, doc: "Maximum records per second" },
  idempotent: {
    kind: "switch",
    doc: "Prevent duplicates on retries (on by default)",
  },
  "transactional-id": {
    kind: "text",
    value: "ID",
    doc: "Send all records in one transaction; fences other producers with " +
      "this id",
  },
  "commit-every": {
    kind: "whole",
    min: 1,
    value: "N",
    doc: "With --transactional-id: commit after every N records",
  },
  input: {
    kind: "choice",
    short: "i",
    of: ["text", ...ROW_FORMATS, "ndjson", "kcat"],
    default: "text",
    doc:
      "Input format; from csv to parquet, each row becomes a JSON value, or is encoded if the topic has a schema; ndjson has whole records, as kq consume prints them; kcat skips empty lines, keeps \\r, and sends a null key for a line without the separator, or with -Z for an empty key",
  },
  ...delimiterFlags,
  columns: {
    kind: "text",
    value: "NAME,…",
    doc: "The names of the columns of CSV files that have no header line",
  },
  "column-type": {
    kind: "text",
    many: true,
    value: "NAME=TYPE",
    doc:
      "Declare a CSV column as text, number or boolean (default: from the schema, or from its cells in all files)",
  },
  escapes: {
    kind: "choice",
    of: ["psql", "none"],
    doc:
      "Whether \\N is null, and \\n, \\t and \\\\ are escapes, as in PostgreSQL's text format (default: psql if a tab-separated file has \\N)",
  },
  format: {
    kind: "text",
    short: "f",
    doc: "Record format, as in kq consume (default '%v\\n')",
  },
  exact: {
    kind: "switch",
    doc: "Split lines at \\n only; keep \\r and a byte order mark as data",
  },
  encode: {
    kind: "text",
    value: "value|key|both|none",
    doc:
      'Encode JSON with the latest schema of TOPIC-value or TOPIC-key; of an ndjson record with a "decoded" list, only the sides in that list (default: rows use both subjects if they exist, and the key of an encoded value or of a tombstone uses TOPIC-key)',
  },
  schema: {
    kind: "text",
    value: "FILE",
    doc:
      "Encode with this .avsc, .proto or .json schema, and register it if it is new",
  },
  ...schemaTypeFlags,
  ...contentFlags,
  "schema-id": {
    kind: "whole",
    min: 1,
    max: 2 ** 31 - 1,
    value: "ID",
    doc: "Encode with this registered schema; with --schema, use no registry",
  },
  message: {
    kind: "text",
    value: "NAME",
    doc: "The Protobuf message to encode values as (default: the first)",
  },
  yes: acceptingFlag(
    "records are older than the topic's retention, a CSV header looks like a row, one cell turns a column of numbers into text, lines of JSON go to a topic with a schema, or a tombstone may miss its key",
  ),
  ...dryRunFlags,
  ...registryFlags,
  ...connectionFlags,
  timeout: {
    ...connectionFlags.timeout,
    doc: "Timeout for the cluster (default 10s) and for each record's " +
      "acknowledgement (default 2m)",
  },
} as const;

export default command({
  details: `
    Reads standard input or files, then prints to stderr how many records went to each partition. If
    a record fails, prints its line number and exits with 1. A file of rows or of ndjson may be
    gzipped. Such a file, or one with a schema, is checked before its first record is sent. A row of CSV or JSON may have 4 MiB,
    or as much as -X max.request.size if that is larger. With --transactional-id, a failure or
    Ctrl-C aborts the open transaction. A writer that fails looks like the end of the input, so load
    from a file if that matters.`,
  args: [
    {
      name: "TOPIC",
      flag: "topic",
      doc: "The topic to produce to, or one of its partitions (orders:2)",
    },
    {
      name: "FILE",
      doc: "Files to read, - for standard input",
      optional: true,
      many: true,
    },
  ],
  flags: FLAGS,
  permissions: {
    needs: "Write Topic",
    note:
      "in a transaction, also Write on its id; for tombstones without a partition, also Read; to find the schema of rows, Read on `_schemas`",
  },
  noUndo: "consumers may read the records at once",
  examples: [
    "printf 'a\\nb\\n' | kq produce orders",
    "printf 'k1:v1\\n' | kq produce orders -k : -H source=shell -z zstd",
    "kq produce customers customers.csv -i csv --key-field id",
    "kq produce customers part-*.csv -i csv --columns id,zip --column-type zip=text",
    "kq consume a --until-end -o ndjson | kq produce b -i ndjson --partitioner key",
    "kq produce orders --transactional-id import --commit-every 1000 orders.txt",
  ],
  finishesItself: true,
  run: async (context, { flags: given, args: [target, ...files] }) => {
    const { topic, partitions } = parseTopicSpec(target);
    const flags = { ...given, partition: given.partition ?? partitions?.[0] };
    if (partitions?.some((partition) => partition !== flags.partition)) {
      throw new UsageError(
        partitions.length > 1
          ? `expected one partition, as in ${topic}:${
            partitions[0]
          }, got ${target}`
          : `${target} and --partition ${flags.partition} name different partitions`,
      );
    }
    if (flags.partitioner !== undefined && flags.partition !== undefined) {
      throw new UsageError(
        `--partitioner and ${
          partitions ? "TOPIC:PARTITION" : "--partition"
        } are mutually exclusive`,
      );
    }
    if (
      flags["command-config"] === "/dev/stdin" && files.length === 0 &&
      !flags.tombstone
    ) {
      context.note(
        "warning: --command-config reads standard input, so the records cannot come from there; put the settings or the records into a file",
      );
    }
    const { config, sources: origins } = await resolveConfig(context, flags);
    if (
      flags["transactional-id"] === undefined && origins.has("transactional.id")
    ) {
      context.note(
        `warning: using transactional.id=${
          config.get("transactional.id")
        } from the client ${origins.get("transactional.id")}, ` +
          "which fences any other producer with that id; --transactional-id chooses another",
      );
    }
    if (flags["schema-type"] !== undefined && flags.schema === undefined) {
      throw new UsageError("--schema-type needs --schema");
    }
    const schemaFlag = flags.schema ?? flags["schema-id"];
    if (flags.encode === "none" && schemaFlag !== undefined) {
      throw new UsageError(
        "--encode none uses no schema: omit --schema and --schema-id",
      );
    }
    if (
      schemaFlag !== undefined &&
      (flags.encode === "both" ||
        flags["key-type"] === "schema" &&
          (flags.encode === "value" || flags["value-type"] === "schema"))
    ) {
      throw new UsageError(
        "--schema and --schema-id apply to one side: use --encode value or --encode key",
      );
    }
    const mayEncode = flags["key-type"] === "schema" ||
      flags["value-type"] === "schema" ||
      flags.encode !== "none" &&
        ((flags.encode ?? schemaFlag) !== undefined ||
          isRowFormat(flags.input) || flags.tombstone);
    if (!mayEncode) {
      warnIgnored(
        context,
        flags,
        ["schema-registry"],
        "without --encode, --schema or --schema-id",
      );
    }
    if (flags.key !== undefined && flags["key-field"] !== undefined) {
      throw new UsageError("--key and --key-field are mutually exclusive");
    }
    const table = files.find(tableFormatOf);
    if (
      table !== undefined && flags.input === "text" &&
      givenFlags(flags, ["format", "key-separator", "exact"]).length === 0
    ) {
      context.note(
        `note: each line of ${table} becomes a value as it is; -i ${
          tableFormatOf(table)
        } loads its rows`,
      );
    }
    setProducerKeys(config, flags);
    setDeliveryTimeout(config, flags.timeout);
    if (
      flags["commit-every"] !== undefined && !config.has("transactional.id")
    ) {
      throw new UsageError("--commit-every needs --transactional-id");
    }
    return await load(context, config, files, {
      ...flags,
      ...columnsOf(flags),
      topic,
      delimiter: delimiterOf(flags),
      headers: parsePairs("--header", flags.header).map(([key, value]) => ({
        key,
        value: encodeUtf8(value),
      })),
    });
  },
});

/** @throws {UsageError} */
function columnsOf(
  flags: {
    readonly columns: string | undefined;
    readonly "column-type": readonly string[];
  },
): Pick<CsvFlags, "columnNames" | "columnTypes"> {
  const columnNames = flags.columns?.split(",").map((name) => name.trim());
  if (
    columnNames?.some((name, index) =>
      name === "" || columnNames.indexOf(name) < index
    )
  ) {
    throw new UsageError(
      `--columns: expected different names, as in id,city, got ${flags.columns}`,
    );
  }
  const columnTypes = new Map(
    parsePairs("--column-type", flags["column-type"]).map(([name, type]) => {
      const kind = CELL_KINDS.find((kind) => kind === type);
      if (kind !== undefined) return [name, kind];
      throw new UsageError(
        `--column-type ${name}: expected one of ${
          CELL_KINDS.join(", ")
        }, got ${type}`,
      );
    }),
  );
  return { columnNames, columnTypes };
}

function setProducerKeys(
  config: Map<string, string>,
  flags: {
    readonly acks: string | undefined;
    readonly compression: string | undefined;
    readonly idempotent: boolean;
    readonly "transactional-id": string | undefined;
  },
): void {
  const given = {
    acks: flags.acks,
    "compression.type": flags.compression,
    "enable.idempotence": flags.idempotent ? "true" : undefined,
    "transactional.id": flags["transactional-id"],
  };
  for (const [key, value] of Object.entries(given)) {
    if (value !== undefined) config.set(key, value);
  }
}
