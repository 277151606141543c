import { strictEqual } from "node:assert/strict";
import { nextSessionEpoch } from "./fetch_session_epoch.ts";

Deno.test("nextSessionEpoch() goes round within 32 bits, and leaves 0 out", () => {
  strictEqual(nextSessionEpoch(0), 1);
  strictEqual(nextSessionEpoch(0x7ffffffe), 0x7fffffff);
  strictEqual(nextSessionEpoch(0x7fffffff), 1);
});
