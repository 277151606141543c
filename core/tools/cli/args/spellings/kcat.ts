// The spellings of kcat.
//
// Source: the help and the source of kcat 1.7.1.

import {
  ANY,
  type Conflict,
  defaultSetting,
  type Line,
  omit,
  type Spelling,
  type ToolDefault,
} from "./spelling.ts";

const tool = "kcat";
const consume = ["consume"];
const produce = ["produce"];

const READ = "consume -t orders -e";
const KQ_READ = "consume orders --until-end";

/** A format with only kcat's placeholders, of which kq lacks at least one. */
const FORMAT =
  /^(?=(?:[^%]|%.)*%(?:[sSR]|h(?!\{)))(?:[^%]|%[%sSRkKTtpo]|%h(?!\{))*$/s;

const PLACEHOLDERS: Readonly<Record<string, string>> = {
  "%s": "%v",
  "%S": "%V",
  "%R": "%V{big32}",
  "%T": "%d",
  "%h": "%h{%k=%v{or[NULL]}%,}",
  "{": "%{",
};

function formatOf(format: string): readonly string[] {
  return [
    "--format",
    format.replaceAll(/%.|\{/gs, (text) => PLACEHOLDERS[text] ?? text),
  ];
}

/** Translates -K and -D together. As in kcat, a format overrides them. */
function delimitedFormat(_: string, line: Line): readonly string[] {
  if (line.has("--format")) return [];
  const [key, end = "\\n"] = ["-K", "-D"].map((flag) =>
    line.values(flag).at(-1)?.replaceAll("%", "%%")
  );
  return formatOf(`${key === undefined ? "" : `%k${key}`}%s${end}`);
}

export const KCAT: readonly Spelling[] = [
  {
    tool,
    words: [""],
    action: "-C",
    command: "consume",
    example: ["-C -t orders -e", KQ_READ],
  },
  {
    tool,
    words: [""],
    action: "-P",
    command: "produce",
    example: ["-P -t orders", "produce orders -i kcat"],
  },
  {
    tool,
    words: [""],
    action: "-L",
    command: "topic describe",
    example: ["-L -t orders", "topic describe orders"],
  },
  {
    tool,
    words: [""],
    requires: "-G",
    command: "consume",
    example: [
      "-G billing -e orders",
      "consume orders -g billing -X auto.offset.reset=latest --until-end",
    ],
  },
  {
    tool,
    names: ["-t"],
    to: "--topic",
    example: [READ, KQ_READ],
  },
  {
    tool,
    names: ["-G"],
    commands: consume,
    value: ANY,
    to: (group, line) => [
      "--group",
      group,
      ...defaultSetting(line, "auto.offset.reset", "latest"),
    ],
    example: [
      "consume -G billing -e orders",
      "consume orders -g billing -X auto.offset.reset=latest --until-end",
    ],
  },
  {
    tool,
    names: ["-o"],
    commands: consume,
    value: /^(beginning|end|stored|\d+|-[1-9]\d*)$/,
    to: (offset) => ["--from-offset", offset],
    example: [`${READ} -o -2`, `${KQ_READ} -s -2`],
  },
  {
    tool,
    names: ["-o"],
    commands: consume,
    value: /^[se]@\d{13}$/,
    to: (time) => [
      time[0] === "s" ? "--from-offset" : "--to-offset",
      time.slice(1),
    ],
    example: [
      "consume -t orders -o s@1700000001000 -o e@1700000003000",
      "consume orders -s @1700000001000 -e @1700000003000",
    ],
  },
  {
    // Alone, -e may be kq's --to-offset before an unset shell variable.
    tool,
    names: ["-e"],
    commands: consume,
    notBefore:
      /^([+-]?\d+|@.*|earliest|beginning|start|oldest|latest|end|newest|stored)$/i,
    isAmbiguous: true,
    to: (_, line) =>
      line.values("-o").some((offset) => offset.startsWith("e@"))
        ? []
        : ["--until-end"],
    example: [READ, KQ_READ],
  },
  {
    tool,
    names: ["-c"],
    commands: consume,
    value: /^[1-9]\d*$/,
    to: (count) => ["--max-messages", count],
    example: ["consume -t orders -c 2", "consume orders -n 2"],
  },
  {
    tool,
    names: ["-f", "--format"],
    commands: consume,
    value: FORMAT,
    to: formatOf,
    example: [
      `${READ} -f %T;%k;%S;%s;%h\\n`,
      `${KQ_READ} -f %d;%k;%V;%v;%h{%k=%v{or[NULL]}%,}\\n`,
    ],
  },
  {
    tool,
    names: ["-K", "-D"],
    commands: consume,
    value: ANY,
    isCombined: true,
    to: delimitedFormat,
    example: [`${READ} -K : -D ,`, `${KQ_READ} -f %k:%v,`],
  },
  {
    tool,
    names: ["-q", "-u"],
    commands: consume,
    to: omit,
    example: [`${READ} -q -u`, KQ_READ],
  },
  {
    tool,
    names: ["-K"],
    commands: produce,
    value: ANY,
    to: (separator, line) => [
      `--key-separator=${separator}`,
      ...defaultSetting(line, "partitioner", "consistent_random"),
    ],
    example: [
      "produce -t events -K :",
      "produce events -i kcat -k : -X partitioner=consistent_random",
    ],
  },
  {
    // It applies only to brokers that are too old to report their API versions.
    tool,
    names: ["-X"],
    commands: [...consume, ...produce],
    value: /^broker\.version\.fallback=/,
    isAmbiguous: true,
    to: omit,
    example: [`${READ} -X broker.version.fallback=0.10.0`, KQ_READ],
  },
  {
    tool,
    names: ["-l"],
    commands: produce,
    to: omit,
    example: [
      "produce -t orders -l lines.txt",
      "produce orders -i kcat lines.txt",
    ],
  },
];

export const KCAT_DEFAULTS: readonly ToolDefault[] = [{
  tool,
  command: "produce",
  adds: (line) => line.has("--input", "--format") ? [] : ["--input", "kcat"],
}];

export const KCAT_CONFLICTS: readonly Conflict[] = [
  {
    tool,
    commands: consume,
    when: (line) =>
      line.values("-X").some((pair) => pair.startsWith("group.id=")) &&
      !line.has("-G", "--group", "--commit", "--no-commit") &&
      !line.values("-o").includes("stored"),
    error:
      "with -X group.id, kq commits, and kcat does so only with -G or -o stored: add --commit or --no-commit",
  },
  {
    tool,
    commands: consume,
    when: (line) =>
      line.values("--format").some((format) =>
        !FORMAT.test(format) && /^(?:[^%]|%.)*%T/s.test(format)
      ),
    error:
      "%T is the timestamp in kcat, and the size of the topic's name in kq: write %d for the timestamp",
  },
  {
    tool,
    commands: consume,
    when: (line) =>
      line.has("-G") &&
      line.values("-o").some((text) =>
        /^(beginning|end|-?\d|[se]@)/.test(text)
      ),
    error:
      "with -G, kcat's -o overrides the group's offsets: change them with kq offset reset, or use --group with --from-offset, which applies only to partitions without a committed offset",
  },
  {
    tool,
    commands: consume,
    when: (line) =>
      line.values("-s").some((text) =>
        /^(key=|value=|avro$|[<>bBhHiIqQcs$ ]+$)/.test(text)
      ),
    error:
      "-s is a deserializer in kcat, and the start offset in kq: use --decode value with --schema-registry URL for Avro, or --key-type and --value-type for numbers",
  },
  {
    tool,
    commands: produce,
    when: (line) => line.has("-k"),
    error:
      "-k is the key in kcat, and the key separator in kq: write --key or --key-separator",
  },
  {
    tool,
    commands: produce,
    when: (line) =>
      line.has("-t") &&
      line.values("--header").some((header) => !header.includes("=")),
    error:
      "kcat sends a header without = as null: write -H KEY=VALUE, or use -i ndjson for a null value",
  },
  {
    tool,
    commands: produce,
    when: (line) => line.has("-t") && line.args.length > 0 && !line.has("-l"),
    error:
      "kcat sends each file as one record, and kq each line: add -l for lines; for whole files, use kq produce TOPIC FILE -f %v",
  },
];
