// Everything that a release offered is still offered: commands, flags, exit codes, JSON
// fields, settings, library functions and protocol versions. Its stored data still opens
// intact. record.ts records a release, and corrections.ts lists the exceptions.

import { deepStrictEqual } from "node:assert/strict";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { corrections } from "./corrections.ts";
import { offersOfLibrary } from "./library.ts";
import { type Offers, offersOfModules, offersOfTables } from "./offers.ts";
import { offersOfData, offersOfSessions } from "./outcomes.ts";
import { scenarios } from "./scenarios/mod.ts";
import { verifyScenario } from "./scenarios/scenario.ts";

const RELEASES = fileURLToPath(
  new URL("../../testdata/released/", import.meta.url),
);

async function withFolder<T>(use: (work: string) => Promise<T>): Promise<T> {
  const work = await Deno.makeTempDir({ prefix: "kq-released-" });
  try {
    return await use(work);
  } finally {
    await Deno.remove(work, { recursive: true });
  }
}

/** One line for each missing fact. */
function lossesOf(released: Offers, now: Offers): string[] {
  return Object.entries(released).flatMap(([subject, facts]) =>
    Object.hasOwn(now, subject)
      ? facts.filter((fact) => !now[subject].includes(fact))
        .map((fact) => `${subject}: ${fact}`)
      : [`${subject} is gone`]
  );
}

const offered = {
  ...offersOfModules(),
  ...await offersOfTables(),
  ...await offersOfLibrary(),
  ...await withFolder(offersOfSessions),
};

Deno.test("a new record has the library's exports, but not the methods of its classes", async () => {
  const recorded = await offersOfTables();
  deepStrictEqual(
    Object.keys(offersOfModules()).filter((subject) => subject in recorded),
    ["library library"],
  );
});

for (const { name } of Deno.readDirSync(RELEASES)) {
  const folder = `${RELEASES}${name}`;
  Deno.test(`everything that ${name} offered is still offered, and its data opens intact`, async () => {
    const released = JSON.parse(
      await Deno.readTextFile(`${folder}/offers.json`),
    );
    const data = await withFolder((work) => offersOfData(folder, work));
    const losses = lossesOf(released, { ...offered, ...data });
    deepStrictEqual(losses.filter((loss) => !(loss in corrections)), []);
  });

  for (const scenario of scenarios) {
    const file = `${folder}/${scenario.name}.json`;
    // A release has no record of the scenarios that were added after it.
    if (!existsSync(file)) continue;
    Deno.test(`${name}: ${scenario.title}`, async () => {
      const released = JSON.parse(await Deno.readTextFile(file));
      const now = await withFolder((work) =>
        verifyScenario(scenario, folder, work)
      );
      const losses = lossesOf(released, now);
      deepStrictEqual(losses.filter((loss) => !(loss in corrections)), []);
    });
  }
}
