import { deepEqual, throws } from "node:assert/strict";
import {
  isBigIntMisuse,
  isStackOverflow,
  isStringTooLong,
} from "./engine_errors.ts";

Deno.test("the engine's errors are recognized by this runtime's texts", () => {
  const checks = [isBigIntMisuse, isStackOverflow, isStringTooLong];
  const recurse = (): number => recurse() + 1;
  const cases: [() => unknown, typeof checks][] = [
    [() => JSON.stringify(1n), [isBigIntMisuse]],
    [recurse, [isStackOverflow]],
    [() => "x".repeat(2 ** 30), [isStringTooLong]],
    [() => new Array(-1), []],
  ];
  for (const [fail, expected] of cases) {
    throws(fail, (error) => {
      deepEqual(checks.filter((check) => check(error)), expected);
      return true;
    });
  }
});
