// The entry module of a TLS thread. It runs the handshakes and the encryption of the
// sockets that the main thread hands over, and reads the log files that they send. It
// makes no decisions beyond the verification of certificates.

import {
  type RingHandler,
  RingReader,
  RingWriter,
} from "../../deno/shared_ring.ts";
import { connectToMainThread } from "../../deno/worker.ts";
import { lowerThreadPriority } from "../../linux/cores.ts";
import type { TlsServer } from "../tls.ts";
import { fromPayload, type ThreadSetup, ToMain, ToThread } from "./messages.ts";
import { ThreadSocket } from "./socket.ts";
import { socketBuffers } from "../../node/socket_buffers.ts";
import { collectGarbage } from "../../deno/garbage.ts";

connectToMainThread<ThreadSetup, never>((setup) => void serve(setup));

async function serve(setup: ThreadSetup): Promise<void> {
  socketBuffers.maxBytes = setup.bufferMaxBytes;
  const reader = new RingReader(setup.toThread);
  const writer = new RingWriter(setup.toMain, (run) => process.nextTick(run));
  const sockets = new Map<number, ThreadSocket>();
  let server: TlsServer;
  let isWarm = false;

  const adopt = (id: number, descriptor: number) => {
    const { claimedCount, fileChangeCount } = setup;
    if (Atomics.compareExchange(claimedCount, 0, id - 1, id) !== id - 1) return;
    const socket = new ThreadSocket({
      post: (kind, value, payload) => {
        writer.post(kind, id, value, payload);
        if (isWarm || kind !== ToMain.secured) return;
        // The first handshake loads the runtime's TLS modules, which takes seconds at a low
        // priority on a busy machine.
        isWarm = true;
        lowerThreadPriority();
      },
      fileChangeCount,
      onClosed: () => sockets.delete(id),
    });
    sockets.set(id, socket);
    socket.open(descriptor, server, id === 1);
  };
  const handle: RingHandler = (kind, id, value, payload) => {
    if (kind === ToThread.configure) server = fromPayload(payload);
    else if (kind === ToThread.adopt) adopt(id, value);
    else if (kind === ToThread.collect) collectGarbage();
    else sockets.get(id)?.onMessage(kind, value, payload);
  };

  for (const fatal of ["error", "unhandledrejection"]) {
    addEventListener(fatal, () => sockets.forEach((each) => each.closeFiles()));
  }

  while (await reader.wait()) {
    reader.read(handle);
    reader.release();
  }
}
