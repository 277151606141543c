import { deepEqual, equal } from "node:assert/strict";
import { FrameMemory } from "../../../platform/rpc/frame_memory.ts";
import { BlockCache } from "./block_cache.ts";
import type { BlockRun } from "./block_run.ts";

const RUN_BYTES = 4096;

Deno.test("an evicted run's buffer is reused only if no slice can read it", () => {
  const memory = new FrameMemory({ isExact: true });
  const cache = new BlockCache(memory), owner = new Set<BlockRun>();
  const load = (value: number) => {
    const run = { bytes: memory.take(RUN_BYTES).fill(value) } as BlockRun;
    cache.insert(run, owner, { maxBytes: RUN_BYTES, nowMs: 0 });
    return { run, slice: cache.slice(run, run.bytes.subarray(0, 1)) };
  };
  const read = (source: { readInto(target: Uint8Array): void }) => {
    const target = new Uint8Array(1);
    source.readInto(target);
    return target[0];
  };
  const unread = load(1), parted = load(2), part = parted.slice.part(0, 1);
  equal(read(parted.slice), 2);
  const done = load(3);
  equal(read(done.slice), 3);
  load(4);
  equal(load(5).run.bytes.buffer, done.run.bytes.buffer);
  deepEqual([read(unread.slice), read(part)], [1, 2]);
  deepEqual([owner.size, cache.ownerCount], [1, 1]);
});
