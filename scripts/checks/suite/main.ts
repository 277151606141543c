// The program behind scripts/test, which describes its arguments.

import { existsSync, statSync } from "node:fs";
import { dirname, relative } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { filesOf } from "../../harness/files.ts";
import { RESULTS_FOLDER } from "../runner/results.ts";
import { COSTS_PATH, formatCosts, outdatedFiles, parseCosts } from "./costs.ts";
import { type PartResult, runDeno, runPart, runsAlone } from "./part.ts";
import { defaultFiles, partsOf, RELEASE_FILES } from "./plan.ts";

/** The files that failed when they last ran. */
const FAILED_PATH = `${RESULTS_FOLDER}/failed-tests`;
const COMMON_OPTIONS = ["--config=deno.json", "--frozen", "--quiet"];
/** Many tests wait for a process or a timer, so one job per core would leave cores idle. */
const JOB_COUNT = Number(Deno.env.get("DENO_JOBS")) ||
  navigator.hardwareConcurrency + 1;

function fail(message: string): never {
  console.error(`scripts/test: ${message}`);
  Deno.exit(1);
}

function testFilesOf(folder: string): string[] {
  const files = [...filesOf(folder)].filter((path) =>
    path.endsWith("_test.ts")
  );
  if (files.length === 0) fail(`${folder} has no test files`);
  return files.map((path) => relative(".", path));
}

const flags = new Set<string>();
const named: string[] = [];
const options = [
  ...COMMON_OPTIONS,
  "-A",
  "--no-check",
  "--preload=./core/testing/property_seed.ts",
];
const namedFiles = new Set<string>();
for (const [index, argument] of Deno.args.entries()) {
  if (["--all", "--gate", "--measure", "--no-check"].includes(argument)) {
    flags.add(argument);
  } else if (argument === "--") fail("tests take no arguments after --");
  else if (argument.startsWith("-") || Deno.args[index - 1] === "--filter") {
    options.push(argument);
  } else if (!existsSync(argument)) {
    fail(
      `${argument} is not a file or a folder; write an option's value as --option=VALUE`,
    );
  } else {
    const path = relative(".", argument) || ".";
    if (statSync(path).isFile()) namedFiles.add(path);
    named.push(...namedFiles.has(path) ? [path] : testFilesOf(path));
  }
}

const costs = parseCosts(Deno.readTextFileSync(COSTS_PATH));
const allFiles = ["commands", "core", "scripts"].flatMap(testFilesOf);
const isGate = flags.has("--gate");
if (isGate && flags.has("--measure")) {
  fail("--gate runs samples, so --measure would save wrong costs");
}
Deno.env.set("KQ_GATE", isGate ? "1" : "");
const isWholeRun = flags.has("--all") || isGate;
const isDefaultRun = named.length === 0 && !isWholeRun;
const files = named.length > 0
  ? [...new Set(named)]
  : isDefaultRun
  ? defaultFiles(allFiles, costs)
  : allFiles.filter((file) => !isGate || !RELEASE_FILES.includes(file));

/** Runs files in parts side by side, and prints a line when each part ends. */
async function runFiles(files: readonly string[]): Promise<PartResult[]> {
  const isAlone = (file: string): boolean =>
    namedFiles.has(file) || runsAlone(file);
  const parts = partsOf(files, costs, isAlone);
  console.log(`Running ${parts.length} parts, ${JOB_COUNT} at a time.`);
  const work = Deno.makeTempDirSync();
  // A terminal sends the signal to the parts too.
  const interrupt = (): void => {
    Deno.removeSync(work, { recursive: true });
    Deno.exit(130);
  };
  Deno.addSignalListener("SIGINT", interrupt);
  const results: PartResult[] = [];
  const waiting = parts.entries();
  await Promise.all(Array.from({ length: JOB_COUNT }, async () => {
    for (const [index, part] of waiting) {
      const result = await runPart(
        part,
        !isAlone(part[0]),
        options,
        `${work}/part_${index}`,
      );
      results.push(result);
      if (named.length > 0) console.log(result.output);
      const name = part.length === 1
        ? part[0]
        : `${part.length} files, ${dirname(part[0])} to ${
          dirname(part.at(-1)!)
        }`;
      const status = result.failed === 0 ? "ok" : "FAILED";
      console.log(`[${results.length}/${parts.length}] ${status} ${name}`);
      for (const file of result.failedFiles) console.log(`    ${file}`);
    }
  }));
  Deno.removeSignalListener("SIGINT", interrupt);
  Deno.removeSync(work, { recursive: true });
  return results;
}

/** Runs the files that failed last time before the others. `--all` and `--gate` stop if they fail again. */
async function runFailedFirst(): Promise<PartResult[]> {
  const failedBefore = existsSync(FAILED_PATH)
    ? Deno.readTextFileSync(FAILED_PATH).split("\n")
    : [];
  const { first = [], later = [] } = Object.groupBy(
    files,
    (file) => failedBefore.includes(file) ? "first" : "later",
  );
  const results: PartResult[] = [];
  const ran = [...first];
  if (first.length > 0) {
    console.log(`First, the ${first.length} files that failed last time.`);
    results.push(...await runFiles(first));
  }
  if (isWholeRun && results.some(({ failed }) => failed > 0)) {
    console.log(`They still fail, so ${later.length} files did not run.`);
  } else if (later.length > 0) {
    results.push(...await runFiles(later));
    ran.push(...later);
  }
  Deno.mkdirSync(RESULTS_FOLDER, { recursive: true });
  Deno.writeTextFileSync(
    FAILED_PATH,
    [
      ...failedBefore.filter((file) => !ran.includes(file)),
      ...results.flatMap(({ failedFiles }) => failedFiles),
    ].join("\n"),
  );
  return results;
}

/** Saves the measured costs with `--measure`, and otherwise names the files whose rows are out of date. */
function compareCosts(results: readonly PartResult[]): void {
  const measured = new Map(results.flatMap(({ costs }) => [...costs]));
  if (flags.has("--measure")) {
    // A file without tests leaves no mark.
    const unmarked = files.map((file): [string, number] => [file, 0]);
    const rows = [...unmarked, ...costs, ...measured].filter(([file]) =>
      allFiles.includes(file)
    );
    return Deno.writeTextFileSync(COSTS_PATH, formatCosts(new Map(rows)));
  }
  const outdated = named.length > 0 || isGate
    ? []
    : outdatedFiles(costs, measured);
  if (outdated.length === 0) return;
  console.log(
    `The table of costs is out of date; run scripts/test --measure ${
      outdated.join(" ")
    }`,
  );
}

async function main(): Promise<number> {
  if (!isDefaultRun && !flags.has("--no-check")) {
    const code = await runDeno(["check", ...COMMON_OPTIONS, ...files]);
    if (code !== 0) return code;
  }
  if (files.length === 1 && !flags.has("--measure")) {
    return await runDeno(["test", ...options, ...files]);
  }
  if (isDefaultRun) {
    console.log(
      `This runs ${files.length} of ${allFiles.length} test files. --all adds the long ones, and the type check.`,
    );
  }
  const results = await runFailedFirst();
  const failures = results.filter(({ failed }) => failed > 0)
    .map(({ output }) => output).join("");
  if (failures !== "") {
    console.log(
      "The output of the parts that failed, and then the failed tests:",
    );
    console.log(failures);
    const tests = stripVTControlCharacters(failures).match(
      /^\S.* => .*:\d+$/gm,
    );
    console.log([...new Set(tests)].sort().join("\n"));
  }
  if (results.every((each) => each.passed + each.failed + each.skipped === 0)) {
    fail("no test ran; to filter the long tests too, add --all");
  }
  compareCosts(results);
  console.log(
    (["passed", "failed", "skipped"] as const).map((kind) =>
      `${results.reduce((sum, result) => sum + result[kind], 0)} ${kind}`
    ).join(", "),
  );
  return failures === "" ? 0 : 1;
}

Deno.exitCode = await main();
