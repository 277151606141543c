import { deepEqual } from "node:assert/strict";
import { storedValue } from "./_stored_value.ts";

Deno.test("a number of another size is shown as hex", () => {
  const seven = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 7);
  deepEqual(
    [storedValue(seven, "long"), storedValue(seven, "int32")],
    [7, "0000000000000007"],
  );
});
