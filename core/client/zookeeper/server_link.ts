// One connection to one server: the handshake, then frames both ways.
//
//   → ConnectRequest (lastZxidSeen, timeout, session id, password, readOnly)
//   ← ConnectResponse (timeout, session id, password); a timeout of 0: there is no
//     such session
//
// and, if configured, SASL authentication, with one request per token.
//
// Source: ZooKeeper's published jute files (3.8).

import {
  type Address,
  type ClientHost,
  type Connection,
  HostError,
} from "../../platform/host/host.ts";
import {
  CLIENT_PLACE,
  DigestClient,
  type DigestLogin,
} from "../../platform/security/sasl/digest_md5.ts";
import { SaslError } from "../../platform/security/sasl/mechanism.ts";
import { ZkError } from "../../platform/wire/zookeeper/errors.ts";
import { FrameSink } from "../../platform/rpc/frame_sink.ts";
import { FrameStream } from "../../platform/rpc/frame_stream.ts";
import { Reader } from "../../platform/wire/reader.ts";
import { Writer } from "../../platform/wire/writer.ts";
import { juteCodec } from "../../platform/wire/zookeeper/jute.ts";
import {
  connectRequest,
  connectResponse,
  getSaslRequest,
  OpCode,
  setSaslResponse,
} from "../../platform/wire/zookeeper/records.ts";
import { serverText } from "./connect_string.ts";

/** The position of a response's error code: after its xid and zxid. */
const ERROR_POSITION = 12;

/** The size prefix of a frame. */
export const SIZE_BYTES = 4;

/** What a session is resumed with; zeroes for a new one. */
export interface SessionTicket {
  readonly sessionId: bigint;
  readonly password: Uint8Array;
}

export interface HandshakeRequest extends SessionTicket {
  readonly lastZxid: bigint;
  readonly timeoutMs: number;
}

export interface Handshake extends SessionTicket {
  /** The timeout that the server grants; 0 or less if the session no longer exists. */
  readonly timeoutMs: number;
}

/** A client's connection to one ZooKeeper server, from the handshake until it closes. */
export class ServerLink {
  /** `host:port` as it was given. */
  readonly server: string;
  readonly #connection: Connection;
  readonly #frames: FrameStream;
  readonly #sink: FrameSink;
  #isOpen = true;

  private constructor(
    connection: Connection,
    server: string,
    frameMaxBytes: number,
  ) {
    this.server = server;
    this.#connection = connection;
    this.#frames = new FrameStream(connection, { frameMaxBytes });
    this.#sink = new FrameSink(connection, () => this.close());
  }

  /** @throws {HostError} If the server does not respond. */
  static async open(
    host: ClientHost,
    address: Address,
    { timeoutMs, frameMaxBytes }: { timeoutMs: number; frameMaxBytes: number },
  ): Promise<ServerLink> {
    const connection = await host.net.connect(address, { timeoutMs });
    return new ServerLink(connection, serverText(address), frameMaxBytes);
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /**
   * Requests a session.
   *
   * @throws {HostError} If the server closes the connection instead.
   * @throws {DecodeError} If the peer is not a ZooKeeper server.
   */
  async shakeHands(request: HandshakeRequest): Promise<Handshake> {
    const writer = new Writer();
    writer.int32(0);
    juteCodec(connectRequest).encode(writer, {
      protocolVersion: 0,
      lastZxidSeen: request.lastZxid,
      timeOut: request.timeoutMs,
      sessionId: request.sessionId,
      passwd: request.password,
    });
    writer.bool(false); // A read-only server is not acceptable.
    writer.patchInt32(0, writer.position - SIZE_BYTES);
    this.send(writer.written());
    const frame = await this.next();
    if (frame === null) {
      throw new HostError(
        "reset",
        `${this.server} is not serving clients at the moment`,
      );
    }
    const reply = juteCodec(connectResponse).decode(new Reader(frame));
    return {
      sessionId: reply.sessionId,
      password: reply.passwd?.slice() ?? new Uint8Array(0),
      timeoutMs: reply.timeOut,
    };
  }

  /**
   * Authenticates, right after the handshake.
   *
   * @throws {ZkError} AUTH_FAILED if the server rejects the credentials.
   * @throws {HostError} If the server closes the connection instead.
   */
  async logIn(
    host: Pick<ClientHost, "randomBytes">,
    { user, password }: DigestLogin,
  ): Promise<void> {
    const client = new DigestClient({
      place: CLIENT_PLACE,
      user,
      password,
      randomBytes: (count) => host.randomBytes(count),
    });
    const subject = `the login of ${JSON.stringify(user)} at ${this.server}`;
    let token: Uint8Array | null = client.first();
    for (let xid = 1; token !== null; xid++) {
      const writer = new Writer();
      writer.int32(0);
      writer.int32(xid);
      writer.int32(OpCode.sasl);
      juteCodec(getSaslRequest).encode(writer, { token });
      writer.patchInt32(0, writer.position - SIZE_BYTES);
      this.send(writer.written());
      const frame = await this.next();
      if (frame === null) {
        throw new HostError("reset", `${this.server} has ended ${subject}`);
      }
      const reader = new Reader(frame);
      reader.position = ERROR_POSITION;
      if (reader.int32() !== 0) throw new ZkError("AUTH_FAILED", subject);
      const reply = juteCodec(setSaslResponse).decode(reader).token;
      try {
        token = client.next(reply ?? new Uint8Array(0));
      } catch (error) {
        if (!(error instanceof SaslError)) throw error;
        throw new ZkError("AUTH_FAILED", `${subject}: ${error.message}`);
      }
    }
  }

  /** Sends a whole frame, its size included, which must not be modified afterwards. */
  send(frame: Uint8Array): void {
    if (this.#isOpen) this.#sink.write(frame);
  }

  /** The next frame that has already arrived; `null` if there is none. */
  take(): Uint8Array | null {
    return this.#isOpen ? this.#frames.take() : null;
  }

  /** Waits for the next frame; `null` at the end. */
  async next(): Promise<Uint8Array | null> {
    return this.#isOpen ? await this.#frames.next() : null;
  }

  /** Resolves when everything sent has been written, or never will be. */
  flushed(): Promise<void> {
    return this.#sink.flushed();
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#connection.close();
  }
}
