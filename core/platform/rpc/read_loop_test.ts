import { deepStrictEqual, ok, rejects, strictEqual } from "node:assert/strict";
import * as fc from "fast-check";
import { concatBytes } from "../base/bytes.ts";
import type { Connection } from "../host/host.ts";
import { systemHost } from "../host/system_host.ts";
import { Turn } from "../host/turns.ts";
import { BufferPool } from "./buffer_pool.ts";
import { type Frame, FrameError, FrameReader } from "./frame_reader.ts";
import { readLoop } from "./read_loop.ts";

function frameOf(sizeBytes: number, fill: number): Uint8Array {
  const bytes = new Uint8Array(4 + sizeBytes).fill(fill);
  new DataView(bytes.buffer).setInt32(0, sizeBytes);
  return bytes;
}

/** Delivers the pieces. `choose` decides at each wait whether the host polls, and whether it hands the socket back. */
function connectionOf(
  pieces: Uint8Array[],
  choose: () => boolean,
  onRead = () => {},
): Connection {
  const take = (target: Uint8Array): number => {
    onRead();
    const piece = pieces.shift();
    if (piece === undefined) return 0;
    if (piece.length > target.length) {
      pieces.unshift(piece.subarray(target.length));
    }
    target.set(piece.subarray(0, target.length));
    return Math.min(piece.length, target.length);
  };
  return {
    read: (target) => Promise.resolve(take(target) || null),
    polled: {
      whenReadable: (run) => choose() && (queueMicrotask(run), true),
      readNow: (target) => choose() ? take(target) : 0,
    },
  } as Connection;
}

/** Reads frames of these sizes, and holds and pauses as `choose` decides. */
async function checkStream(
  sizes: number[],
  id: number,
  pool: BufferPool,
  choose: () => boolean,
): Promise<void> {
  const sent = sizes.map((size, index) => frameOf(size, 16 * id + index));
  const reader = new FrameReader(pool, 100_000);
  const held: Frame[] = [];
  const received: Uint8Array[] = [];
  const release = (frame: Frame): void => {
    received.push(frame.bytes.slice());
    frame.release();
  };
  let isPaused = false;
  const pieces = choose() ? [...sent] : [concatBytes(sent)];
  const io = connectionOf(pieces, choose, () => ok(!isPaused));
  await readLoop(io, reader, new Turn(systemHost.clock), {
    serve: () => {
      for (let frame; (frame = reader.next()) !== null;) held.push(frame);
      if (choose()) held.splice(0).forEach(release);
      isPaused = !isPaused && !choose();
      return isPaused ? Promise.resolve() : true;
    },
  });
  reader.close();
  held.forEach(release);
  deepStrictEqual(received, sent.map((frame) => frame.slice(4)));
}

Deno.test("connections that share buffers get their own frames, however the host reads", () => {
  const size = fc.oneof(
    fc.integer({ min: 1, max: 200 }),
    fc.integer({ min: 2040, max: 2050 }),
    fc.constant(20_000),
  );
  const property = fc.property(
    fc.array(fc.array(size)),
    fc.iterator(fc.nat(3), { minLength: Infinity }),
    async (streams, choices) => {
      const choose = (): boolean => choices.next().value! > 0;
      const pool = new BufferPool();
      await Promise.all(
        streams.map((sizes, id) => checkStream(sizes, id, pool, choose)),
      );
      strictEqual(pool.lentBytes, 0);
    },
  );
  return fc.assert(property, { seed: 1 });
});

Deno.test("a malformed frame of a polled read rejects the loop", async () => {
  const reader = new FrameReader(new BufferPool(), 10);
  const io = connectionOf([frameOf(11, 0)], () => true);
  const serve = (): boolean => reader.next() === null;
  await rejects(
    readLoop(io, reader, new Turn(systemHost.clock), { serve }),
    FrameError,
  );
});
