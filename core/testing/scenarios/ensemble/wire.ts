// A client's connection to one server of a simulated ensemble. Requests and responses
// stay in order, and incoming messages are passed to the owner at once.

import type { Connection, Host } from "../../../platform/host/host.ts";
import { readExactly } from "../../../ensemble/quorum/read_exactly.ts";
import { Reader } from "../../../platform/wire/reader.ts";
import { Writer } from "../../../platform/wire/writer.ts";
import { juteCodec } from "../../../platform/wire/zookeeper/jute.ts";
import {
  connectRequest,
  connectResponse,
  OpCode,
  replyHeader,
} from "../../../platform/wire/zookeeper/records.ts";
import { check } from "../scenario.ts";
import { CLIENT_PORT } from "./server.ts";

const CONNECT_TIMEOUT_MS = 500;
/** Like real clients, this one tries several servers within its session timeout. */
const ATTEMPTS_PER_TIMEOUT = 3;
const PING_XID = -2;
const EVENT_XID = -1;

/** The session state that a client presents to a server. */
export interface SessionTicket {
  readonly sessionId: bigint;
  readonly password: Uint8Array;
  readonly timeoutMs: number;
  readonly lastZxid: bigint;
}

/** The ticket for a new session. */
export function newTicket(timeoutMs: number): SessionTicket {
  const password = new Uint8Array(16);
  return { sessionId: 0n, password, timeoutMs, lastZxid: 0n };
}

export interface Reply {
  readonly zxid: bigint;
  readonly errorCode: number;
  readonly reader: Reader;
}

interface WireOwner {
  /** Called with the zxid of each response or ping. */
  saw(zxid: bigint): void;
  event(type: number, path: string): void;
  /** Runs a check; its failure ends the run. */
  judge(run: () => void): void;
}

/** The connection was lost; the request may or may not have been applied. */
export class ConnectionLost extends Error {
  override readonly name = "ConnectionLost";
}

interface Waiting {
  readonly xid: number;
  readonly resolve: (reply: Reply) => void;
  readonly reject: (error: ConnectionLost) => void;
  readonly atOnce: (reply: Reply) => void;
}

/** A client's connection to one server of a simulated ensemble. */
export class EnsembleWire {
  readonly server: string;
  readonly #host: Host;
  readonly #io: Connection;
  readonly #owner: WireOwner;
  #waiting: Waiting[] = [];
  #sending: Promise<void> = Promise.resolve();
  #heardMs: number;
  #isOpen = true;
  #cancelPing: () => void = () => {};

  private constructor(
    host: Host,
    io: Connection,
    server: string,
    owner: WireOwner,
  ) {
    this.#host = host;
    this.#io = io;
    this.server = server;
    this.#owner = owner;
    this.#heardMs = host.clock.monotonicMs();
  }

  /**
   * Connects, and begins or resumes a session.
   *
   * @returns `null` instead of a ticket if the session has expired.
   */
  static async open(
    host: Host,
    server: string,
    ticket: SessionTicket,
    owner: WireOwner,
  ): Promise<{ wire: EnsembleWire; ticket: SessionTicket | null }> {
    const io = await host.net.connect({ host: server, port: CLIENT_PORT }, {
      timeoutMs: CONNECT_TIMEOUT_MS,
    });
    const wire = new EnsembleWire(host, io, server, owner);
    const cancel = host.clock.after(
      ticket.timeoutMs / ATTEMPTS_PER_TIMEOUT,
      () => wire.close(),
    );
    try {
      const request = new Writer();
      request.int32(0);
      juteCodec(connectRequest).encode(request, {
        protocolVersion: 0,
        lastZxidSeen: ticket.lastZxid,
        timeOut: ticket.timeoutMs,
        sessionId: ticket.sessionId,
        passwd: ticket.password,
      });
      request.bool(false);
      request.patchInt32(0, request.position - 4);
      await io.write(request.written());
      const reader = await wire.#frame();
      const { timeOut, sessionId, passwd } = juteCodec(connectResponse).decode(
        reader,
      );
      if (timeOut === 0) {
        wire.close();
        return { wire, ticket: null };
      }
      wire.#run(timeOut);
      const password = passwd!.slice();
      return {
        wire,
        ticket: { ...ticket, sessionId, password, timeoutMs: timeOut },
      };
    } catch (error) {
      wire.close();
      throw error;
    } finally {
      cancel();
    }
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /**
   * Sends a request and waits for the response.
   *
   * @param atOnce Called with the response before any later message is processed.
   * @throws {ConnectionLost}
   */
  ask(
    xid: number,
    opCode: number,
    body: (writer: Writer) => void,
    atOnce: (reply: Reply) => void = () => {},
  ): Promise<Reply> {
    if (!this.#isOpen) return Promise.reject(new ConnectionLost());
    const { promise, resolve, reject } = Promise.withResolvers<Reply>();
    this.#waiting.push({ xid, resolve, reject, atOnce });
    this.#send(xid, opCode, body);
    return promise;
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#cancelPing();
    this.#io.close();
    for (const { reject } of this.#waiting.splice(0)) {
      reject(new ConnectionLost());
    }
  }

  #send(xid: number, opCode: number, body: (writer: Writer) => void): void {
    const writer = new Writer();
    writer.int32(0);
    writer.int32(xid);
    writer.int32(opCode);
    body(writer);
    writer.patchInt32(0, writer.position - 4);
    this.#sending = this.#sending.then(() => this.#io.write(writer.written()))
      .catch(() => this.close());
  }

  #run(timeoutMs: number): void {
    const { clock } = this.#host;
    this.#heardMs = clock.monotonicMs();
    const look = () => {
      if (clock.monotonicMs() - this.#heardMs > timeoutMs * 2 / 3) {
        return this.close();
      }
      this.#send(PING_XID, OpCode.ping, () => {});
      this.#cancelPing = clock.after(timeoutMs / 3, look);
    };
    this.#cancelPing = clock.after(timeoutMs / 3, look);
    this.#readAll().catch(() => this.close());
  }

  async #readAll(): Promise<void> {
    for (;;) {
      const reader = await this.#frame();
      if (!this.#isOpen) return;
      this.#heardMs = this.#host.clock.monotonicMs();
      const { xid, zxid, err } = juteCodec(replyHeader).decode(reader);
      this.#owner.judge(() =>
        this.#take(xid, { zxid, errorCode: err, reader })
      );
    }
  }

  #take(xid: number, reply: Reply): void {
    const { reader, zxid } = reply;
    if (xid === EVENT_XID) {
      const type = reader.int32();
      reader.int32();
      return this.#owner.event(type, reader.utf8(reader.int32()));
    }
    this.#owner.saw(zxid);
    if (xid === PING_XID) return;
    const first = this.#waiting.shift();
    check(
      first?.xid === xid,
      `Request ${xid} is answered, and ${first?.xid} should be next`,
    );
    first.atOnce(reply);
    first.resolve(reply);
  }

  async #frame(): Promise<Reader> {
    const head = new Reader(await readExactly(this.#io, 4));
    return new Reader(await readExactly(this.#io, head.int32()));
  }
}
