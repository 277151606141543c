import { strictEqual } from "node:assert/strict";
import { firstRepeated } from "./repeated_changes.ts";

Deno.test("firstRepeated() finds where a log's zxids go back", () => {
  strictEqual(firstRepeated([]), null);
  strictEqual(firstRepeated([5n, 6n, 2n ** 32n]), null);
  strictEqual(firstRepeated([5n, 6n, 7n, 6n, 7n, 8n]), 6n);
  strictEqual(firstRepeated([5n, 5n]), 5n);
});
