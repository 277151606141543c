// The requests of a session, in submission order: those that are queued and those in
// flight.
//
// A request that only newer servers support blocks the queue until it is known whether
// this server does. If it does not, an older request replaces it.

import { DecodeError, type Reader } from "../../platform/wire/reader.ts";
import {
  type ZkErrorName,
  zkErrors,
} from "../../platform/wire/zookeeper/errors.ts";
import type { Call } from "./call.ts";
import { KnownRequests } from "./known_requests.ts";

const UNKNOWN = zkErrors.UNIMPLEMENTED.code;
const MOVED = zkErrors.SESSION_MOVED.code;
const XID_MAX = 2 ** 31 - 1;
/** Until this many entries are removed from the front of a list, it is not worth moving the rest. */
const GONE_MIN = 1000;

/** A FIFO queue whose operations cost the same at any length. */
class Line {
  #calls: (Call | undefined)[] = [];
  #goneCount = 0;

  get length(): number {
    return this.#calls.length - this.#goneCount;
  }

  get first(): Call | undefined {
    return this.#calls[this.#goneCount];
  }

  push(call: Call): void {
    this.#calls.push(call);
  }

  shift(): Call | undefined {
    const first = this.first;
    if (first === undefined) return undefined;
    this.#calls[this.#goneCount++] = undefined;
    if (
      this.#goneCount >= GONE_MIN && this.#goneCount * 2 >= this.#calls.length
    ) this.takeAll().forEach((call) => this.push(call));
    return first;
  }

  takeAll(): Call[] {
    const rest = this.#calls.slice(this.#goneCount) as Call[];
    this.#calls = [];
    this.#goneCount = 0;
    return rest;
  }
}

/** Holds a session's queued and in-flight requests in order. */
export class CallQueue {
  readonly #inFlightMax: number;
  /** Writes a request to the server; only while connected. */
  readonly #write: (call: Call, frame: Uint8Array) => void;
  readonly #known = new KnownRequests();
  readonly #held = new Line();
  readonly #inFlight = new Line();
  #lastXid = 0;
  #isConnected = false;
  /** An in-flight probe of the server; nothing is sent until its response arrives. */
  #question: Call | null = null;

  constructor(
    inFlightMax: number,
    write: (call: Call, frame: Uint8Array) => void,
  ) {
    this.#inFlightMax = inFlightMax;
    this.#write = write;
  }

  /** Adds a request, and sends it if there is a connection and the in-flight limit allows. */
  add(call: Call): void {
    this.#held.push(call);
    this.#sendHeld();
  }

  /** Call when a connection is established. */
  connected(): void {
    this.#isConnected = true;
    this.#known.connected();
    this.#sendHeld();
  }

  /**
   * Delivers a response to its caller.
   *
   * @returns When the request was sent, and whether the connection must be closed now.
   * @throws {DecodeError} If it is not the expected response.
   */
  respond(
    xid: number,
    errorCode: number,
    reader: Reader,
  ): { readonly sentMs: number; readonly isLast: boolean } {
    const call = this.#inFlight.first;
    if (call?.xid !== xid) {
      throw new DecodeError(`got response ${xid}, expected ${call?.xid}`, 0);
    }
    call.respond(errorCode, reader);
    this.#inFlight.shift();
    // After SESSION_MOVED, every write fails until the client reconnects.
    const isLast = errorCode === MOVED ||
      (call === this.#question && errorCode === UNKNOWN);
    if (call === this.#question) this.#question = null;
    if (isLast) this.#isConnected = false;
    this.#sendHeld();
    return { sentMs: call.sentMs, isLast };
  }

  /** The connection was lost; the outcome of the in-flight requests is unknown. */
  lost(): void {
    this.#isConnected = false;
    this.#question = null;
    for (const call of this.#inFlight.takeAll()) call.fail("CONNECTION_LOSS");
  }

  /** Fails the requests that were not sent. */
  failHeld(errorName: ZkErrorName): void {
    for (const call of this.#held.takeAll()) call.fail(errorName);
  }

  /** Fails all requests. */
  end(errorName: ZkErrorName): void {
    this.#isConnected = false;
    for (const call of this.#inFlight.takeAll()) call.fail(errorName);
    this.failHeld(errorName);
  }

  #sendHeld(): void {
    while (this.#isConnected && this.#question === null) {
      const call = this.#held.first;
      if (call === undefined || this.#inFlight.length >= this.#inFlightMax) {
        return;
      }
      const { since } = call;
      const isKnown = since === null || this.#known.knows(since);
      if (isKnown === null) {
        // In-flight requests would be lost with the connection.
        if (this.#inFlight.length > 0) return;
        this.#question = this.#known.question(since!);
        return this.#send(this.#question);
      }
      this.#held.shift();
      if (isKnown || call.beOlder()) this.#send(call);
      else call.failUnknown();
    }
  }

  #send(call: Call): void {
    this.#lastXid = this.#lastXid === XID_MAX ? 1 : this.#lastXid + 1;
    this.#inFlight.push(call);
    this.#write(call, call.frameAs(this.#lastXid));
  }
}
