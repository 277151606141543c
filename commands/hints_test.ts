// Every command line or flag that a message or a help text proposes exists.

import { deepEqual, ok } from "node:assert/strict";
import { allFlags } from "../core/tools/cli/args/flags.ts";
import { flagNames } from "../core/tools/cli/args/parse_args.ts";
import { reachableTexts } from "../core/testing/reachable_texts.ts";
import { kafkaScripts } from "./kafka_scripts/mod.ts";
import { commands } from "./mod.ts";

/** A command's words, up to the first punctuation or lowercase word after its arguments. */
const PROPOSAL =
  /\bkq ([a-z-]+(?: [a-z][a-z-]*)?)((?: (?:--?[a-z][\w-]*|[A-Z\d]+|\$\{[\w.]+\}))+)/g;

function* sourcesIn(folder: string): Generator<string> {
  for (const { name, isDirectory } of Deno.readDirSync(folder)) {
    if (isDirectory) yield* sourcesIn(`${folder}/${name}`);
    else if (/(?<!_test)\.ts$/.test(name)) yield `${folder}/${name}`;
  }
}

Deno.test("no message proposes a flag that its command lacks", async () => {
  const found: string[] = [];
  let count = 0;
  for (
    const path of [".", "../core"].flatMap((
      name,
    ) => [...sourcesIn(`${import.meta.dirname}/${name}`)])
  ) {
    for (
      const [line, words, rest] of Deno.readTextFileSync(path).matchAll(
        PROPOSAL,
      )
    ) {
      const entry = commands.find(({ name }) => name === words);
      if (entry === undefined) continue;
      const { flags, args } = (await entry.load()).default;
      const known = Object.entries(allFlags(flags)).flatMap(([name, row]) =>
        flagNames(name, row)
      )
        .concat(args.map(({ flag }) => `--${flag}`));
      count++;
      if (
        rest.split(" ").some((word) => word[0] === "-" && !known.includes(word))
      ) found.push(`${path}: ${line}`);
    }
  }
  ok(count > 100);
  deepEqual(found, []);
});

/** A flag that is proposed without a command. */
const ADVICE =
  /(?:\b(?:add|pass|use|omit|or|with|needs)|;) (--[a-z][a-zA-Z.-]*[a-z])/g;

/** By file. The code proposes these flags only to the commands that have them, or says whose they are. */
const CONDITIONAL_ADVICE: Readonly<Record<string, readonly string[]>> = {
  "add.ts": ["--faults"],
  "apply.ts": ["--plan-only"],
  "confirmation.ts": ["--yes"],
  "ensemble_files.ts": ["--client-port"],
  "name_patterns.ts": ["--regex"],
  "offset_changes.ts": ["--allow-partial", "--share"],
  "read_plan.ts": ["--group"],
  "repository.ts": ["--key-file"],
  "schema_lookups.ts": ["--schema"],
  "share_group_setup.ts": ["--discard"],
  "topics.ts": ["--backup"],
};

Deno.test("no message that a command or a script can reach advises a flag that it lacks", async () => {
  const found = new Set<string>();
  let count = 0;
  const tables = { ".": commands, "kafka_scripts": kafkaScripts };
  for (const [folder, table] of Object.entries(tables)) {
    for (const { name, load } of table) {
      const { flags, args } = (await load()).default;
      const known = Object.entries(allFlags(flags))
        .flatMap(([name, row]) => flagNames(name, row))
        .concat(args.map(({ flag }) => `--${flag}`));
      const [, file] = /import\("(.*)"\)/.exec(String(load))!;
      const texts = reachableTexts(
        `${import.meta.dirname}/${folder}/${file}`,
        // `run.ts` and the tables lead to every command.
        (path) =>
          /\/(commands|core\/tools)\//.test(path) &&
          !/\/(cli\/run|mod)\.ts$/.test(path),
      );
      for (const { path, text } of texts) {
        const allowed = CONDITIONAL_ADVICE[path.split("/").at(-1)!] ?? [];
        for (const { 1: flag, index } of text.matchAll(ADVICE)) {
          count++;
          if (
            !known.includes(flag) && !allowed.includes(flag) &&
            !/\bkq [a-z]/.test(text.slice(0, index))
          ) found.add(`${name}: ${path}: ${text.trim()}`);
        }
      }
    }
  }
  ok(count > 500);
  deepEqual([...found], []);
});

const DESTRUCTIVE =
  /^\s*[^\s/*].*\bkq (\w+ (abort|delete|prune|purge|remove|unclean)\b|.* --(execute|yes)\b).*/gm;

Deno.test("doctor, health and the brokers propose only the preview of a destructive command", () => {
  const lines = [...sourcesIn(`${import.meta.dirname}/../core`)]
    .filter((path) => !path.includes("/core/testing/"))
    .flatMap((path) => Deno.readTextFileSync(path).match(DESTRUCTIVE) ?? []);
  ok(lines.length > 0);
  deepEqual(lines.filter((line) => !/--dry-run|--help/.test(line)), []);
});
