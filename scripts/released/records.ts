// Reads, writes and compares the records in testdata/released/. Every release has its stored data
// there, with the expected contents. Only the latest release also has its interfaces.

import { existsSync, readdirSync } from "node:fs";
import { type Break, BREAKS } from "./breaks.ts";
import type { Offers } from "./offers.ts";
import { THIS_TREE } from "./source_tree.ts";

export const RECORDS: string = `${THIS_TREE}testdata/released`;

/** The names of all records. Versions are in ascending order, after the early commits. */
export const releases: readonly string[] = readdirSync(RECORDS).sort(
  new Intl.Collator("en", { numeric: true }).compare,
);

/** The latest release, followed by the new one while scripts/release runs its checks. */
export const comparedReleases: readonly string[] = releases.filter((release) =>
  hasRecord(release, "offers")
);

export function hasRecord(release: string, name: string): boolean {
  return existsSync(`${RECORDS}/${release}/${name}.json`);
}

export function readRecord(release: string, name: string): Offers {
  return JSON.parse(
    Deno.readTextFileSync(`${RECORDS}/${release}/${name}.json`),
  );
}

/** Writes a JSON file with one subject per line. */
export function writeRecord(
  release: string,
  name: string,
  offers: Offers,
): void {
  const lines = Object.entries(offers).map(([subject, facts]) =>
    `${JSON.stringify(subject)}: ${JSON.stringify(facts)}`
  );
  Deno.writeTextFileSync(
    `${RECORDS}/${release}/${name}.json`,
    `{\n${lines.join(",\n")}\n}\n`,
  );
}

/** Whether a row of the table of breaks allows this difference. */
export function isDeliberate(
  difference: string,
  breaks: readonly Break[] = BREAKS,
): boolean {
  const isData = difference.startsWith("data: ");
  return breaks.some(([, ...allowed]) =>
    allowed.some((pattern) =>
      typeof pattern === "string"
        ? difference.startsWith(pattern) &&
          isData === pattern.startsWith("data: ")
        : !isData && pattern.test(difference)
    )
  );
}

/** One line for each recorded fact that no longer holds, unless the break is deliberate. */
export function differencesOf(
  kind: "interface" | "data",
  recorded: Offers,
  now: Offers,
): string[] {
  return Object.entries(recorded).flatMap(([subject, facts]) =>
    Object.hasOwn(now, subject)
      ? facts.filter((fact) => !now[subject].includes(fact))
        .map((fact) => `${kind}: ${subject}: ${fact}`)
      : [`${kind}: ${subject} is gone`]
  ).filter((difference) => !isDeliberate(difference));
}
