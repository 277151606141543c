// Polls a server's sockets while many of them are busy. A read through the runtime costs
// several promises, and a buffer for as long as it waits. Here it is a callback and `recv`.
//
// Deno cannot wait for an epoll set, so a poller without work must be woken through another
// thread, which costs more than a single read saves. Sockets therefore wait here only while
// requests arrive in crowds, and then return to the runtime. An idle server has no epoll
// set, timer or waiting thread.
//
// Sockets are served in the order in which they became readable, one read each.

import { assert } from "../../base/assert.ts";
import type { Clock } from "../host.ts";
import { TURN_MS } from "../turns.ts";
import { CrowdMeter } from "./crowd_meter.ts";
import { Epoll, EVENTS_MAX } from "./epoll.ts";

/** The wake-up shares its threads with fsync, so a slow disk can delay it. A timer bounds that delay. */
const CHECK_MS = 10;
const WAIT_MAX_MS = 100;

const RESOLVED = Promise.resolve();

type Meter = Pick<CrowdMeter, keyof CrowdMeter>;

/** The poller's state of one socket. */
export class PolledSocket {
  onReadable: (() => void) | null = null;
  isInSet = false;
  /** Input may be left for which no further event will come. */
  mayHaveInput = false;
  /** After an event other than input, a short read no longer proves that nothing is left. */
  isExceptional = false;

  constructor(readonly descriptor: number) {}
}

export class Poller {
  readonly #clock: Clock;
  readonly #open: () => Epoll | null;
  readonly #meter: Meter;
  readonly #sockets = new Map<number, PolledSocket>();
  #epoll: Epoll | null = null;
  #isRoundDue = false;
  #isWaiting = false;
  #turnBeganMs = 0;
  #runtimeReadCount = 0;
  #stopTimer: () => void = () => {};

  constructor(
    clock: Clock,
    meter: Meter = new CrowdMeter(),
    open: () => Epoll | null = Epoll.open,
  ) {
    this.#clock = clock;
    this.#meter = meter;
    this.#open = open;
  }

  /** Counts a small read that the runtime has completed. */
  countRuntimeRead(): void {
    if (this.#runtimeReadCount++ === 0) RESOLVED.then(this.#endRuntimeReads);
  }

  readonly #endRuntimeReads = (): void => {
    this.#meter.count(this.#runtimeReadCount, 1);
    this.#runtimeReadCount = 0;
  };

  /** See `PolledReads.whenReadable`. */
  watch(socket: PolledSocket, onReadable: () => void): boolean {
    assert(socket.onReadable === null, "A socket has one wait at a time");
    if (!this.#meter.isCrowded) return false;
    const isArmed = socket.isInSet
      ? !socket.mayHaveInput || this.#epoll!.rearm(socket.descriptor)
      : this.#add(socket);
    if (isArmed) socket.onReadable = onReadable;
    else this.#meter.reset();
    return isArmed;
  }

  /** Stops watching a socket, and ends its wait. Call it before the descriptor is closed. */
  remove(socket: PolledSocket): void {
    if (!socket.isInSet) return;
    socket.isInSet = false;
    this.#sockets.delete(socket.descriptor);
    this.#epoll!.remove(socket.descriptor);
    if (socket.onReadable !== null) queueMicrotask(socket.onReadable);
    socket.onReadable = null;
    if (this.#sockets.size === 0) this.#meter.reset();
  }

  #add(socket: PolledSocket): boolean {
    if (this.#epoll === null) {
      this.#epoll = this.#open();
      if (this.#epoll === null) return false;
      this.#checkLater();
      this.#isRoundDue = true;
      this.#clock.afterOthers(this.#turn, "begun");
    }
    if (!this.#epoll.add(socket.descriptor)) return false;
    this.#sockets.set(socket.descriptor, socket);
    return socket.isInSet = true;
  }

  readonly #turn = (): void => {
    this.#turnBeganMs = this.#clock.monotonicMs();
    this.#round();
  };

  /** The promises of one round's requests settle, and their responses leave, before the next round. */
  readonly #round = (): void => {
    this.#isRoundDue = true;
    const count = this.#serve() +
      (this.#meter.isCrowded ? 0 : this.#handBack());
    if (count === 0) this.#sleep();
    else if (this.#clock.monotonicMs() - this.#turnBeganMs < TURN_MS) {
      this.#clock.afterOthers(this.#round, "begun");
    } else this.#clock.afterOthers(this.#turn);
  };

  /** @returns The number of events. */
  #serve(): number {
    const epoll = this.#epoll!;
    const count = epoll.collect();
    for (let index = 0; index < count; index++) {
      const socket = this.#sockets.get(epoll.socketAt(index));
      if (socket === undefined) continue; // An earlier callback has closed it.
      const { onReadable } = socket;
      socket.onReadable = null;
      socket.mayHaveInput = true;
      socket.isExceptional ||= !epoll.isOnlyInputAt(index);
      onReadable?.();
    }
    this.#meter.count(count, 0);
    return count;
  }

  /** Returns some sockets to the runtime. @returns Their number. */
  #handBack(): number {
    const sockets = this.#sockets.values().take(EVENTS_MAX).toArray();
    for (const socket of sockets) this.remove(socket);
    return sockets.length;
  }

  #sleep(): void {
    this.#isRoundDue = false;
    this.#meter.count(0, 1);
    if (this.#isWaiting) return;
    if (this.#sockets.size > 0) {
      this.#isWaiting = true;
      this.#epoll!.wait(WAIT_MAX_MS).then(this.#onWake);
    } else {
      this.#stopTimer();
      this.#epoll!.close();
      this.#epoll = null;
    }
  }

  readonly #onWake = (): void => {
    this.#isWaiting = false;
    if (!this.#isRoundDue) this.#turn();
  };

  #checkLater(): void {
    this.#stopTimer = this.#clock.after(CHECK_MS, () => {
      this.#checkLater();
      if (!this.#isRoundDue) this.#turn();
    });
  }
}
