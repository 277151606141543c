// An edge-triggered epoll set of sockets that are watched for input.
//
// Source: epoll(7), epoll_ctl(2), poll(2).

import { linux } from "./libc.ts";

const CALLS = {
  epoll_create1: { parameters: ["i32"], result: "i32" },
  epoll_ctl: { parameters: ["i32", "i32", "i32", "buffer"], result: "i32" },
  epoll_wait: { parameters: ["i32", "buffer", "i32", "i32"], result: "i32" },
  poll: {
    parameters: ["buffer", "usize", "i32"],
    result: "i32",
    nonblocking: true,
  },
} as const;
type Calls = Deno.DynamicLibrary<typeof CALLS>["symbols"];

const EPOLL_CLOEXEC = 0o2000000;
const [EPOLL_CTL_ADD, EPOLL_CTL_DEL, EPOLL_CTL_MOD] = [1, 2, 3];
const [EPOLLIN, EPOLLPRI, EPOLLRDHUP, EPOLLET] = [1, 2, 0x2000, 1 << 31];

/** The most events of one `collect`. */
export const EVENTS_MAX = 32;

let calls: Calls | undefined;

export class Epoll {
  readonly #calls: Calls;
  readonly #set: number;
  /** struct epoll_event is 32 bits of flags and 64 of data. Only x86-64 has no padding between them. */
  readonly #eventWords = Deno.build.arch === "x86_64" ? 3 : 4;
  readonly #events = new Int32Array(new ArrayBuffer(16 * EVENTS_MAX));
  readonly #change = new Int32Array(new ArrayBuffer(16));
  /** struct pollfd. Another thread uses it during `wait`. */
  readonly #waited = new Int32Array(new ArrayBuffer(8));

  /** Needs `linux()`. @returns `null` if the system denies it, for example without a free descriptor. */
  static open(): Epoll | null {
    calls ??= Deno.dlopen("libc.so.6", CALLS).symbols;
    const set = calls.epoll_create1(EPOLL_CLOEXEC);
    return set < 0 ? null : new Epoll(calls, set);
  }

  private constructor(calls: Calls, set: number) {
    this.#calls = calls;
    this.#set = set;
    this.#waited.set([set, EPOLLIN]);
  }

  /** Input that is already there is reported too. @returns False if the system denies it. */
  add(socket: number): boolean {
    return this.#control(EPOLL_CTL_ADD, socket);
  }

  /** Reports a socket again if it still has input, after the sockets that are ready now. */
  rearm(socket: number): boolean {
    return this.#control(EPOLL_CTL_MOD, socket);
  }

  remove(socket: number): void {
    this.#control(EPOLL_CTL_DEL, socket);
  }

  /** Takes the oldest events, without waiting. @returns Their number. */
  collect(): number {
    const count = this.#calls.epoll_wait(
      this.#set,
      this.#events,
      EVENTS_MAX,
      0,
    );
    return Math.max(0, count);
  }

  /** The socket of a collected event. */
  socketAt(index: number): number {
    return this.#events[(index + 1) * this.#eventWords - 2];
  }

  /** False if the event also reports the end of the stream, an error or urgent data. */
  isOnlyInputAt(index: number): boolean {
    return this.#events[index * this.#eventWords] === EPOLLIN;
  }

  /** Waits on another thread until there is an event. It may end early. One wait at a time. */
  wait(timeoutMs: number): Promise<unknown> {
    return this.#calls.poll(this.#waited, 1n, timeoutMs);
  }

  /** No `wait` may be in progress. */
  close(): void {
    linux()!.close(this.#set);
  }

  #control(operation: number, socket: number): boolean {
    const change = this.#change;
    change[0] = EPOLLIN | EPOLLPRI | EPOLLRDHUP | EPOLLET;
    change[this.#eventWords - 2] = socket;
    return this.#calls.epoll_ctl(this.#set, operation, socket, change) === 0;
  }
}
