// Reduces all records but the newest to their stored data and its expected contents, and empties
// the table of breaks. scripts/release runs it after the checks have passed.
//
// usage: scripts/deno run -A scripts/released/retire.ts

import { rmSync } from "node:fs";
import {
  hasRecord,
  isDeliberate,
  readRecord,
  RECORDS,
  releases,
  writeRecord,
} from "./records.ts";
import { scenarios } from "./scenarios/mod.ts";

const INTERFACES = [
  "offers.json",
  "declarations.json",
  "examples.tar.gz",
  "programs",
];

/** A fact about the type of a JSON field is an interface, and not the contents of the data. */
const FIELD_TYPE = /: (string|number|boolean)$/;

function keepContents(release: string, name: string): void {
  const contents = Object.entries(readRecord(release, name))
    .filter(([subject]) => !isDeliberate(`data: ${subject} is gone`))
    .map(([subject, facts]): [string, string[]] => [
      subject,
      facts.filter((fact) =>
        !FIELD_TYPE.test(fact) && !isDeliberate(`data: ${subject}: ${fact}`)
      ),
    ]).filter(([, facts]) => facts.length > 0);
  writeRecord(release, name, Object.fromEntries(contents));
}

for (const release of releases.slice(0, -1)) {
  for (const file of INTERFACES) {
    rmSync(`${RECORDS}/${release}/${file}`, { recursive: true, force: true });
  }
  for (const name of ["data", ...scenarios.map(({ name }) => name)]) {
    if (hasRecord(release, name)) keepContents(release, name);
  }
}

const table = new URL("breaks.ts", import.meta.url);
Deno.writeTextFileSync(
  table,
  Deno.readTextFileSync(table).replace(/(?<= = \[\n).*(?=\];\n$)/s, ""),
);
