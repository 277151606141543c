import { deepEqual } from "node:assert/strict";
import { MIB } from "../base/units.ts";
import { compressions } from "../compress/codecs.ts";
import { UnpackMemory } from "./decompress.ts";

Deno.test("batches that share unpack memory stay intact, also when it is full", () => {
  const memory = new UnpackMemory();
  const contents = [1001, 70_003, 8 * MIB - 80_000, 50_000, 33].map((
    size,
    at,
  ) => new Uint8Array(size).fill(at + 1).fill(at + 100, size >> 1));
  for (const { id, compress } of compressions) {
    memory.reset();
    deepEqual(
      contents.map((content) => memory.unpack(id, compress(content), 16 * MIB)),
      contents,
    );
  }
});
