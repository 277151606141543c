import { fileURLToPath } from "node:url";
import { deepStrictEqual, strictEqual } from "node:assert/strict";
import plugin from "./lint_plugin.ts";

/** The messages for a file at a path from the project's root. */
function lint(path: string, source: string): string[] {
  const filename = fileURLToPath(new URL(`../../${path}`, import.meta.url));
  return Deno.lint.runPlugin(plugin, filename, source)
    .map(({ id, message }) => `${id}: ${message}`);
}

Deno.test("kq/layers follows static, type, dynamic and export imports", () => {
  const broker = "../broker/api/broker.ts";
  for (
    const source of [
      `import { a } from "${broker}";`,
      `import type { A } from "${broker}";`,
      `export { a } from "${broker}";`,
      `export * from "${broker}";`,
      `const a = await import("${broker}");`,
    ]
  ) {
    deepStrictEqual(lint("core/log/a.ts", source), [
      "kq/layers: Cannot import core/broker/api/broker.ts: core/log/ may import " +
      "only what scripts/lint/layers.ts lists before it, not core/broker/api/",
    ], source);
    deepStrictEqual(lint("core/log/a_test.ts", source), [], source);
  }
  deepStrictEqual(
    lint("core/log/a.ts", `import { a } from "../platform/base/bytes.ts";`),
    [],
  );
  deepStrictEqual(lint("core/log/a.ts", `import fc from "fast-check";`), []);
});

Deno.test("kq/rings rejects an import that closes a cycle, including type imports", () => {
  // core/platform/config/table.ts imports value.ts.
  const source = `import type { A } from "./table.ts";`;
  deepStrictEqual(lint("core/platform/config/value.ts", source), [
    "kq/rings: core/platform/config/value.ts → core/platform/config/table.ts → " +
    "core/platform/config/value.ts is a ring: move what both need into a file of its own",
  ]);
  deepStrictEqual(lint("core/platform/config/other.ts", source), []);
});

Deno.test("kq/world bans what reaches the world, and names the replacement", () => {
  const cases: [source: string, message: RegExp][] = [
    ["Deno.exit(1);", /^kq\/world: Deno\.exit is banned here: take a Host/],
    ["let a: Deno.Conn;", /Deno\.Conn/],
    ["Date.now();", /Date\.now .*host\.clock\.wallMs\(\)/],
    ["new Date();", /Date\.now .*wallMs/],
    ["Date();", /Date\.now/],
    ["performance.now();", /monotonicMs/],
    ["setTimeout(run, 5);", /host\.clock\.after\(\) or sleep\(\)/],
    ["globalThis.setTimeout(run, 5);", /setTimeout/],
    ["setInterval(run, 5);", /again each time/],
    ["setImmediate(run);", /setImmediate/],
    ["AbortSignal.timeout(5);", /AbortSignal\.timeout/],
    ["Math.random();", /host\.random\(\)/],
    ["Math['random']();", /host\.random\(\)/],
    ["crypto.getRandomValues(a);", /randomBytes/],
    ["globalThis.crypto.getRandomValues(a);", /randomBytes/],
    ["crypto.randomUUID();", /randomBytes/],
    ["await Promise.race([a, b]);", /Promise\.race .*use race/],
    ["await fetch(a);", /fetch .*host\.net/],
    ["new WebSocket(a);", /host\.net/],
    ["process.env.HOME;", /process\.env .*take a Process/],
    ["console.log(1);", /only cli and commands print/],
    ["new CompressionStream('gzip');", /synchronous forms of node:zlib/],
    ["await crypto.subtle.digest(a, b);", /synchronous forms of node:crypto/],
    ["new Worker(a);", /use startWorker/],
    ["import fs from 'node:fs';", /node:fs .*use host\.disk/],
    ["process.getBuiltinModule('node:net');", /node:net .*use host\.net/],
    ["const a = await import('node:child_process');", /starts no other/],
  ];
  for (const [source, message] of cases) {
    const messages = lint("core/log/a.ts", source);
    strictEqual(messages.length, 1, `${source}: ${messages.join("; ")}`);
    strictEqual(message.test(messages[0]), true, messages[0]);
    for (
      const exempt of [
        "core/log/a_test.ts",
        "core/log/a_bench.ts",
        "core/testing/a.ts",
        "scripts/a.ts",
      ]
    ) {
      deepStrictEqual(lint(exempt, source), [], `${source} in ${exempt}`);
    }
  }
});

Deno.test("kq/world rejects a host's timer whose delay may overflow", () => {
  const count = (delay: string) =>
    lint("core/platform/host/node/a.ts", `setTimeout(run, ${delay});`).length;
  deepStrictEqual(["delayMs", "a.timeoutMs", "Math.min(a, b)"].map(count), [
    1,
    1,
    1,
  ]);
  deepStrictEqual(["5", "IDLE_MS", "Math.min(a, MAX_MS)"].map(count), [
    0,
    0,
    0,
  ]);
});

Deno.test("kq/world allows pure functions and locally declared names", () => {
  for (
    const source of [
      "new Date(5).toISOString();",
      "Math.max(1, 2);",
      "function fetch(a: string) { return a; } fetch('x');",
      "import { fetch } from './fetch.ts'; fetch('x');",
      "import { a as fetch } from './fetch.ts'; fetch('x');",
      "function run(process: Process) { return process.env('HOME'); }",
      "class A { fetch() {} run() { this.fetch(); } }",
      "client.fetch(a);",
      "const zlib = process.getBuiltinModule('node:zlib');",
      "let zlib: typeof import('node:zlib');",
      "import type { Stats } from 'node:fs';",
    ]
  ) {
    deepStrictEqual(lint("core/log/a.ts", source), [], source);
  }
});

Deno.test("kq/world lets the host, main.ts, cli and commands do their part", () => {
  deepStrictEqual(
    lint("core/platform/host/deno/disk.ts", "Deno.openSync(a);"),
    [],
  );
  deepStrictEqual(
    lint("core/platform/host/host.ts", "Deno.openSync(a);").length,
    1,
  );
  deepStrictEqual(lint("main.ts", "Deno.exit(await run(Deno.args));"), []);
  deepStrictEqual(lint("commands/topic.ts", "console.log(1);"), []);
  deepStrictEqual(lint("commands/topic.ts", "Deno.exit(1);").length, 1);
  deepStrictEqual(lint("core/tools/cli/output.ts", "console.log(1);"), []);
  deepStrictEqual(lint("core/tools/cli/output.ts", "Date.now();").length, 1);
});

Deno.test("kq/cost rejects static imports that slow down every start", () => {
  deepStrictEqual(lint("core/log/a.ts", `import { crc32 } from "node:zlib";`), [
    "kq/cost: A static import of node:zlib slows down every start: use " +
    'process.getBuiltinModule("node:zlib") when it is needed',
  ]);
  deepStrictEqual(
    lint("core/log/a.ts", `import type { Zlib } from "node:zlib";`),
    [],
  );
});

Deno.test("kq/tidy rejects index.ts and marks of unfinished work", () => {
  deepStrictEqual(lint("core/log/index.ts", "export {};"), [
    "kq/tidy: index.ts says nothing: name the file after its export",
  ]);
  const mark = "FIX" + "ME";
  deepStrictEqual(lint("core/log/a.ts", `// ${mark}: later\nexport {};`), [
    "kq/tidy: Finish it, or say in a sentence what is not there",
  ]);
  deepStrictEqual(lint("core/log/index/offset_index.ts", "export {};"), []);
});

Deno.test("kq/exits rejects an exit of a check that may succeed", () => {
  for (
    const [source, count] of [
      ["Deno.exit(0);", 1],
      ["Deno.exit();", 1],
      ["process.exit(hasFailed ? 1 : 0);", 1],
      ["globalThis.Deno.exit(code);", 1],
      ["Deno.exit(2);", 0],
      ["Deno.exitCode = code;", 0],
    ] as const
  ) {
    for (const path of ["scripts/kills/a.ts", "core/log/a_test.ts"]) {
      strictEqual(lint(path, source).length, count, `${path}: ${source}`);
    }
  }
});

Deno.test("kq/vocabulary rejects the old words in identifiers and file names", () => {
  deepStrictEqual(
    lint("core/log/a.ts", "const lastAnswer = 1; f(lastAnswer);"),
    [
      'kq/vocabulary: lastAnswer contains "answer": write response, respond, reply or result',
    ],
  );
  for (
    const [path, source] of [
      ["core/log/a.ts", "class A { #tenure = 0; }"],
      ["core/log/a.ts", "interface A { readonly trace: B }"],
      ["core/log/a.ts", "type HTTPRefusal = B;"],
      ["core/log/a.ts", "function f({ authorizer: rights }: B) {}"],
      ["core/log/a.ts", "const TERM_MAX_MS = 1;"],
      ["core/log/a.ts", "const stackTraceAnswer = 1;"],
      ["core/log/a.ts", "const a = { mend: 1 };"],
      ["core/log/a_test.ts", "a.isTold();"],
      ["core/log/leader_term.ts", "const a = 1;"],
      ["core/tools/mirror/a.ts", "const SHARE_COUNT = 8;"],
    ]
  ) {
    strictEqual(lint(path, source).length, 1, `${path}: ${source}`);
  }
});

Deno.test("kq/vocabulary allows usual terms, released names, strings and comments", () => {
  for (
    const [path, source] of [
      ["core/log/a.ts", "const terminal = determine(copyrights, amend);"],
      ["core/log/a.ts", "Error.stackTraceLimit = ExitCode.REFUSED;"],
      ["core/log/a.ts", "const a = errors.ConnectionRefused;"],
      ["core/log/a.ts", 'const a = "no answer"; // It was refused.'],
      ["core/tools/doctor/a.ts", "const a = { mend: 1 };"],
      ["core/processing/sql/a.ts", "function queryTerm() {}"],
      ["core/tools/mirror/a.ts", "const shareGroups = a.isShare;"],
      ["core/log/a.ts", "const share = 1;"],
    ]
  ) {
    deepStrictEqual(lint(path, source), [], `${path}: ${source}`);
  }
});

Deno.test("kq/unknowns rejects non-null assertions in the diagnosis only", () => {
  const source = "export const a = (b: number | null) => b! + 1;";
  const folder = "core/coordinators/groups";
  strictEqual(lint(`${folder}/progress/a.ts`, source).length, 1);
  deepStrictEqual(lint(`${folder}/a.ts`, source), []);
});
