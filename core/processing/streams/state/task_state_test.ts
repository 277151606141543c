import { deepStrictEqual, ok, strictEqual, throws } from "node:assert/strict";
import * as fc from "fast-check";
import { decodeUtf8, encodeUtf8 } from "../../../platform/base/bytes.ts";
import type { Databases } from "../../../platform/host/database.ts";
import { HostError } from "../../../platform/host/host.ts";
import { nodeDatabases } from "../../../platform/host/node/databases.ts";
import { MemoryDatabases } from "../../../testing/fixtures/memory_databases.ts";
import { TaskState } from "./task_state.ts";

/** Runs a test with the databases of this machine, and with those in memory. */
function withBoth(
  name: string,
  job: (databases: Databases, directory: string) => void | Promise<void>,
): void {
  Deno.test(`${name} (SQLite)`, async () => {
    const directory = Deno.makeTempDirSync();
    try {
      await job(nodeDatabases(), directory);
    } finally {
      Deno.removeSync(directory, { recursive: true });
    }
  });
  Deno.test(`${name} (memory)`, () => job(new MemoryDatabases(), "/state"));
}

const bytes = (...values: number[]) => new Uint8Array(values);
const keys = fc.uint8Array({ maxLength: 2, max: 3 });
const steps = fc.array(
  fc.oneof(
    fc.record({ put: keys, value: fc.uint8Array({ maxLength: 3 }) }),
    fc.record({ delete: keys }),
    fc.record({
      from: fc.option(keys),
      to: fc.option(keys),
      order: fc.constantFrom("ascending" as const, "descending" as const),
    }),
    fc.constantFrom("commit" as const, "crash" as const, "drop" as const),
  ),
  { maxLength: 60 },
);

withBoth(
  "a table is a sorted map that a crash sets back to its last commit",
  async (databases, directory) => {
    let run = 0;
    await fc.assert(
      fc.property(steps, (list) => {
        const path = `${directory}/${run++}/0_0.db`;
        let state = new TaskState(databases.open(path));
        let model = new Map<string, Uint8Array>();
        let committed = {
          model: new Map(model),
          offset: null as number | null,
        };
        list.forEach((step, index) => {
          const table = state.open("counts");
          if (step === "commit") {
            state.commit(new Map([["log", { offset: index, topicId: "id" }]]));
            committed = { model: new Map(model), offset: index };
          } else if (step === "crash") {
            state.close();
            state = new TaskState(databases.open(path));
            model = new Map(committed.model);
            strictEqual(
              state.progress("log")?.offset ?? null,
              committed.offset,
            );
          } else if (step === "drop") {
            state.drop("counts");
            model.clear();
          } else if ("put" in step) {
            table.put(step.put, step.value);
            model.set(String(step.put), step.value);
          } else if ("delete" in step) {
            table.delete(step.delete);
            model.delete(String(step.delete));
          } else {
            const within = [...model]
              .filter(([key]) =>
                (step.from === null || key >= String(step.from)) &&
                (step.to === null || key <= String(step.to))
              )
              .sort(([a], [b]) => a < b ? -1 : 1);
            if (step.order === "descending") within.reverse();
            deepStrictEqual(
              [...table.range(step.from, step.to, step.order)]
                .map(([key, value]) => [String(key), value]),
              within,
            );
          }
        });
        for (const [key, value] of model) {
          const found = state.open("counts").get(bytes(...numbers(key)));
          deepStrictEqual(found, value);
        }
        state.close();
      }),
      { seed: 16, numRuns: 60 },
    );
  },
);

function numbers(key: string): number[] {
  return key === "" ? [] : key.split(",").map(Number);
}

withBoth(
  "ranges of many entries are read in pages, past changes",
  (databases, directory) => {
    const state = new TaskState(databases.open(`${directory}/0_1.db`));
    const table = state.open("s");
    for (let i = 0; i < 3000; i++) table.put(bytes(i >> 8, i & 255), bytes(1));
    let count = 0;
    for (const [key] of table.range(bytes(0, 1), null)) {
      table.delete(key);
      table.put(bytes(255, ...key), bytes(2));
      if (key[0] === 255) break;
      count++;
    }
    strictEqual(count, 2999);
    deepStrictEqual(state.names(""), ["s"]);
    deepStrictEqual(state.names("t"), []);
    state.close();
  },
);

withBoth(
  "a database belongs to one process, and can be found and deleted",
  (databases, directory) => {
    const path = `${directory}/app/0_0.db`;
    deepStrictEqual(databases.list(`${directory}/app`), []);
    const first = databases.open(path);
    throws(
      () => databases.open(path),
      (error) => error instanceof HostError && error.kind === "locked",
    );
    first.close();
    deepStrictEqual(databases.list(`${directory}/app`), ["0_0.db"]);
    databases.remove(path);
    deepStrictEqual(databases.list(`${directory}/app`), []);
  },
);

Deno.test("a file that is not a database is rejected, and the error names it", () => {
  const path = Deno.makeTempFileSync();
  Deno.writeTextFileSync(path, "no database ".repeat(1000));
  throws(
    () => nodeDatabases().open(path),
    (error) => {
      ok(error instanceof HostError && error.kind === "io");
      return error.message === `${path}: file is not a database`;
    },
  );
  Deno.removeSync(path);
});

Deno.test("an earlier release restores a state that has a table ahead of the watermark", () => {
  const database = new MemoryDatabases().open("a.db"), key = encodeUtf8("log");
  const state = new TaskState(database),
    progress = { offset: 7, topicId: "id" };
  state.open("counts/ahead").put(key, key);
  state.commit(new Map([["log", progress]]));
  strictEqual(decodeUtf8(database.get("offsets", key)!), "0 id 7");
  deepStrictEqual(new TaskState(database).names(""), ["counts/ahead"]);
  deepStrictEqual(state.progress("log"), progress);
  database.write("offsets", [[key, encodeUtf8("9 id")]]);
  deepStrictEqual(new TaskState(database).names(""), []);
});
