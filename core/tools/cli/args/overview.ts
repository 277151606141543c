// `kq --help`: the nouns in groups, on one screen. `kq help` lists every command.

import type { CommandTable } from "../command.ts";
import { twoColumns } from "./help.ts";

const EVERYDAY: Readonly<Record<string, string>> = {
  topic: "Create, list, describe, alter and delete topics",
  produce: "Produce records from standard input or files",
  consume: "Consume records and print them",
  group: "Show consumer groups and their lag",
  offset: "Reset, copy, export and import committed offsets",
  cluster: "Check a cluster's health, or start one on this machine",
  broker: "Start, list, add and drain brokers",
  doctor: "Diagnose problems",
};

const GROUPS: Readonly<Record<string, readonly string[]>> = {
  "Monitor": ["top", "console", "client", "wait", "perf"],
  "Configure": ["config", "apply", "export"],
  "Secure": ["user", "acl", "quota", "certs"],
  "Operate": [
    "reassign",
    "election",
    "compact",
    "txn",
    "log",
    "backup",
    "mirror",
  ],
  "Process": ["schema", "registry", "queue", "sql", "streams"],
  "Metadata": ["coordinator", "quorum", "kraft", "zk"],
  "Test": ["run", "fault"],
};

/** A noun that no group names is listed under "Other". */
export function overviewHelp(table: CommandTable): string {
  const rest = new Set(table.map(({ name }) => name.split(" ")[0]));
  const everyday = Object.entries(EVERYDAY).filter(([noun]) =>
    rest.delete(noun)
  );
  const groups = Object.entries(GROUPS).map(([title, nouns]) =>
    [title, nouns.filter((noun) => rest.delete(noun))] as const
  );
  const others = [...groups, ["Other", [...rest]] as const]
    .filter(([, nouns]) => nouns.length > 0)
    .map(([title, nouns]) => [`${title}:`, nouns.join(", ")] as const);
  return [
    "kq: Apache Kafka as one executable\nUsage: kq NOUN [VERB] [arguments] [flags]",
    twoColumns(everyday),
    twoColumns(others),
    "`kq NOUN` lists its verbs, `kq help` all commands, and --help a command's flags.\n",
  ].filter((section) => section !== "").join("\n\n");
}
