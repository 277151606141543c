import { fileURLToPath } from "node:url";
import { deepStrictEqual, match, strictEqual } from "node:assert/strict";
import { formatMap, layerOf, whyNotImport } from "./layers.ts";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));

Deno.test("layerOf() finds the group, or its folder", () => {
  strictEqual(
    layerOf("core/platform/wire/kafka/messages/fetch.ts"),
    "core/platform/wire/",
  );
  strictEqual(layerOf("core/log/segment/segment.ts"), "core/log/");
  strictEqual(layerOf("main.ts"), "main.ts");
  strictEqual(layerOf("commands/topic.ts"), "commands/");
  strictEqual(layerOf("elsewhere/x.ts"), undefined);
  strictEqual(layerOf("core/x.ts"), undefined);
  strictEqual(layerOf("core/platform/x.ts"), undefined);
});

Deno.test("whyNotImport() enforces the import order", () => {
  const cases: [from: string, to: string, reason: RegExp | null][] = [
    ["core/log/a.ts", "core/log/b.ts", null],
    ["core/log/a.ts", "core/platform/base/b.ts", null],
    ["core/log/a.ts", "core/platform/record/b.ts", null],
    ["core/log/a.ts", "core/broker/api/b.ts", /before it, not core\/broker/],
    [
      "core/platform/base/a.ts",
      "core/platform/host/host.ts",
      /not core\/platform\/host/,
    ],
    ["core/client/a.ts", "core/ensemble/b.ts", /not core\/ensemble/],
    ["core/broker/api/a.ts", "core/platform/coordination/b.ts", null],
    ["core/broker/api/a.ts", "core/testing/b.ts", /only tests and scripts/],
    ["core/broker/api/a_test.ts", "core/testing/b.ts", null],
    ["core/broker/api/a_test.ts", "core/ensemble/b.ts", null],
    ["core/log/a_bench.ts", "core/testing/b.ts", null],
    ["scripts/a.ts", "core/testing/b.ts", null],
    ["core/log/a.ts", "scripts/b.ts", /only tests and scripts/],
    ["commands/a.ts", "core/ensemble/b.ts", null],
    ["commands/a.ts", "core/testing/b.ts", /only tests and scripts/],
    ["commands/a.ts", "commands/b.ts", /may not import another/],
    ["commands/mod.ts", "commands/b.ts", null],
    ["commands/a.ts", "commands/_b.ts", null],
    ["commands/topic/a.ts", "core/tools/topics/b.ts", null],
    ["commands/topic/a.ts", "commands/group/_b.ts", /private to its folder/],
    ["scripts/kills/a.ts", "scripts/harness/b.ts", null],
    ["scripts/kills/a.ts", "scripts/conformance/b.ts", /scripts\/harness/],
    ["scripts/harness/a.ts", "scripts/kills/b.ts", /may not import/],
    ["commands/a.ts", "main.ts", /not main.ts/],
    ["main.ts", "commands/mod.ts", null],
    ["examples/a.ts", "core/client/b.ts", /only the package/],
    ["library.ts", "core/client/b.ts", null],
    ["core/client/a.ts", "library.ts", /not library.ts/],
    ["core/log/a.ts", "core/log/_b.ts", null],
    ["core/broker/api/a.ts", "core/log/_b.ts", /private to its folder/],
    ["core/log/a_test.ts", "core/platform/wire/_b.ts", /private to its folder/],
    ["core/log/a.ts", "core/x.ts", /core\/x.ts is in no folder/],
  ];
  for (const [from, to, reason] of cases) {
    const why = whyNotImport(from, to);
    if (reason === null) strictEqual(why, null, `${from} → ${to}`);
    else match(why ?? "allowed", reason, `${from} → ${to}`);
  }
});

Deno.test("the map lists exactly the groups of core/", () => {
  const listed = [...formatMap().matchAll(/`core\/(\w+)\/`/g)];
  deepStrictEqual(
    listed.map(([, name]) => name).sort(),
    [...Deno.readDirSync(`${ROOT}core`)].map(({ name }) => name).sort(),
  );
});
