// The read loop of a server's connection. While the host polls the socket, a request needs
// no promise here, and the connection holds no buffer between small requests.

import type { Connection } from "../host/host.ts";
import type { Turn } from "../host/turns.ts";
import type { FrameReader } from "./frame_reader.ts";

/** Whether to read more. After a promise, `serve` is called again; nothing is read meanwhile. */
export type Served = boolean | Promise<unknown>;

interface FrameServer {
  /** Serves the reader's complete frames. */
  serve(): Served;
  onReceived?(sizeBytes: number): void;
}

/** Reads and serves until the stream or the server ends. Rejects with the first error of either. */
export function readLoop(
  io: Connection,
  reader: FrameReader,
  turn: Turn,
  { serve, onReceived }: FrameServer,
): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const { polled } = io;
  /** The space of a polled wait; `null` if the reader is parked. */
  let space: Uint8Array | null = null;

  function proceed(): void {
    try {
      const served = serve();
      if (served === false) resolve();
      else if (served !== true) served.then(proceed, reject);
      else if (!polled?.whenReadable(onReadable)) read(reader.freeSpace());
      // Now, because the server has just checked its memory budget.
      else space = reader.park() ? null : reader.freeSpace();
    } catch (error) {
      reject(error);
    }
  }

  function read(target: Uint8Array): void {
    io.read(target).then(onRead, reject);
  }

  function onReadable(): void {
    const target = space ?? reader.unpark();
    space = null;
    const count = polled!.readNow(target);
    if (count === 0) return read(target);
    turn.grantShare();
    onRead(count);
  }

  function onRead(count: number | null): void {
    if (count === null) return resolve();
    reader.received(count);
    onReceived?.(count);
    proceed();
  }

  proceed();
  return promise;
}
