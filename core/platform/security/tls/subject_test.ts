import { deepStrictEqual, strictEqual, throws } from "node:assert/strict";
import { decodeBase64 } from "../../base/bytes.ts";
import { mappingRules } from "./mapping_rules.ts";
import { subjectOf } from "./subject.ts";

const read = (name: string) =>
  Deno.readTextFileSync(
    new URL(`../../../../testdata/certificates/${name}`, import.meta.url),
  ).split("\n").filter((line) => line !== "").map((line) => line.split("\t"));

Deno.test("subjectOf() prints a subject as Java does", () => {
  const rows = read("subjects.tsv");
  strictEqual(rows.length, 7);
  for (const [certificate, subject] of rows) {
    strictEqual(subjectOf(decodeBase64(certificate)), subject);
  }
});

Deno.test("subjectOf() rejects a truncated certificate", () => {
  const certificate = decodeBase64(read("subjects.tsv")[0][0]);
  for (const length of [0, 1, 3, 40, certificate.length - 1]) {
    throws(() => subjectOf(certificate.subarray(0, length)), Error);
  }
});

Deno.test("mappingRules() returns the same names as Apache Kafka", () => {
  const [[, ...subjects], ...rows] = read("mapping_rules.tsv");
  strictEqual(rows.length, 22);
  for (const [rules, ...expected] of rows) {
    if (expected[0] === "!IllegalArgumentException") {
      throws(() => mappingRules(rules), { name: "ConfigError" }, rules);
      continue;
    }
    const rule = mappingRules(rules);
    deepStrictEqual(
      subjects.map(rule),
      expected.map((name) => name[0] === "=" ? name.slice(1) : null),
      rules,
    );
  }
});

Deno.test("mappingRules() rejects an unusable pattern, and skips overlong subjects", () => {
  throws(
    () => mappingRules("RULE:CN=(.*+)/$1/"),
    /a Java regular expression that kq supports/,
  );
  strictEqual(mappingRules("DEFAULT")(`CN=${"a".repeat(1100)}`), null);
});
