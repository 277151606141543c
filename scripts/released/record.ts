// Records this tree's public surface, so that released_test.ts can check later versions
// against it. testdata/released/NAME/ gets the facts; the data that this tree's servers
// leave on disk when stopped, and when killed with a transaction open; and the data of
// each scenario in scenarios/; its examples; the library's declarations; and the values that
// each program in programs/ gets.
//
// usage: scripts/deno run -A scripts/released/record.ts NAME

import { rmSync } from "node:fs";
import { commands } from "../../commands/mod.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import { run } from "../../core/tools/cli/run.ts";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import { waitForValue } from "../../core/testing/wait_until.ts";
import { pack } from "./archive.ts";
import { readDeclarations } from "./declarations/read.ts";
import { offersOfLibrary } from "./library.ts";
import { type Offers, offersOfTables } from "./offers.ts";
import { offersOfData, offersOfSessions } from "./outcomes.ts";
import { programs } from "./programs.ts";
import { RECORDS, writeRecord } from "./records.ts";
import { scenarios } from "./scenarios/mod.ts";
import { recordScenario, verifyScenario } from "./scenarios/scenario.ts";
import { startBroker } from "./servers.ts";
import { THIS_TREE } from "./source_tree.ts";

const [name] = Deno.args;
if (name === undefined) {
  console.error("usage: record.ts NAME");
  Deno.exit(2);
}
const target = `${RECORDS}/${name}`;
const work = await Deno.makeTempDir({ prefix: "kq-released-" });
await Deno.mkdir(`${target}/programs`, { recursive: true });

function keep(archive: string, folder: string): Promise<void> {
  return pack(folder, `${target}/${archive}.tar.gz`);
}

/** Keeps only what two runs have in common, which excludes times and ports. */
async function twice(run: (work: string) => Promise<Offers>): Promise<Offers> {
  const first = await run(`${work}/first`);
  const second = await run(`${work}/second`);
  rmSync(`${work}/second`, { recursive: true, force: true });
  return Object.fromEntries(
    Object.entries(first).map(([subject, facts]) => [
      subject,
      facts.filter((fact) => second[subject].includes(fact)),
    ]),
  );
}

async function recordInterfacesAndData(): Promise<void> {
  const sessions = await twice(offersOfSessions);
  await keep("stopped", `${work}/first/broker`);
  await keep("coordinator", `${work}/first/coordinator`);

  const broker = await startBroker(`${work}/first/broker`);
  const env = { KQ_BOOTSTRAP_SERVER: broker.address };
  const process = new FakeProcess({
    env,
    stdin: "never committed\n",
    stdinStaysOpen: true,
  });
  const producing = run(["produce", "payments", "--transactional-id", "open"], {
    host: denoHost(),
    process,
    table: commands,
  });
  const last =
    "consume payments -s -1 --until-end --isolation-level read_uncommitted";
  await waitForValue(
    () => runCommand(last.split(" "), { env }),
    ({ stdout }) => stdout.includes("never"),
    "the last record of payments",
  );
  await keep("killed", `${work}/first/broker`);
  process.endStdin();
  await producing;
  await broker.stop();
  await Deno.remove(`${work}/first`, { recursive: true });

  writeRecord(name, "offers", {
    ...await offersOfTables(),
    ...await offersOfLibrary(),
    ...sessions,
  });
  writeRecord(
    name,
    "data",
    await twice((folder) => offersOfData(target, folder)),
  );

  for (const scenario of scenarios) {
    await Deno.remove(`${work}/first`, { recursive: true });
    await recordScenario(scenario, target, `${work}/${scenario.name}`);
    writeRecord(
      name,
      scenario.name,
      await twice((folder) => verifyScenario(scenario, target, folder)),
    );
  }
}

await recordInterfacesAndData();
writeRecord(name, "declarations", (await readDeclarations(THIS_TREE)).facts);
await keep("examples", `${THIS_TREE}examples`);
for (const program of programs) {
  writeRecord(
    name,
    `programs/${program.name}`,
    await twice(() => program.run(target)),
  );
}
await Deno.remove(work, { recursive: true });
