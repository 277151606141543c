// Bounds how far a socket of Node's reads ahead of its consumer, so that a peer that sends
// faster than it is served has to wait.
//
// Once the sockets of a thread together exceed their budget, all become narrow: they read
// one TLS record at a time, and only when the previous one is consumed.

import type { Socket } from "node:net";
import { KIB, MIB } from "../../base/units.ts";
import { BULK_BYTES, shareReadBuffer, wireOf } from "../deno/tls_handle.ts";
import { NARROW_BYTES, socketBuffers } from "./socket_buffers.ts";

export const AHEAD_MAX_BYTES = 64 * KIB;
/** More than any authentication takes. After so many bytes, a connection may have more ahead. */
export const BUSY_AFTER_BYTES = 2 * MIB;
export const BUSY_AHEAD_MAX_BYTES = 2 * BULK_BYTES;
/** Small requests do not pause a narrow socket. */
const NARROW_AHEAD_MAX_BYTES = 2 * KIB;

/** Of all sockets of this thread. */
let totalBytes = 0;
/** From when the total exceeds the budget until it is below half of it. */
let isScarce = false;
/** The sockets whose reads are larger than `NARROW_BYTES`. */
const wide = new Set<ReadAhead>();

interface ReadAheadOptions {
  /** Called when a narrow socket waits for `consumed`, however few bytes it has ahead. */
  readonly onStarved?: () => void;
  readonly busyAheadMaxBytes?: number;
}

/** Pauses and resumes one socket. */
export class ReadAhead {
  readonly #socket: Socket;
  readonly #onStarved?: () => void;
  readonly #busyAheadMaxBytes: number;
  #aheadBytes = 0;
  #consumedBytes = 0;
  /** The size of the socket's reads; 0 until it is tuned. */
  #readBytes = 0;
  #isPaused = false;
  #isOpen = true;

  constructor(socket: Socket, options: ReadAheadOptions) {
    this.#socket = socket;
    this.#onStarved = options.onStarved;
    this.#busyAheadMaxBytes = options.busyAheadMaxBytes ?? BUSY_AHEAD_MAX_BYTES;
    wide.add(this);
    socket.once("close", () => {
      this.#add(-this.#aheadBytes);
      this.#isOpen = false;
      wide.delete(this);
    });
  }

  received(count: number): void {
    this.#add(count);
    this.#pace();
    if (isScarce || totalBytes <= socketBuffers.maxBytes) return;
    isScarce = true;
    // They must not read again before they are tuned, which a `data` event cannot do.
    const sockets = [...wide];
    for (const each of sockets) each.#setPaused(true);
    setImmediate(() => {
      for (const each of sockets) {
        each.tune();
        each.#pace();
      }
    });
  }

  consumed(count: number): void {
    this.#add(-count);
    this.#consumedBytes += count;
    this.#pace();
  }

  /** Sizes the socket's reads for its traffic so far. Not to be called from its `data` event. */
  tune(): void {
    const readBytes = isScarce
      ? NARROW_BYTES
      : this.#isBusy
      ? BULK_BYTES
      : AHEAD_MAX_BYTES;
    if (readBytes === this.#readBytes || this.#socket.destroyed) return;
    this.#readBytes = readBytes;
    wide[isScarce ? "delete" : "add"](this);
    const wire = wireOf(this.#socket);
    if (wire !== undefined) shareReadBuffer(wire, readBytes, this.#isPaused);
  }

  get #isBusy(): boolean {
    return this.#consumedBytes > BUSY_AFTER_BYTES;
  }

  #add(count: number): void {
    if (!this.#isOpen) return;
    this.#aheadBytes += count;
    totalBytes += count;
    isScarce &&= totalBytes > socketBuffers.maxBytes / 2;
  }

  #pace(): void {
    const maxBytes = isScarce
      ? NARROW_AHEAD_MAX_BYTES
      : this.#isBusy
      ? this.#busyAheadMaxBytes
      : AHEAD_MAX_BYTES;
    this.#setPaused(this.#aheadBytes > maxBytes);
    if (isScarce && this.#isPaused) this.#onStarved?.();
  }

  #setPaused(isPaused: boolean): void {
    if (isPaused === this.#isPaused || this.#socket.destroyed) return;
    this.#isPaused = isPaused;
    const wire = wireOf(this.#socket);
    if (wire === undefined) this.#socket[isPaused ? "pause" : "resume"]();
    else wire[isPaused ? "readStop" : "readStart"]();
  }
}
