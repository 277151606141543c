import { deepStrictEqual, equal, ok } from "node:assert/strict";
import { type Break, BREAKS } from "./breaks.ts";
import { comparedReleases, isDeliberate, releases } from "./records.ts";
import { THIS_TREE } from "./source_tree.ts";

const [, next] = Deno.readTextFileSync(`${THIS_TREE}CHANGELOG.md`).split(
  /^## /m,
);

Deno.test("each deliberate break has its step in the changelog's first section", () => {
  const steps =
    next.split(/^### /m).find((part) => part.startsWith("What you must do")) ??
      "";
  deepStrictEqual(
    BREAKS.map(([entry]) => entry).filter((entry) =>
      entry === "" || !steps.includes(entry)
    ),
    [],
  );
});

Deno.test("a deliberate break needs a new major version", () => {
  const latest = comparedReleases[0];
  ok(
    BREAKS.length === 0 || parseInt(next) > parseInt(latest.slice(1)),
    `CHANGELOG.md must begin with the major version after ${latest}`,
  );
});

Deno.test("only the newest records have interfaces", () => {
  ok([1, 2].includes(comparedReleases.length), comparedReleases.join());
  deepStrictEqual(comparedReleases, releases.slice(-comparedReleases.length));
});

Deno.test("a row allows only its differences, and stored data only by name", () => {
  const breaks: Break[] = [["a", "interface: a", /consume/, "d", "data: b"]];
  const cases: [difference: string, isAllowed: boolean][] = [
    ["interface: a --flag is gone", true],
    ["interface: b --flag is gone", false],
    ["program sql: kq consume orders", true],
    ["data: stopped$ kq consume orders: 1", false],
    ["data: b: 1", true],
  ];
  for (const [difference, isAllowed] of cases) {
    equal(isDeliberate(difference, breaks), isAllowed, difference);
  }
});
