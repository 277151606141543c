// Limits what the kernel queues for a peer that does not read. Unlike a smaller send buffer,
// that leaves the bytes in flight, and so the throughput of a long link, as they are.

import { linux } from "./libc.ts";

const IPPROTO_TCP = 6;
const TCP_NOTSENT_LOWAT = 25;

export function limitUnsentBytes(descriptor: number, sizeBytes: number): void {
  linux()?.setsockopt(
    descriptor,
    IPPROTO_TCP,
    TCP_NOTSENT_LOWAT,
    Int32Array.of(sizeBytes),
    4,
  );
}
