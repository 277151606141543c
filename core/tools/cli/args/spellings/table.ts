// The table of other tools' spellings that kq accepts. `scripts/reference` lists it.

import { ACL_CONFLICTS, ACLS } from "./acls.ts";
import { KAFKA, KAFKA_CONFLICTS } from "./kafka.ts";
import { KCAT, KCAT_CONFLICTS, KCAT_DEFAULTS } from "./kcat.ts";
import { RPK, RPK_CONFLICTS, RPK_DEFAULTS } from "./rpk.ts";
import {
  ANY,
  type Conflict,
  omit,
  type Spelling,
  type ToolDefault,
} from "./spelling.ts";

/** Source: the help of kaf. It shares `topic ls`, `-H KEY:VALUE` and others with rpk. */
const KAF: readonly Spelling[] = [
  {
    tool: "kaf",
    words: ["topics"],
    command: "topic list",
    example: ["topics", "topic list"],
  },
  {
    tool: "kaf",
    words: ["groups"],
    command: "group list",
    example: ["groups", "group list"],
  },
  {
    tool: "kaf",
    words: ["node ls", "nodes"],
    command: "broker list",
    example: ["node ls -o name", "broker list -o name"],
  },
  {
    tool: "kaf",
    words: ["topic set-config"],
    command: "config set",
    adds: ["topic"],
    example: [
      "topic set-config orders flush.ms=500",
      "config set topic orders flush.ms=500",
    ],
  },
  {
    tool: "kaf",
    words: ["topic update"],
    command: "topic alter",
    example: ["topic update orders -p 3", "topic alter orders -p 3"],
  },
  {
    tool: "kaf",
    names: ["--compact"],
    commands: ["topic create"],
    to: () => ["--config", "cleanup.policy=compact"],
    example: [
      "topic create new --compact",
      "topic create new --config cleanup.policy=compact",
    ],
  },
  {
    tool: "kaf",
    names: ["--follow", "--raw"],
    commands: ["consume"],
    to: omit,
    example: [
      "consume orders --follow --raw --to-offset 2",
      "consume orders -e 2",
    ],
  },
  {
    tool: "kaf",
    names: ["--output"],
    commands: ["consume"],
    value: /^raw$/,
    to: omit,
    example: [
      "consume orders --output raw --to-offset 2",
      "consume orders -e 2",
    ],
  },
];

const KAF_CONFLICTS: readonly Conflict[] = [
  {
    tool: "kaf",
    commands: ["consume"],
    when: (line) => line.has("-n", "--last"),
    error:
      "-n and --tail start before each partition's end in kaf, and limit the records in kq: use --from-offset -N to start there, or --max-messages N",
  },
  {
    tool: "kaf",
    commands: ["consume"],
    when: (line) => line.has("--group") && !line.has("--commit", "--no-commit"),
    error:
      "with a group, kq commits by default, and kaf does not: add --commit or --no-commit",
  },
];

/** A command whose noun is typed in the plural, as in the names of Kafka's scripts. */
function plural(command: string, exampleArgs = ""): Spelling {
  const typed = command.replace(" ", "s ");
  return {
    tool: "others",
    words: [typed],
    command,
    example: [typed + exampleArgs, command + exampleArgs],
  };
}

const OTHERS: readonly Spelling[] = [
  plural("topic list"),
  plural("topic describe", " orders"),
  plural("topic create", " new"),
  plural("group list"),
  plural("group describe", " billing --members"),
  plural("acl list"),
  {
    tool: "others",
    names: ["--json"],
    where: "--output",
    to: () => ["--output", "json"],
    example: ["topic list --json", "topic list -o json"],
  },
  {
    tool: "others",
    names: ["-g"],
    to: "--group",
    example: ["offset list -g billing", "offset list billing"],
  },
  {
    tool: "others",
    names: ["-f", "--file", "--filename"],
    commands: ["apply"],
    value: ANY,
    to: (path) => [path],
    example: ["apply -f topics.yaml", "apply topics.yaml"],
  },
];

/** The first row that matches wins. */
export const SPELLINGS: readonly Spelling[] = [
  ...KAFKA,
  ...ACLS,
  ...KCAT,
  ...RPK,
  ...KAF,
  ...OTHERS,
];

export const CONFLICTS: readonly Conflict[] = [
  ...KAFKA_CONFLICTS,
  ...ACL_CONFLICTS,
  ...KCAT_CONFLICTS,
  ...RPK_CONFLICTS,
  ...KAF_CONFLICTS,
];

export const TOOL_DEFAULTS: readonly ToolDefault[] = [
  ...KCAT_DEFAULTS,
  ...RPK_DEFAULTS,
];
