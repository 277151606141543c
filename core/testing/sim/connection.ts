// One end of a simulated TCP connection.
//
//   open ──close()──▶ closed           bytes that still arrive cause a reset
//   open ──reset arrives──▶ failed     unread bytes are lost
//   open ──its process ends──▶ dead    its calls never complete

import { assert } from "../../platform/base/assert.ts";
import {
  type Connection,
  HostError,
  type PolledReads,
} from "../../platform/host/host.ts";
import { never, type SimLife } from "./process.ts";
import { type SocketPaths, writePieces } from "./socket_paths.ts";
import { type Segment, type SimLink, SimStream } from "./stream.ts";

interface Reader {
  readonly target: Uint8Array;
  readonly resolve: (count: number | null) => void;
  readonly reject: (error: HostError) => void;
}

export interface EndOptions {
  readonly node: string;
  /** The node that it connected to; omitted for the accepting end. */
  readonly madeTo?: string;
  readonly peer: string;
  readonly local: string;
  readonly life: SimLife;
  /** Only for the accepting end. */
  readonly paths?: SocketPaths;
  /** The link for the direction that this end writes. */
  readonly link: SimLink;
  /** Whether the machine is up, so that it can respond for a dead process. */
  readonly isNodeUp: () => boolean;
}

export class SimConnection implements Connection {
  readonly peer: string;
  readonly local: string;
  readonly certificate = null;
  readonly polled?: PolledReads;
  readonly writePieces?: Connection["writePieces"];
  readonly node: string;
  readonly madeTo: string | null;
  readonly life: SimLife;
  readonly outgoing: SimStream;
  readonly #options: EndOptions;
  /** The other end; set once both are created. */
  #other: SimConnection | null = null;
  readonly #arrived: Uint8Array[] = [];
  #hasEnded = false;
  #isOpen = true;
  #failure: HostError | null = null;
  #reader: Reader | null = null;
  #onReadable: (() => void) | null = null;
  #rejectWrite: ((error: HostError) => void) | null = null;

  constructor(options: EndOptions) {
    this.#options = options;
    this.node = options.node;
    this.madeTo = options.madeTo ?? null;
    this.peer = options.peer;
    this.local = options.local;
    this.life = options.life;
    this.outgoing = new SimStream(
      options.link,
      (segment) => this.#other?.receive(segment),
    );
    const { isPolling, files } = options.paths ?? {};
    if (files) this.writePieces = (pieces) => writePieces(this, files, pieces);
    if (!isPolling) return;
    this.polled = {
      whenReadable: (run) => {
        assert(
          (this.#reader ?? this.#onReadable) === null,
          "A socket has one wait at a time",
        );
        if (!this.isLive || !isPolling()) return false;
        this.#onReadable = run;
        this.#feedReader();
        return true;
      },
      readNow: (target) => this.isLive ? this.#take(target) : 0,
    };
  }

  static join(a: SimConnection, b: SimConnection): void {
    a.#other = b;
    b.#other = a;
  }

  /** Whether it has not been closed, failed or crashed. */
  get isLive(): boolean {
    return this.#isOpen && this.#failure === null && !this.life.isOver;
  }

  /** Whether both ends have ended, so that nothing more can arrive. */
  get isForgotten(): boolean {
    return !this.isLive && !(this.#other?.isLive ?? false) &&
      this.outgoing.isEmpty && (this.#other?.outgoing.isEmpty ?? true);
  }

  read(target: Uint8Array): Promise<number | null> {
    if (this.life.isOver) return never();
    if (!this.#isOpen) return Promise.reject(this.#closed("read from"));
    if (this.#failure !== null) return Promise.reject(this.#failure);
    if (this.#reader !== null) {
      return Promise.reject(
        new Error(`Two reads at once from ${this.peer}: one at a time`),
      );
    }
    return new Promise((resolve, reject) => {
      this.#reader = { target, resolve, reject };
      this.#feedReader();
    });
  }

  write(source: Uint8Array): Promise<void> {
    if (this.life.isOver) return never();
    if (!this.#isOpen) return Promise.reject(this.#closed("write to"));
    if (this.#failure !== null) return Promise.reject(this.#failure);
    if (this.#rejectWrite !== null) {
      return Promise.reject(
        new Error(`Two writes at once to ${this.peer}: one at a time`),
      );
    }
    return new Promise((resolve, reject) => {
      this.#rejectWrite = reject;
      this.outgoing.write(source).then(() => {
        if (this.#rejectWrite === reject) this.#rejectWrite = null;
        resolve();
      });
    });
  }

  close(): void {
    if (!this.#isOpen || this.life.isOver) return;
    this.#isOpen = false;
    this.#rejectWrite?.(this.#closed("write to"));
    this.#rejectWrite = null;
    this.#endPolledWait();
    this.#reader?.resolve(null);
    this.#reader = null;
    if (this.#failure !== null) return;
    // As on Linux, closing with unread bytes sends the peer a reset.
    this.outgoing.send(this.#arrived.length > 0 ? "reset" : "end");
  }

  /** A segment arrives from the other end. */
  receive(segment: Segment): void {
    if (!this.#options.isNodeUp()) return;
    if (segment === "reset") {
      this.fail("reset", "the peer has reset the connection");
    } else if (!this.isLive) {
      if (segment !== "end" && this.#failure === null) {
        this.outgoing.send("reset");
      }
    } else {
      if (segment === "end") this.#hasEnded = true;
      else this.#arrived.push(segment);
      this.life.whenAwake(this.#options.link.loop, () => this.#feedReader());
    }
  }

  /** Fails the connection from outside: pending and future reads and writes throw. */
  fail(kind: "reset" | "timedOut", reason: string): void {
    if (!this.isLive) return;
    this.outgoing.cut();
    this.#arrived.length = 0;
    this.#failure = new HostError(
      kind,
      `Cannot go on with ${this.peer}: ${reason}`,
    );
    this.#endPolledWait();
    this.#reader?.reject(this.#failure);
    this.#rejectWrite?.(this.#failure);
    this.#reader = null;
    this.#rejectWrite = null;
  }

  /**
   * Called when its process ends. After a kill the kernel notifies the peer; after a
   * power failure nothing does.
   */
  die(cause: "kill" | "power"): void {
    if (!this.#isOpen || this.#failure !== null) return;
    if (cause === "kill") this.outgoing.send("reset");
    else this.outgoing.cut();
  }

  #feedReader(): void {
    if (this.#arrived.length === 0 && !this.#hasEnded) return;
    this.#endPolledWait();
    const reader = this.#reader;
    this.#reader = null;
    reader?.resolve(this.#take(reader.target) || null);
  }

  #endPolledWait(): void {
    if (this.#onReadable !== null) {
      void Promise.resolve().then(this.#onReadable);
    }
    this.#onReadable = null;
  }

  #take(target: Uint8Array): number {
    let count = 0;
    while (this.#arrived.length > 0 && count < target.length) {
      const [first] = this.#arrived;
      const part = first.subarray(0, target.length - count);
      target.set(part, count);
      count += part.length;
      if (part.length < first.length) {
        this.#arrived[0] = first.subarray(part.length);
      } else {
        this.#arrived.shift();
      }
    }
    if (count > 0) this.#other?.outgoing.taken(count);
    return count;
  }

  #closed(action: string): HostError {
    return new HostError(
      "closed",
      `Cannot ${action} ${this.peer}: this side has closed the connection`,
    );
  }
}
