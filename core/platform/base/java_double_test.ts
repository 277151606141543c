import { deepEqual } from "node:assert/strict";
import { formatJavaDouble } from "./java_double.ts";

Deno.test("doubles are printed as in Java", () => {
  deepEqual([0, 12.5, 9_999_999, 1e7, 1.25e10, 0.0001].map(formatJavaDouble), [
    "0.0",
    "12.5",
    "9999999.0",
    "1.0E7",
    "1.25E10",
    "1.0E-4",
  ]);
});
