import { deepStrictEqual } from "node:assert/strict";
import type { Cell, Outcome } from "./cell.ts";
import { matrixLines } from "./matrix.ts";
import { parOf } from "./report.ts";

function cell(client: string, feature: string, outcome: Outcome): Cell {
  return { client, feature, outcome, reason: "" };
}

Deno.test("matrixLines() shows kq beside Kafka, with one row for features with equal outcomes", () => {
  const kafka = [
    cell("kcat", "produce gzip", "pass"),
    cell("Java tools 3.9.1", "produce gzip (ConsoleProducer)", "pass"),
    cell("kcat", "produce lz4", "pass"),
    cell("Java tools 3.9.1", "produce lz4 (ConsoleProducer)", "pass"),
    cell("kcat", "group: list", "skip"),
  ];
  const kq = [
    cell("kcat", "produce gzip", "fail"),
    cell("Java tools 3.9.1", "produce gzip (ConsoleProducer)", "pass"),
    cell("kcat", "produce lz4", "fail"),
    cell("Java tools 3.9.1", "produce lz4 (ConsoleProducer)", "pass"),
    cell("kcat", "group: list", "skip"),
    cell("Java tools 3.9.1", "group: list", "pass"),
    cell("kcat", "admin", "skip"),
  ];
  deepStrictEqual(matrixLines(kq, parOf("Kafka", kafka)), [
    "- tools: Java tools 3.9.1",
    "",
    "| Records and topics | kcat | tools |",
    "| --- | :-: | :-: |",
    "| produce gzip; lz4 | ✗/✓ | ✓/✓ |",
    "",
    "| Groups | kcat | tools |",
    "| --- | :-: | :-: |",
    "| group: list | –/– | ✓/  |",
    "",
    "kcat alone, –/ :",
    "",
    "- admin",
    "",
  ]);
});
