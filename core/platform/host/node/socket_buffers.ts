// The budget for the buffers of one thread's TLS sockets.

import { KIB } from "../../base/units.ts";

/** One TLS record: what a socket reads or writes at once while the budget is spent. */
export const NARROW_BYTES = 16 * KIB;

/** The limit for each of: bytes read ahead, bytes queued for sending, and writes in flight. */
export const socketBuffers = { maxBytes: Infinity };
