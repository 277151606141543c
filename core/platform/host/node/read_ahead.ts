// Bounds how far a socket of Node's reads ahead of its consumer, so that a peer that sends
// faster than it is served has to wait.

import type { Socket } from "node:net";
import { KIB, MIB } from "../../base/units.ts";
import { BULK_BYTES, shareReadBuffer, wireOf } from "../deno/tls_handle.ts";

export const AHEAD_MAX_BYTES = 64 * KIB;
/** More than any authentication takes. After so many bytes, a connection may have more ahead. */
export const BUSY_AFTER_BYTES = 2 * MIB;
export const BUSY_AHEAD_MAX_BYTES = 2 * BULK_BYTES;

/** Pauses and resumes one socket. */
export class ReadAhead {
  readonly #socket: Socket;
  #aheadBytes = 0;
  #consumedBytes = 0;
  #isTuned = false;
  #isBusy = false;
  #isPaused = false;

  constructor(socket: Socket) {
    this.#socket = socket;
  }

  received(count: number): void {
    this.#aheadBytes += count;
    this.#pace();
  }

  consumed(count: number): void {
    this.#aheadBytes -= count;
    this.#consumedBytes += count;
    this.#pace();
  }

  /** Sizes the socket's reads for its traffic so far. Not to be called from its `data` event. */
  tune(): void {
    const isBusy = this.#consumedBytes > BUSY_AFTER_BYTES;
    if (this.#isPaused || (this.#isTuned && isBusy === this.#isBusy)) return;
    this.#isTuned = true;
    this.#isBusy = isBusy;
    const wire = wireOf(this.#socket);
    if (wire === undefined) return;
    shareReadBuffer(wire, isBusy ? BULK_BYTES : AHEAD_MAX_BYTES);
  }

  #pace(): void {
    const isFull = this.#aheadBytes >
      (this.#isBusy ? BUSY_AHEAD_MAX_BYTES : AHEAD_MAX_BYTES);
    if (isFull === this.#isPaused || this.#socket.destroyed) return;
    this.#isPaused = isFull;
    const wire = wireOf(this.#socket);
    if (wire === undefined) this.#socket[isFull ? "pause" : "resume"]();
    else wire[isFull ? "readStop" : "readStart"]();
  }
}
