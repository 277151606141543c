// A client of a simulated ensemble: a session that moves between servers and checks
// everything it receives.
//
//   responses  in request order; a change's response is the committed result
//   zxids      never decrease, on any server
//   reads      match the committed history at that zxid
//   watches    the event for a change arrives before anything newer is seen

import { type Host, sleep } from "../../../platform/host/host.ts";
import { OpCode } from "../../../platform/wire/zookeeper/records.ts";
import type { Writer } from "../../../platform/wire/writer.ts";
import { writeText } from "../../../ensemble/server/reply_bytes.ts";
import type { SimRandom } from "../../sim/random.ts";
import { check } from "../scenario.ts";
import { type EnsembleHistory, hex, type WatchedPart } from "./history.ts";
import { checkChange, checkChildren, checkGet } from "./responses.ts";
import { opCodeOf, writeChange, writeMulti, writeWatches } from "./requests.ts";
import type { EnsembleChange, EnsembleRequest } from "./rules.ts";
import { JudgedWatches } from "./watches.ts";
import {
  ConnectionLost,
  EnsembleWire,
  newTicket,
  type Reply,
  type SessionTicket,
} from "./wire.ts";

const SET_WATCHES_XID = -8;
interface EnsembleClientOptions {
  readonly host: Host;
  readonly name: string;
  readonly servers: readonly string[];
  readonly timeoutMs: number;
  readonly random: SimRandom;
  readonly history: EnsembleHistory;
  readonly judge: (run: () => void) => void;
  /** Called when the client learns that its session has expired. */
  readonly expired: (sessionId: bigint) => void;
  readonly logger: (line: string) => void;
  /** The workload to run on a session while it is connected. */
  readonly work: (client: EnsembleClient) => Promise<void>;
}

/**
 * A simulated client that moves between servers and checks every response and watch
 * event.
 */
export class EnsembleClient {
  readonly random: SimRandom;
  readonly host: Host;
  readonly name: string;
  readonly #options: EnsembleClientOptions;
  #watches: JudgedWatches;
  #ticket: SessionTicket;
  #wire: EnsembleWire | null = null;
  #lastZxid = 0n;
  #xid = 0;
  #isOver = false;
  #isClosing = false;
  #nextServer: string | null = null;
  /** While true, the workload does not close the session, which would hide one that cannot write. */
  keepsSession = false;
  /** Changes that succeeded. */
  writeCount = 0;
  /** Changes that were acknowledged. */
  changeCount = 0;
  readCount = 0;
  eventCount = 0;
  resumedCount = 0;
  lostCount = 0;

  constructor(options: EnsembleClientOptions) {
    this.#options = options;
    this.random = options.random;
    this.host = options.host;
    this.name = options.name;
    this.#ticket = newTicket(options.timeoutMs);
    this.#watches = this.#newWatches();
  }

  /** 0n until it has a session. */
  get sessionId(): bigint {
    return this.#ticket.sessionId;
  }

  get timeoutMs(): number {
    return this.#ticket.timeoutMs;
  }

  /** Runs until `stop`. */
  async run(): Promise<void> {
    const { clock } = this.#options.host;
    while (!this.#isOver) {
      try {
        await this.#oneConnection();
      } catch (error) {
        const isLost = error instanceof ConnectionLost ||
          (error instanceof Error && error.name === "HostError");
        this.#logger(`goes on elsewhere: ${String(error)}`);
        if (!isLost) {
          this.#options.judge(() => {
            throw error;
          });
        }
      }
      this.#wire?.close();
      this.#wire = null;
      await sleep(clock, this.random.between(5, 60));
    }
  }

  stop(): void {
    this.#isOver = true;
    this.#wire?.close();
  }

  /** Drops the connection, and tries this server first. */
  reconnectTo(server: string): void {
    this.#nextServer = server;
    this.#wire?.close();
  }

  /** Requests a change. @returns 0, or the error code. */
  async change(what: EnsembleChange): Promise<number> {
    const { reply, xid } = await this.#order(
      what,
      opCodeOf(what),
      (writer) => writeChange(writer, what),
    );
    const proposal = this.#committed(xid, reply);
    this.judge(() => checkChange(reply, proposal));
    if (reply.errorCode === 0) this.writeCount++;
    return reply.errorCode;
  }

  /** Requests several changes atomically. */
  async multi(changes: readonly EnsembleChange[]): Promise<void> {
    const what = { kind: "multi", changes } as const;
    const { reply, xid } = await this.#order(
      what,
      OpCode.multi,
      (writer) => writeMulti(writer, changes),
    );
    this.#committed(xid, reply);
  }

  /** Closes the session; the next connection starts a new one. */
  async closeSession(): Promise<void> {
    this.#isClosing = true;
    const { reply, xid } = await this.#order(
      { kind: "close" },
      OpCode.closeSession,
      () => {},
    );
    this.#committed(xid, reply);
    this.#forget("closed");
  }

  async sync(path: string): Promise<void> {
    await this.#ask(OpCode.sync, (writer) => writeText(writer, path));
  }

  /** @returns `null` if the znode does not exist. */
  async get(
    path: string,
    watch: boolean,
  ): Promise<{ text: string; version: number } | null> {
    const reply = await this.#read(OpCode.getData, path, watch, "data");
    return checkGet(this.#options, path, reply);
  }

  async children(path: string, watch: boolean): Promise<void> {
    const reply = await this.#read(OpCode.getChildren2, path, watch, "child");
    checkChildren(this.#options, path, reply);
  }

  // Callbacks from the connection.

  saw(zxid: bigint): void {
    check(
      zxid >= this.#lastZxid,
      `${this.name} is shown ${hex(zxid)} after ${hex(this.#lastZxid)}`,
    );
    this.#lastZxid = zxid;
    this.#watches.saw(zxid);
  }

  event(type: number, path: string): void {
    this.eventCount++;
    this.#watches.event(type, path);
  }

  judge(run: () => void): void {
    this.#options.judge(run);
  }

  async #oneConnection(): Promise<void> {
    const { host, servers, work } = this.#options;
    const server = this.#nextServer ?? this.random.pick(servers);
    this.#nextServer = null;
    const { wire, ticket } = await EnsembleWire.open(
      host,
      server,
      { ...this.#ticket, lastZxid: this.#lastZxid },
      this,
    );
    if (ticket === null) return this.#forget("expired");
    if (this.#isOver) return wire.close();
    const isNew = this.sessionId === 0n;
    this.#ticket = ticket;
    this.#wire = wire;
    if (!isNew) this.resumedCount++;
    this.#logger(`${hex(ticket.sessionId)} at ${wire.server}`);
    await this.#setWatches(wire);
    while (wire.isOpen && !this.#isOver) await work(this);
  }

  /** Restores watches first, as real clients do, so that events for missed changes arrive now. */
  async #setWatches(wire: EnsembleWire): Promise<void> {
    const { dataPaths, childPaths } = this.#watches;
    if (dataPaths.length + childPaths.length === 0) return;
    const relativeZxid = this.#lastZxid;
    this.#watches.isResuming = true;
    await wire.ask(
      SET_WATCHES_XID,
      OpCode.setWatches,
      (writer) => writeWatches(writer, relativeZxid, this.#watches),
      () => this.#watches.isResuming = false,
    );
  }

  async #read(
    opCode: number,
    path: string,
    watch: boolean,
    part: WatchedPart,
  ): Promise<Reply> {
    const reply = await this.#ask(opCode, (writer) => {
      writeText(writer, path);
      writer.bool(watch);
    }, (first) => {
      if (!watch || first.errorCode !== 0) return;
      this.#watches.arm(part, path, first.zxid);
    });
    this.readCount++;
    return reply;
  }

  async #order(
    what: EnsembleRequest["what"],
    opCode: number,
    body: (writer: Writer) => void,
  ): Promise<{ reply: Reply; xid: number }> {
    const { history } = this.#options;
    const before = history.tail;
    const cxid = this.#xid + 1;
    history.asked({ sessionId: this.sessionId, cxid, what });
    const reply = await this.#ask(opCode, body);
    this.judge(() =>
      check(
        reply.zxid > before,
        `${this.name} asked after ${hex(before)}, and got ${hex(reply.zxid)}`,
      )
    );
    this.changeCount++;
    return { reply, xid: cxid };
  }

  #committed(xid: number, reply: Reply) {
    const { history } = this.#options;
    return history.respond(this.sessionId, xid, reply.zxid);
  }

  #ask(
    opCode: number,
    body: (writer: Writer) => void,
    atOnce: (reply: Reply) => void = () => {},
  ): Promise<Reply> {
    const wire = this.#wire;
    if (wire === null) throw new ConnectionLost();
    return wire.ask(++this.#xid, opCode, body, atOnce);
  }

  #logger(line: string): void {
    const { host, logger } = this.#options;
    logger(`${Math.round(host.clock.monotonicMs())} ${this.name}: ${line}`);
  }

  #forget(why: string): void {
    this.#logger(`${hex(this.sessionId)} is ${why}`);
    if (why === "expired") {
      this.lostCount++;
      if (!this.#isClosing) this.#options.expired(this.sessionId);
    }
    this.#isClosing = false;
    this.#ticket = newTicket(this.#options.timeoutMs);
    this.#watches = this.#newWatches();
    this.#wire?.close();
  }

  #newWatches(): JudgedWatches {
    return new JudgedWatches(this.name, this.#options.history);
  }
}
