import { strictEqual } from "node:assert/strict";
import { nextSessionEpoch } from "./fetch_session_epoch.ts";

Deno.test("nextSessionEpoch() wraps within 32 bits, and skips 0", () => {
  strictEqual(nextSessionEpoch(0), 1);
  strictEqual(nextSessionEpoch(0x7ffffffe), 0x7fffffff);
  strictEqual(nextSessionEpoch(0x7fffffff), 1);
});
