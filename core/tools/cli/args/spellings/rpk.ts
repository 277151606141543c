// The spellings of rpk.
//
// Source: Redpanda's reference of rpk, and the source of `rpk topic produce`.

import {
  type CommandSpelling,
  type Conflict,
  eachItem,
  type Line,
  omit,
  type Spelling,
  type ToolDefault,
} from "./spelling.ts";

const tool = "rpk";
const SEEK = "group seek";
const SEEK_ORDERS = `${SEEK} billing --topics orders --allow-new-topics`;
const ACL_CREATE = ["acl create", "security acl create"];

/** @param rest The rest of the example, which is the same in both spellings. */
function renamed(
  words: readonly string[],
  command: string,
  rest = "",
): CommandSpelling {
  return {
    tool,
    words,
    command,
    example: [`${words[0]} ${rest}`.trim(), `${command} ${rest}`.trim()],
  };
}

export const RPK: readonly Spelling[] = [
  renamed(["topic consume"], "consume", "orders -n 2"),
  {
    ...renamed(["topic produce"], "produce"),
    example: ["topic produce orders", "produce orders --exact"],
  },
  renamed(["topic ls"], "topic list"),
  renamed(["group ls"], "group list"),
  renamed(["cluster metadata", "cluster status"], "cluster info"),
  renamed(["cluster logdirs describe"], "log dirs"),
  renamed(["acl ls", "security acl list"], "acl list"),
  renamed(["security user list", "acl user list"], "user list"),
  renamed(
    ["group offset-delete"],
    "offset delete",
    "billing --topic orders --yes",
  ),
  {
    ...renamed(ACL_CREATE, "acl add"),
    example: [
      "acl create --allow-principal bob --operation read --topic orders",
      "acl add bob read --topic orders",
    ],
  },
  {
    ...renamed(["topic alter-config"], "topic alter"),
    example: [
      "topic alter-config orders --set flush.ms=500",
      "topic alter orders --config flush.ms=500",
    ],
  },
  ...["--print-configs", "-c"].map((action): CommandSpelling => ({
    tool,
    words: ["topic describe"],
    action,
    command: "config get",
    adds: ["topic", "--all"],
    example: [
      `topic describe orders ${action}`,
      "config get topic orders --all",
    ],
  })),
  {
    tool,
    words: [SEEK],
    requires: "--to",
    command: "offset reset",
    adds: ["--execute"],
    example: [
      `${SEEK_ORDERS} --to start`,
      "offset reset billing --topic orders --to-earliest --execute",
    ],
  },
  {
    tool,
    names: ["--to"],
    commands: ["offset reset"],
    value: /^(start|end|\d{13})$/,
    to: (place) =>
      place === "start"
        ? ["--to-earliest"]
        : place === "end"
        ? ["--to-latest"]
        : ["--to-offset", `@${place}`],
    example: [
      `${SEEK_ORDERS} --to 1700000002000`,
      "offset reset billing --topic orders --to-offset @1700000002000 --execute",
    ],
  },
  ...[
    { names: ["--topics"], value: /^[^:]+$/, to: eachItem("--topic") },
    { names: ["--allow-new-topics"], to: omit },
  ].map((row): Spelling => ({
    ...row,
    tool,
    commands: ["offset reset"],
    example: [
      "group seek billing --to end --topics orders,counts --allow-new-topics",
      "offset reset billing --topic orders --topic counts --to-latest --execute",
    ],
  })),
  {
    tool,
    names: ["-X"],
    where: "-X",
    value: /^brokers=/,
    to: (pair) => ["--bootstrap-server", pair.slice("brokers=".length)],
    example: [
      "topic list -X brokers=localhost:9092",
      "topic list -b localhost:9092",
    ],
  },
  {
    tool,
    names: ["--num"],
    to: "--max-messages",
    isAlias: true,
    example: ["topic consume orders --num 2", "consume orders -n 2"],
  },
  {
    tool,
    names: ["--no-confirm"],
    to: "--yes",
    isAlias: true,
    example: ["topic delete orders --no-confirm", "topic delete orders --yes"],
  },
  {
    tool,
    names: ["--states"],
    to: "--state",
    isAlias: true,
    example: ["group list --states Empty", "group list --state Empty"],
  },
  {
    tool,
    names: ["-o"],
    commands: ["consume"],
    value: /^(start|oldest|newest|\+\d+|@\d{13})$/,
    to: (offset) => ["--from-offset", offset],
    example: ["topic consume orders -o +1 -n 2", "consume orders -s +1 -n 2"],
  },
  {
    tool,
    names: ["-o", "--offset"],
    commands: ["consume"],
    value: /^(\d*):(end|\d+)$/,
    to: (range) => {
      const [start, end] = range.split(":");
      return [
        ...start === "" ? [] : ["--from-offset", start],
        ...end === "end" ? ["--until-end"] : ["--to-offset", end],
      ];
    },
    example: [
      "topic consume orders -o 1:end",
      "consume orders -s 1 --until-end",
    ],
  },
  {
    tool,
    names: ["-p", "--partitions"],
    commands: ["consume"],
    value: /^\d+(,\d+)+$/,
    to: eachItem("--partition"),
    example: [
      "topic consume events -p 0,2 -o :end",
      "consume events -p 0 -p 2 --until-end",
    ],
  },
  {
    tool,
    names: ["--read-committed"],
    commands: ["consume"],
    to: () => ["--isolation-level", "read_committed"],
    example: [
      "topic consume orders --read-committed -n 2",
      "consume orders --isolation-level read_committed -n 2",
    ],
  },
  {
    tool,
    names: ["-H", "--header"],
    commands: ["produce"],
    value: /^[^=:]+:[^=]*$/,
    to: (header) => ["--header", header.replace(":", "=")],
    example: [
      "topic produce orders -H source:shell",
      "produce orders --exact -H source=shell",
    ],
  },
  {
    tool,
    names: ["-p", "--print-partitions"],
    commands: ["topic describe"],
    to: omit,
    example: ["topic describe orders -p", "topic describe orders"],
  },
  {
    tool,
    names: ["--set", "-s"],
    commands: ["topic alter"],
    to: "--config",
    example: [
      "topic alter-config orders --set flush.ms=500",
      "topic alter orders --config flush.ms=500",
    ],
  },
  {
    tool,
    names: ["--delete", "-d"],
    commands: ["topic alter"],
    to: "--delete-config",
    example: [
      "topic alter-config orders --delete segment.ms",
      "topic alter orders --delete-config segment.ms",
    ],
  },
  ...["--operation", "--topic", "--group"].map((name): Spelling => ({
    tool,
    names: [name],
    commands: ["acl add"],
    value: /,/,
    isAmbiguous: true,
    to: eachItem(name),
    example: [
      "acl create --allow-principal bob --operation read,describe --topic a,b --group c,d",
      "acl add bob read describe --topic a --topic b --group c --group d",
    ],
  })),
];

export const RPK_DEFAULTS: readonly ToolDefault[] = [{
  tool,
  command: "produce",
  adds: (line) =>
    line.words === "topic produce" && !line.has("--exact") ? ["--exact"] : [],
}];

/** Whether the line is `topic produce`, and its format matches outside the fields of headers. */
function readsField(line: Line, field: RegExp): boolean {
  return line.words === "topic produce" &&
    line.values("--format").some((format) =>
      field.test(
        format.replaceAll("%%", "").replaceAll(
          /%h\{(?:[^{}]|\{[^}]*\})*\}/g,
          "",
        ),
      )
    );
}

export const RPK_CONFLICTS: readonly Conflict[] = [
  {
    tool,
    commands: ["produce"],
    when: (line) => readsField(line, /%t/),
    error:
      "%t chooses each record's topic in rpk, and is ignored in kq: run kq produce once for each topic",
  },
  {
    tool,
    commands: ["produce"],
    when: (line) => readsField(line, /%p/),
    error:
      "%p applies only with -p in rpk, and only without -p in kq: use kq produce without -p to keep the input's partitions",
  },
  {
    tool,
    commands: ["produce"],
    when: (line) =>
      line.has("--key") && readsField(line, /%k/) ||
      line.words === "topic produce" && line.values("--key").includes(""),
    error:
      "rpk ignores --key if it is empty or the format has %k, and kq applies it: omit --key",
  },
  {
    tool,
    commands: ["produce"],
    when: (line) =>
      readsField(line, /\{json\}|%K.*%k\{(hex|base64)|%V.*%v\{(hex|base64)/s),
    error:
      "rpk compacts {json} and keeps a string's quotes, and counts encoded bytes in %K and %V; kq does not: use kq produce",
  },
  {
    tool,
    commands: ["consume"],
    when: (line) => line.values("--format").includes("json"),
    error:
      "--format json is a literal text in kq: use -o ndjson, whose fields differ from rpk's",
  },
  {
    tool,
    commands: ["consume"],
    when: (line) =>
      line.words === "topic consume" &&
      line.values("-n", "--num").includes("0"),
    error: "-n 0 means no limit in rpk, and no records in kq: omit it",
  },
  {
    tool,
    commands: ["consume"],
    when: (line) =>
      line.words === "topic consume" && line.has("--regex") &&
      !line.args.every((pattern) => /^(\^|\.\*)[^|]*(\$|\.\*)$/.test(pattern)),
    error:
      "a pattern matches any part of a name in rpk, and the whole name in kq: use kq consume -r, with .* for the other parts",
  },
  {
    tool,
    commands: ["produce"],
    when: (line) =>
      line.words === "topic produce" && line.has("--tombstone") &&
      line.has("--key"),
    error:
      "with --key, -Z reads the input in rpk, and sends one tombstone in kq: omit -Z for values, or use kq produce for the tombstone",
  },
  {
    tool,
    commands: ["produce"],
    when: (line) => line.has("-k"),
    error:
      "-k is the key in rpk and kaf, and the key separator in kq: write --key or --key-separator",
  },
  {
    tool,
    commands: ["produce"],
    when: (line) =>
      line.words === "topic produce" &&
      line.values("--header").some((header) => /^[^=]*:.*=/s.test(header)),
    error:
      'rpk splits a header at ":", and kq at "=": use kq produce with -H KEY=VALUE',
  },
  {
    tool,
    commands: ["offset reset"],
    when: (line) => line.words === SEEK && !line.has("--topic", "--topics"),
    error:
      "rpk also seeks partitions without a committed offset, which kq's --all-topics skips: add --topics TOPIC,… --allow-new-topics, or use kq offset reset GROUP --all-topics",
  },
  {
    tool,
    commands: ["offset reset"],
    when: (line) => line.words === SEEK && !line.has("--allow-new-topics"),
    error:
      "kq also commits offsets for topics that the group has not read: add --allow-new-topics, or preview with kq offset reset",
  },
  {
    tool,
    commands: ["acl add"],
    when: (line) =>
      ACL_CREATE.includes(line.words) &&
      line.values(
        "--allow-principal",
        "--deny-principal",
        "--transactional-id",
      ).some((text) => text.includes(",")),
    error:
      "rpk reads a comma as a list, and kq as part of the name: run kq acl add once for each name",
  },
];
