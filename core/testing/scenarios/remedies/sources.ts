// Reads the incidents that kq documents: sections of the manual, runbooks, and findings with a command.

import { ok } from "node:assert/strict";
import { commands } from "../../../../commands/mod.ts";

const ROOT = new URL("../../../../", import.meta.url);

/** The folders and files with the texts of health and doctor. */
const FINDING_SOURCES = [
  "core/tools/health/",
  "core/tools/doctor/",
  "core/tools/backup/doctor_check.ts",
  "core/tools/topics/unfinished_restores.ts",
  "core/broker/common/strain_remedies.ts",
  "core/broker/features/replica_checks/",
  "core/replication/metadata/quorum_voters.ts",
];

export function readSource(path: string): string {
  return Deno.readTextFileSync(new URL(path, ROOT));
}

function list(folder: string): string[] {
  return Array.from(
    Deno.readDirSync(new URL(folder, ROOT)),
    ({ name }) => name,
  );
}

/** These sections describe a tool, and no incident. */
const TOOL_SECTIONS = ["What doctor checks", "Save an incident"];

/** The sections that describe an incident, as `PAGE#HEADING`. */
export function incidentSections(): string[] {
  return ["troubleshooting.md", "disaster-recovery.md"].flatMap((page) =>
    readSource(`docs/operate/${page}`).match(/(?<=^## ).*/gm)!
      .filter((heading) => !TOOL_SECTIONS.includes(heading))
      .map((heading) => `${page}#${heading}`)
  );
}

export function sectionText(section: string): string {
  const [page, heading] = section.split("#");
  const text = readSource(`docs/operate/${page}`);
  if (heading === undefined) return text;
  const found = text.split(/^## /m).find((each) =>
    each.startsWith(`${heading}\n`)
  );
  ok(found, `The manual has no section ${section}`);
  return found;
}

/** The commands in a section's text and in its shell blocks, except those that only introduce a symptom. */
export function commandsOf(section: string): string[] {
  const text = sectionText(section).replace(/```text[^]*?```|<!--.*-->/g, "");
  return text.match(
    /(?<=`)kq [^`]+(?=`(?! prints))|(?<=^ *(\$ )?)kq (?!.*[:.] ).*/gm,
  ) ??
    [];
}

export function runbooks(): string[] {
  return list("examples/runbooks/");
}

/** `FILE: kq COMMAND`, once for each time that a text of health or doctor names a command. */
export function findingsWithCommands(): string[] {
  const names = commands.map(({ name }) => name).sort((a, b) =>
    b.length - a.length
  );
  const pattern = new RegExp(
    `(?:\\bkq |command: ")(${names.join("|")})\\b`,
    "g",
  );
  return FINDING_SOURCES
    .flatMap((path) =>
      path.endsWith("/") ? list(path).map((name) => path + name) : [path]
    )
    .filter((path) => !path.endsWith("_test.ts"))
    .flatMap((path) => {
      const code = readSource(path).replace(/^\s*(\/\/|\/?\*).*/gm, "").replace(
        /["`] \+\s*["`]/g,
        "",
      );
      return Array.from(
        code.matchAll(pattern),
        ([, name]) => `${path.split("/").at(-1)}: kq ${name}`,
      );
    });
}
