// The imports of a TypeScript project for Node, loaded by a real process.

import { equal, match } from "node:assert/strict";
import { RunningKq } from "../../core/testing/running_kq.ts";

const FILES: Record<string, string> = {
  "tsconfig.json":
    '{ /* comment */ "compilerOptions": { "paths": { "@/*": ["./src/*"] } } }',
  "src/lib/index.ts":
    'import "../cycle"; export enum Color { Red = 1 }; export interface Shape {}',
  "src/cycle.ts": 'import "./lib"; export const isFresh = true;',
  "src/cycle.js": "export const isFresh = false;",
  "src/plain.js": "export const plain = 1;",
  "src/data.json": '{ "n": 1 }',
  "node_modules/common/package.json": "{}",
  "node_modules/compiled/package.json": '{ "type": "commonjs" }',
  "node_modules/leaf/package.json": "{}",
  "node_modules/common/index.js": 'module.exports = require("./more");',
  "node_modules/common/more.js":
    'exports.named = 1; exports.later = () => import("modern"); exports.now = () => require("required");',
  "node_modules/compiled/index.js":
    "exports.__esModule = true; exports.default = 1;",
  "node_modules/modern/package.json":
    '{ "type": "module", "exports": { "import": "./esm.js" } }',
  "node_modules/modern/esm.js":
    'import { named } from "common"; export default await named;',
  "node_modules/required/package.json": '{ "type": "module" }',
  "node_modules/required/index.js": 'export { leaf } from "leaf";',
  "node_modules/leaf/index.js": "exports.leaf = 1;",
};

const APPLICATION = `
  import { deepEqual } from "assert/strict";
  import { serdes, streamsBuilder } from "kq";
  import { Color, Shape } from "./lib";
  import { Color as Aliased } from "@/lib/index.js";
  import { isFresh } from "#cycle";
  export { plain } from "./plain.js";
  import data from "./data.json";
  import { later, named, now } from "common";
  import compiled from "compiled";
  import modern from "modern";
  const shape: Shape = {};
  deepEqual([Color === Aliased, isFresh, data.n, named, modern, (await later()).default, now().leaf], [true, true, 1, 1, 1, 1, 1]);
  const builder = streamsBuilder({ key: serdes.string, value: serdes.string });
  builder.stream("orders").to("enriched");
  export default builder.build();`;

async function describe(
  type: string,
  code: string,
  more: Record<string, string> = {},
): Promise<[number, string]> {
  const folder = Deno.makeTempDirSync({ prefix: "kq project " });
  const files = {
    ...FILES,
    ...more,
    "package.json": JSON.stringify({
      type,
      imports: { "#cycle": "./src/cycle.js" },
    }),
    "src/app.ts": code,
  };
  for (const [name, text] of Object.entries(files)) {
    Deno.mkdirSync(`${folder}/${name}`.replace(/[^/]*$/, ""), {
      recursive: true,
    });
    Deno.writeTextFileSync(`${folder}/${name}`, text);
  }
  const kq = new RunningKq(["streams", "describe", `${folder}/src/app.ts`]);
  const exitCode = await kq.ended();
  Deno.removeSync(folder, { recursive: true });
  return [exitCode, kq.output];
}

const OF_TYPE = {
  module:
    'import more from "../package.json" with { type: "json" }; deepEqual([compiled.default, more.type], [1, "module"]);',
  commonjs:
    'deepEqual([compiled, require(__dirname + "/data.json").n], [1, 1]);',
};

for (const [type, code] of Object.entries(OF_TYPE)) {
  Deno.test(`a project of type ${type} loads its files and packages`, async () => {
    const [exitCode, output] = await describe(type, APPLICATION + code);
    equal(exitCode, 0, output);
    match(output, /enriched/);
  });
}

Deno.test("a missing package is named, with the fix", async () => {
  const [exitCode, output] = await describe("module", 'import "absent";');
  equal(exitCode, 2);
  match(output, /cannot import absent in .*npm install/);
});

Deno.test("a mistake in the topology is not blamed on the runtime", async () => {
  const [exitCode, output] = await describe(
    "module",
    'import { streamsBuilder } from "kq"; streamsBuilder().stream("a", { valeu: 1 });',
  );
  equal(exitCode, 2);
  match(output, /did you mean "value"\?(?!;)/);
});

Deno.test("a type that is re-exported as a value is named, with the fix", async () => {
  const [exitCode, output] = await describe(
    "module",
    'export { Shape } from "./lib";',
  );
  equal(exitCode, 2);
  match(output, /'Shape'.*export type/);
});

Deno.test("a worker thread loads the project's files and packages, and gets early messages", async () => {
  const [exitCode, output] = await describe(
    "module",
    APPLICATION + `
    import { Worker } from "node:worker_threads";
    import { once } from "node:events";
    for (const file of ["./worker.js", "../node_modules/common/worker.js"]) {
      const worker = new Worker(new URL(file, import.meta.url), { workerData: 10 });
      worker.postMessage(100);
      deepEqual(await once(worker, "message"), [111]);
    }`,
    {
      "src/worker.ts": `import { parentPort, workerData } from "worker_threads";
      import modern from "modern";
      import { Color } from "@/lib";
      parentPort.on("message", (n: number) => parentPort.postMessage(n + workerData + modern * Color.Red));`,
      "node_modules/common/worker.js":
        `const { parentPort, workerData } = require("worker_threads");
      const load = new Function("url", "return import(url)");
      const url = require("url").pathToFileURL(require.resolve("required")).href;
      if (require.main !== module) throw new Error("not the main module");
      parentPort.on("message", async (n) => parentPort.postMessage(n + workerData + (await load(url)).leaf));`,
    },
  );
  equal(exitCode, 0, output);
});

Deno.test("a project loads without its development packages, and is told what may differ", async () => {
  const [exitCode, output] = await describe(
    "module",
    `
    import { streamsBuilder } from "kq";
    import "./lib/index.ts";
    import "./pl%61in.js?v=1";
    import "modern";
    import "leaf";
    class Rejected extends Error { message!: string }
    export default streamsBuilder();`,
    {
      "tsconfig.json":
        '{ "extends": ["@tsconfig/absent/tsconfig.json", "./base"], }',
      "base.json": '{ "compilerOptions": { "target": "ES2020" } } // comment',
      "node_modules/leaf/package.json":
        '{ "exports": { "require": "./index.js" } }',
    },
  );
  equal(exitCode, 0, output);
  match(
    output,
    /app.ts may behave differently.*useDefineForClassFields.*on Node/,
  );
});
