// A client's connection to a function of the same process instead of a socket.

import { readInt32 } from "../base/big_endian.ts";
import { concatBytes } from "../base/bytes.ts";
import type { Connection } from "../host/host.ts";
import { FRAME_SIZE_BYTES } from "../wire/kafka/frames.ts";

const ADDRESS = "127.0.0.1:0";

/** @param respond From a request frame without its size to a response frame with it. */
export function memoryConnection(
  respond: (frame: Uint8Array) => Promise<Uint8Array>,
): Connection {
  let input: Uint8Array = new Uint8Array();
  let output: Uint8Array = new Uint8Array();
  let isOpen = true;
  let wake = () => {};
  return {
    peer: ADDRESS,
    local: ADDRESS,
    certificate: null,
    write: async (source) => {
      input = concatBytes([input, source]);
      while (input.length >= FRAME_SIZE_BYTES) {
        const end = FRAME_SIZE_BYTES + readInt32(input, 0);
        if (input.length < end) return;
        const frame = input.subarray(FRAME_SIZE_BYTES, end);
        input = input.subarray(end);
        const response = await respond(frame);
        output = output.length === 0
          ? response
          : concatBytes([output, response]);
        wake();
      }
    },
    read: async (target) => {
      while (isOpen && output.length === 0) {
        await new Promise<void>((resolve) => wake = resolve);
      }
      if (!isOpen) return null;
      const count = Math.min(target.length, output.length);
      target.set(output.subarray(0, count));
      output = output.subarray(count);
      return count;
    },
    close: () => {
      isOpen = false;
      wake();
    },
  };
}
