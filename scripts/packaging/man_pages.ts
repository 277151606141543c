// Man pages, from the rows that also generate the help: kq(1), and one per command.

import { VERSION } from "../../core/platform/base/version.ts";
import type {
  AnyCommand,
  CommandEntry,
  CommandTable,
} from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { helpParts } from "../../core/tools/cli/args/help.ts";
import { SUMMARY } from "./tree.ts";

/** Texts in roff, by their headings. */
type Sections = Record<string, string>;

const EXIT_CODES: Record<keyof typeof ExitCode, string> = {
  DONE: "Done.",
  FAILED: "An error from the cluster, or one of several items failed.",
  USAGE: "Wrong usage or configuration.",
  REFUSED: "A condition refused it: the topic exists, the group is active.",
  NOT_FOUND: "Not found.",
  TIMED_OUT: "Timed out waiting.",
  DRIFT: "kq apply --dry-run found changes.",
  UNREACHABLE: "No cluster answered.",
  INTERRUPTED: "Interrupted.",
};

/** The pages by file name. */
export async function manPages(
  table: CommandTable,
  date: Date,
): Promise<Map<string, string>> {
  const pages = new Map<string, string>();
  const add = (name: string, summary: string, sections: Sections) => {
    const day = date.toISOString().slice(0, 10);
    const all = { NAME: roff(`${name} - ${summary}`), ...sections };
    pages.set(
      `${name}.1`,
      `.TH ${name.toUpperCase()} 1 ${day} "kq ${VERSION}" "kq Manual"\n` +
        ".nh\n.ad l\n" +
        Object.entries(all).filter(([, text]) => text !== "")
          .map(([heading, text]) => `.SH ${heading}\n${text}\n`).join(""),
    );
  };
  add("kq", SUMMARY, overview(table));
  for (const entry of table) {
    const { default: command } = await entry.load();
    add(pageName(entry), entry.summary, sectionsOf(entry, command));
  }
  return pages;
}

function pageName({ name }: CommandEntry): string {
  return `kq-${name.replaceAll(" ", "-")}`;
}

function overview(table: CommandTable): Sections {
  return {
    SYNOPSIS: "kq COMMAND [arguments] [flags]",
    COMMANDS: terms(table.map((row) => [`${pageName(row)}(1)`, row.summary])),
    "EXIT STATUS": terms(
      Object.entries(ExitCode).map((
        [name, code],
      ) => [String(code), EXIT_CODES[name as keyof typeof ExitCode]]),
    ),
    ENVIRONMENT: terms([
      ["KQ_BOOTSTRAP_SERVER", "Brokers to ask first; default 127.0.0.1:9092."],
      ["KQ_ZOOKEEPER", "Coordinators that kq zk talks to."],
    ]),
    FILES: terms([
      ["~/.config/kq/config.toml", "Profiles: clusters, and how to log in."],
      ["/etc/kq/server.properties", "Configuration of kq.service."],
      ["/etc/kq/zoo.cfg", "Configuration of kq-coordinator.service."],
      ["/usr/share/doc/kq/", "The whole manual."],
    ]),
  };
}

function sectionsOf(entry: CommandEntry, command: AnyCommand): Sections {
  const { usage, details, args, flags } = helpParts(entry.name, command);
  return {
    SYNOPSIS: roff(usage),
    DESCRIPTION: details.split("\n\n")
      .map((text) => / {2}/.test(text) ? asItIs(text) : roff(text))
      .join("\n.PP\n"),
    ARGUMENTS: terms(args),
    OPTIONS: terms(flags),
    EXAMPLES: asItIs(command.examples.join("\n")),
    "SEE ALSO": ".BR kq (1)",
  };
}

function terms(rows: readonly (readonly [string, string])[]): string {
  return rows.map(([term, text]) =>
    `.TP\n\\fB${roff(term.trim())}\\fR\n${roff(text)}`
  ).join("\n");
}

function asItIs(text: string): string {
  return `.nf\n${roff(text)}\n.fi`;
}

/** Characters that roff would interpret, or print in a form that shells do not accept. */
const ESCAPES: Record<string, string> = {
  "\\": "\\e",
  "-": "\\-",
  "'": "\\(aq",
  "`": "\\(ga",
  "~": "\\(ti",
  "^": "\\(ha",
  "…": "...",
};

function roff(text: string): string {
  return [...text].map((character) => ESCAPES[character] ?? character).join("")
    .replaceAll(/^\./gm, "\\&.");
}
