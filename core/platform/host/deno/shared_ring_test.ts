import { deepEqual, equal } from "node:assert/strict";
import { bytesEqual } from "../../base/bytes.ts";
import {
  FRAGMENT_BYTES,
  newRingMemory,
  RingReader,
  RingWriter,
} from "./shared_ring.ts";

Deno.test("messages of any size arrive whole and in order through a full ring", async () => {
  const memory = newRingMemory();
  const writer = new RingWriter(memory, queueMicrotask);
  const reader = new RingReader(memory);
  const sizes = [0, 1, 16, 17, 100_001, FRAGMENT_BYTES, 5 * FRAGMENT_BYTES + 3];
  const source = new Uint8Array(6 * FRAGMENT_BYTES).map((_, i) => i + (i >> 8));
  const payloadOf = (id: number) =>
    source.subarray(id, id + sizes[id % sizes.length]);
  const count = 5 * sizes.length;
  for (let id = 0; id < count; id++) {
    const payload = payloadOf(id).slice();
    writer.post(1 + id % 3, id, -id - 1, payload);
    payload.fill(0);
  }

  let next = 0;
  const keepAlive = setInterval(() => {}, 1000);
  while (next < count && await reader.wait()) {
    reader.read((kind, id, value, payload) => {
      deepEqual([kind, id, value], [1 + next % 3, next, -next - 1]);
      equal(bytesEqual(payload, payloadOf(next++)), true);
    });
    reader.release();
  }
  const waiting = reader.wait();
  reader.close();
  equal(await waiting, false);
  clearInterval(keepAlive);
});
