import { deepStrictEqual, match, strictEqual } from "node:assert/strict";
import { isOlder } from "../../harness/brokers/release_order.ts";
import { releaseCell, releaseTable } from "./release_cells.ts";

const ROW = { feature: "topic delete", run: () => Promise.resolve() };
const LATE = { ...ROW, since: "0.11" };
const says = (release: string) =>
  new Error(
    `b:1 (Kafka 0.10.2) cannot do it: it requires Kafka ${release} or later`,
  );

Deno.test("isOlder() compares numerically, and treats kq as newer than all", () => {
  const cases: [string, string, boolean][] = [
    ["0.10.2.2", "0.11", true],
    ["0.10.2.2", "0.10.2", false],
    ["0.10.0.1", "0.10.1", true],
    ["2.8.2", "2.10", true],
    ["4.1.0", "kq", true],
    ["kq", "4.1", false],
    ["kq", "kq", false],
  ];
  for (const [release, than, expected] of cases) {
    strictEqual(isOlder(release, than), expected, `${release}, ${than}`);
  }
});

Deno.test("releaseCell() passes a command that works, or that reports the release it needs", () => {
  const old = "0.10.2.2";
  strictEqual(releaseCell(LATE, "1.1.1", null).outcome, "pass");
  const rejected = releaseCell(LATE, old, says("0.11"));
  deepStrictEqual([rejected.outcome, rejected.limit], ["pass", "0.11"]);
  const own = new Error(
    "it cannot be asked: it is not a kq broker (by itself)",
  );
  strictEqual(releaseCell({ ...ROW, since: "kq" }, old, own).limit, "kq");
  // A release that supports it, one that does not, another error, and no error at all.
  strictEqual(releaseCell(LATE, "1.1.1", says("0.11")).outcome, "fail");
  strictEqual(releaseCell(LATE, old, says("1.0")).outcome, "fail");
  strictEqual(releaseCell(LATE, old, new Error("no answer")).outcome, "fail");
  match(releaseCell(LATE, old, null).reason, /works, though/);
  strictEqual(releaseCell(ROW, old, says("0.11")).outcome, "fail");
});

Deno.test("releaseTable() has one column per release, and merges identical rows", () => {
  const cells = ["0.10.2.2", "kq"].flatMap((release) => [
    releaseCell(ROW, release, null),
    releaseCell({ ...ROW, feature: "topic list" }, release, null),
    releaseCell(
      { ...LATE, feature: "purge" },
      release,
      release === "kq" ? null : says("0.11"),
    ),
  ]);
  deepStrictEqual(releaseTable(cells), [
    "| kq's command | 0.10.2.2 | kq |",
    "| --- | :-: | :-: |",
    "| topic delete; list | ✓ | ✓ |",
    "| purge | 0.11 | ✓ |",
  ]);
});
