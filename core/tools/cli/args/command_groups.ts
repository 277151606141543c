// The headings under which `kq --help` and `kq help` list the nouns.

import type { CommandTable } from "../command.ts";

export const TITLE = "kq: a Kafka-compatible broker and toolkit";

export const KAFKA_SCRIPTS_LINE =
  "Kafka's scripts work too, with their own flags: `kq kafka-topics.sh --help`.";

/** The nouns of everyday jobs, with their descriptions. */
export const EVERYDAY: Readonly<Record<string, string>> = {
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
  "Everyday": Object.keys(EVERYDAY),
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
    "capture",
  ],
  "Process": ["schema", "registry", "rest", "queue", "sql", "streams"],
  "Metadata": ["coordinator", "quorum", "kraft", "zk"],
  "Test": ["run", "fault"],
};

/** The table's nouns by heading, everyday jobs first. A noun that no group names is under "Other". */
export function nounGroups(table: CommandTable): [string, string[]][] {
  const rest = new Set(table.map(({ name }) => nounOf(name)));
  const groups = Object.entries(GROUPS).map((
    [heading, nouns],
  ): [string, string[]] => [
    heading,
    nouns.filter((noun) => rest.delete(noun)),
  ]);
  groups.push(["Other", [...rest]]);
  return groups.filter(([, nouns]) => nouns.length > 0);
}

export function nounOf(commandName: string): string {
  return commandName.split(" ")[0];
}
