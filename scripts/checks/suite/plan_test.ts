import { deepStrictEqual, ok, strictEqual } from "node:assert/strict";
import * as fc from "fast-check";
import { filesOf } from "../../harness/files.ts";
import {
  costOf,
  COSTS_PATH,
  formatCosts,
  outdatedFiles,
  parseCosts,
} from "./costs.ts";
import {
  BUDGET_SECONDS,
  defaultFiles,
  ESSENTIAL_FILES,
  partsOf,
  RELEASE_FILES,
  shardsOf,
} from "./plan.ts";

const listed = parseCosts(Deno.readTextFileSync(COSTS_PATH));

function costsOf(seconds: readonly number[]): Map<string, number> {
  return new Map(seconds.map((each, index) => [`core/a/${index}`, each]));
}

Deno.test("the table of costs has a row for each test file, and no other", () => {
  const files = ["commands", "core", "scripts"]
    .flatMap((folder) => [...filesOf(folder)])
    .filter((path) => path.endsWith("_test.ts"));
  const missing = files.filter((file) => !listed.has(file));
  ok(missing.length === 0, `run scripts/test --measure ${missing.join(" ")}`);
  deepStrictEqual(
    [...listed.keys()].filter((file) => !files.includes(file)),
    [],
    `remove these rows from ${COSTS_PATH}`,
  );
  deepStrictEqual(parseCosts(formatCosts(listed)), listed);
});

Deno.test("the default run has the essential files, and fits its budget", () => {
  const files = defaultFiles([...listed.keys()], listed);
  deepStrictEqual(ESSENTIAL_FILES.filter((file) => !files.includes(file)), []);
  ok(costOf(files, listed) <= BUDGET_SECONDS + 0.01);
});

Deno.test("the files that the gate leaves to a release exist, and none is essential", () => {
  deepStrictEqual(
    RELEASE_FILES.filter((file) =>
      !listed.has(file) || ESSENTIAL_FILES.includes(file)
    ),
    [],
  );
});

Deno.test("the default run takes the cheapest files, new files, and a file of each folder", () => {
  const costs = new Map(Object.entries({
    "core/a/dear": 4,
    "core/a/cheap": 1,
    "core/a/cheaper": 0.5,
    "core/b/dear": 7,
    "core/b/dearer": 8,
    "scripts/dear": 4,
  }));
  deepStrictEqual(defaultFiles([...costs.keys(), "core/a/new"], costs, 10), [
    "core/a/cheap",
    "core/a/cheaper",
    "core/b/dear",
    "core/a/new",
  ]);
});

Deno.test("shards hold each file once, and none is much longer than its share", async () => {
  const cost = fc.oneof(fc.nat(20), fc.nat(20), fc.nat(2000))
    .map((tenths) => tenths / 10);
  await fc.assert(fc.property(fc.array(cost, { size: "large" }), (seconds) => {
    const costs = costsOf(seconds);
    const shards = shardsOf([...costs.keys()], costs);
    deepStrictEqual(shards.flat().sort(), [...costs.keys()].sort());
    for (const shard of shards.filter(({ length }) => length > 1)) {
      ok(costOf(shard, costs) <= 120, String(costOf(shard, costs)));
    }
  }));
  const even = costsOf(Array(120).fill(1));
  deepStrictEqual(
    shardsOf([...even.keys()], even).map(({ length }) => length),
    Array(6).fill(20),
  );
});

Deno.test("the longest parts start first, and a file that needs its own process gets it", () => {
  const costs = costsOf([1, 2, 30, 0.5, 1]);
  deepStrictEqual(
    partsOf([...costs.keys()], costs, (file) => file === "core/a/3"),
    [["core/a/2"], ["core/a/0", "core/a/1", "core/a/4"], ["core/a/3"]],
  );
});

Deno.test("a slower machine outdates no cost, but a file that has grown does", () => {
  const seconds = Array(100).fill(3);
  const slower = costsOf(seconds.map((each) => each * 4));
  strictEqual(outdatedFiles(costsOf(seconds), slower).length, 0);
  slower.set("core/a/7", 60);
  deepStrictEqual(outdatedFiles(costsOf(seconds), slower), ["core/a/7"]);
});
