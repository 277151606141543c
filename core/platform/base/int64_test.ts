import { strictEqual } from "node:assert/strict";
import { readWideInt64, writeInt64 } from "./big_endian.ts";
import { addInt64, type Int64, subtractInt64, toInt64 } from "./int64.ts";
import { VarintCursor, varlongSize, writeVarlong } from "./varint.ts";

const MAX = 2n ** 63n - 1n;
const MIN = -(2n ** 63n);
const EDGE = Number.MAX_SAFE_INTEGER;
const VALUES: readonly Int64[] = [
  ...[0, 1, -1, 63, 64, -64, -65, 2 ** 31, EDGE, -EDGE],
  ...[2n ** 53n, 2n ** 53n + 1n, -(2n ** 53n) - 1n, MAX, MIN],
];

Deno.test("64-bit integers are written and read to the last digit", () => {
  for (const value of VALUES) {
    const bytes = new Uint8Array(20);
    writeInt64(bytes, 3, value);
    strictEqual(new DataView(bytes.buffer).getBigInt64(3), BigInt(value));
    strictEqual(readWideInt64(bytes, 3), value);
    const end = writeVarlong(bytes, 1, value);
    strictEqual(end - 1, varlongSize(value), `size of ${value}`);
    const cursor = new VarintCursor(bytes, 1);
    strictEqual(cursor.wideVarlong(), value);
    strictEqual(cursor.position, end);
  }
});

Deno.test("64-bit integers add up as Java's do, and equal values have the same type", () => {
  for (const a of VALUES) {
    for (const b of VALUES) {
      const [sum, difference] = [BigInt(a) + BigInt(b), BigInt(a) - BigInt(b)];
      strictEqual(addInt64(a, b), toInt64(BigInt.asIntN(64, sum)));
      strictEqual(subtractInt64(a, b), toInt64(BigInt.asIntN(64, difference)));
      strictEqual(subtractInt64(addInt64(a, b), b), a);
    }
  }
  strictEqual(addInt64(EDGE, 2), 2n ** 53n + 1n);
  strictEqual(addInt64(2n ** 53n, -1), EDGE);
});
