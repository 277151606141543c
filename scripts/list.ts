// Lists what can be run in scripts/: see scripts/list.
//
// A script is in the list where its header, the comment that it begins with, has a
// line with `short:` (a command that takes no longer than a minute or two) or with
// `usage:`. What it is for is the header's first sentence.

/** A script that is there to be run. */
interface Command {
  /** From the project's root. */
  readonly path: string;
  /** What it is for. */
  readonly is: string;
  /** How to run a short form of it, or how to run it at all. */
  readonly run: string;
}

/** What a script's text says of it; `null` if it is none to be run. */
export function describeScript(path: string, text: string): Command | null {
  const comment = text.replace(/^#!.*\n/, "").match(/^(?:(?:#|\/\/).*\n)+/);
  if (comment === null) return null;
  const header = comment[0].replaceAll(/^(#|\/\/) ?/gm, "");
  const run = /^ *short: (.*)$/m.exec(header) ?? /usage: (.*)$/m.exec(header);
  // Programs that only other scripts start name themselves otherwise.
  if (run === null || !run[1].includes("scripts/")) return null;
  const [paragraph] = header.split(/\n\s*\n/);
  const [sentence] = paragraph.replaceAll(/\s+/g, " ").trim()
    .split(/: see scripts\/|[.;:] |\.$/);
  return { path, is: sentence, run: run[1].trim().replace(/ {2,}/, "   # ") };
}

/** Paths of all files in a folder, sorted. */
export function* filesOf(folder: string): Generator<string> {
  const entries = [...Deno.readDirSync(folder)];
  entries.sort((a, b) => a.name < b.name ? -1 : 1);
  for (const { name, isDirectory } of entries) {
    if (isDirectory) yield* filesOf(`${folder}/${name}`);
    else yield `${folder}/${name}`;
  }
}

if (import.meta.main) {
  const [word = ""] = Deno.args;
  for (const path of filesOf("scripts")) {
    if (!path.includes(word)) continue;
    const command = describeScript(path, Deno.readTextFileSync(path));
    if (command === null) continue;
    console.log(`${path}: ${command.is}\n    ${command.run}`);
  }
}
