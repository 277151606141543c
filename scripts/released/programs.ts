// Runs users' programs, and returns the values that they get: exit codes and standard output.
//
// Each file in programs/ has one bash command per line, which may use the functions of
// programs/files/functions.sh. Each `localhost:PORT` stands for a free port.
//
//   ## TITLE            starts a new session, in a new folder
//   COMMAND # varies    only the exit code and the names and types of JSON fields count

import { createHash } from "node:crypto";
import { cpSync, readdirSync, readFileSync } from "node:fs";
import { Shell } from "../docs/examples/shell.ts";
import { flagAliases } from "./flag_aliases.ts";
import type { Offers } from "./offers.ts";
import { fieldsOf, valuesOf } from "./outcomes.ts";
import { freeAddress } from "./servers.ts";
import { BROKER_FLAGS } from "./session.ts";
import { THIS_TREE } from "./source_tree.ts";
import { sqlFunctionResults } from "./sql_functions.ts";

const FOLDER = `${import.meta.dirname}/programs`;

/** Longer output is recorded as a hash. */
const OUTPUT_MAX_BYTES = 6000;

/** A report may gain JSON fields. Records and query results must keep their bytes. */
const PRINTS_JSON_REPORT =
  /^kq (?!consume|sql).* -o json( # .*)?$|^cat \w+\.json$/;

export interface Program {
  readonly name: string;
  /** @param release The folder in testdata/released/ whose data and examples it may use. */
  run(release: string): Promise<Offers>;
}

export const programs: readonly Program[] = [
  ...readdirSync(FOLDER)
    .filter((file) => file.endsWith(".sh")).sort().map(shellProgram),
  { name: "functions", run: sqlFunctionResults },
  { name: "aliases", run: flagAliases },
];

function shellProgram(file: string): Program {
  const text = Deno.readTextFileSync(`${FOLDER}/${file}`);
  return {
    name: file.replace(/\.sh$/, ""),
    async run(release) {
      const offers: Offers = {};
      for (const session of text.split(/^(?=## )/m)) {
        Object.assign(
          offers,
          await runSession(session, release),
        );
      }
      return offers;
    },
  };
}

async function runSession(
  text: string,
  release: string,
): Promise<Offers> {
  await using shell = new Shell();
  cpSync(`${FOLDER}/files`, shell.work, { recursive: true });
  const names = [
    "localhost:9092",
    "localhost:2181",
    ...text.match(/localhost:\d{4}/g) ?? [],
  ];
  for (const name of new Set(names)) shell.addresses.set(name, freeAddress());
  Object.assign(shell.env, {
    ROOT: THIS_TREE,
    RELEASE: release,
    DENO: Deno.execPath(),
    DENO_DIR: Deno.env.get("DENO_DIR") ?? "",
    BROKER_FLAGS: BROKER_FLAGS.join(" "),
    KQ_BOOTSTRAP_SERVER: shell.addresses.get("localhost:9092"),
    KQ_ZOOKEEPER: shell.addresses.get("localhost:2181"),
    TZ: "UTC",
  });
  const offers: { [line: string]: string[] } = {};
  const title = /^## (.*)/.exec(text)?.[1];
  for (const line of text.match(/^[^#\n].*/gm) ?? []) {
    const { exitCode, output: stderr } = await shell.execute(
      `. ./functions.sh; { ${line}\n} >.stdout`,
    );
    // Latin-1 keeps every byte.
    const stdout = shell.delocalize(
      readFileSync(`${shell.work}/.stdout`, "latin1"),
    );
    if (Deno.env.has("KQ_TRACE")) {
      const start = stdout.slice(0, OUTPUT_MAX_BYTES);
      console.log(`$ ${line}\n${start}${stderr}[exit code ${exitCode}]`);
    }
    let call = title === undefined ? line : `${title}: ${line}`;
    while (call in offers) call += " (again)";
    offers[call] = [`exit code ${exitCode}`, ...factsOf(line, stdout)];
  }
  return offers;
}

function factsOf(line: string, stdout: string): string[] {
  const varies = line.endsWith("# varies");
  if (PRINTS_JSON_REPORT.test(line) && stdout !== "") {
    const json: unknown = JSON.parse(stdout);
    if (varies) return [...new Set(fieldsOf(json))];
    const count = Array.isArray(json) ? [`${json.length} items`] : [];
    return [...count, ...valuesOf(json)];
  }
  if (varies) return [];
  if (stdout.length > OUTPUT_MAX_BYTES) {
    const hash = createHash("sha256").update(stdout, "latin1").digest("hex");
    return [`${stdout.length} bytes with the SHA-256 ${hash}`];
  }
  const lines = stdout.match(/[^\n]*\n|[^\n]+/g) ?? [];
  return [
    `${lines.length} lines`,
    ...lines.map((text, index) => `${index + 1}: ${text}`),
  ];
}
