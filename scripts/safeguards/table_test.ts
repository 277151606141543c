import { ok } from "node:assert/strict";
import { SAFEGUARDS, withSwitch } from "./table.ts";

function read(file: string): string {
  return Deno.readTextFileSync(new URL(`../../core/${file}`, import.meta.url));
}

Deno.test("each safeguard names an expression and a test that exist", () => {
  for (const [name, { file, caughtBy }] of Object.entries(SAFEGUARDS)) {
    withSwitch(read(file), name);
    if (!("test" in caughtBy)) continue;
    ok(read(caughtBy.testFile).includes(caughtBy.test), name);
  }
});
