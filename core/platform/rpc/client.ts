// The client side of a connection to a Kafka broker. Requests are pipelined, and
// responses come back in the same order.
//
//   connect → ApiVersions → login → ready → closed
//                 ↑           ↑       │
//                 │           └───────┘ before the login ends: requests wait meanwhile
//                 35: asked again in a version that the broker knows
//
// A request that times out closes the connection, because its late response could not
// be distinguished from those of other requests. All pending requests then fail in the
// same way and may be retried elsewhere. A connection that closes with requests in flight
// is reset. Otherwise the system would deliver them once the network is back, and an old
// commit would overwrite newer ones.
//
// A request without a response (acks=0) is known to be read only when a later request has
// its response. Until then, closing the connection may discard it.
//
// Source: Kafka documentation, "Protocol: Network" and "Preliminaries"; KIP-511.

import { MIB } from "../base/units.ts";
import {
  type Address,
  type ClientHost,
  type Connection,
  HostError,
} from "../host/host.ts";
import type { TlsClient } from "../host/tls/tls.ts";
import { codecFor } from "../wire/kafka/codec.ts";
import { AbsentFieldError } from "../wire/kafka/encode.ts";
import { KafkaError } from "../wire/kafka/errors.ts";
import {
  decodeResponseHeader,
  encodeRequestHeader,
} from "../wire/kafka/headers.ts";
import type { Infer, InferInput, MessageSchema } from "../wire/kafka/schema.ts";
import { Reader } from "../wire/reader.ts";
import { Writer } from "../wire/writer.ts";
import type { ConnectionLogin } from "./connection_login.ts";
import type { Exchange } from "./exchange.ts";
import type { FrameMemory } from "./frame_memory.ts";
import { FrameSink } from "./frame_sink.ts";
import { FRAME_PREFIX_BYTES, FrameStream } from "./frame_stream.ts";
import { IdleTimer } from "./idle_timer.ts";
import {
  API_VERSIONS,
  type ApiRange,
  negotiate,
  SOFTWARE,
} from "./negotiation.ts";
import { fieldPurposes, tooOld } from "./too_old.ts";

/** Connection options; all have defaults except the client id. */
export interface ConnectionOptions {
  /** The client's name in the broker's quotas and logs; `null` for none. */
  readonly clientId: string | null;
  readonly connectTimeoutMs?: number;
  /** See `ConnectOptions`. */
  readonly receiveBufferBytes?: number | null;
  /** Encrypts the connection. */
  readonly tls?: TlsClient | null;
  /** How long ApiVersions may take; `requestTimeoutMs` if omitted. */
  readonly negotiateTimeoutMs?: number;
  /** How long a response may take, unless the request overrides it. */
  readonly requestTimeoutMs?: number;
  /** Requests beyond this wait until others have a response. */
  readonly inFlightMax?: number;
  /** The idle time after which the connection closes itself; negative for never. */
  readonly idleMs?: number;
  /** The silence after which it sends ApiVersions, so that firewalls and load balancers keep it; negative for never. */
  readonly keepAliveMs?: number;
  /** How long the response to that may take; `requestTimeoutMs` if omitted. */
  readonly keepAliveTimeoutMs?: number;
  readonly responseMaxBytes?: number;
  /** The memory for large responses, for a caller that gives them back. */
  readonly memory?: FrameMemory | null;
  /** The memory that holds requests with records until they have a response. */
  readonly requestMemory?: FrameMemory | null;
  /** Authenticates the client to the broker; `null` if that is not required. */
  readonly login?: ConnectionLogin | null;
}

/** The security options of a new connection; called for each one, since keys and certificates are rotated. */
export type LinkSecurity = () => Promise<
  Pick<ConnectionOptions, "login" | "tls">
>;

/** Neither TLS nor authentication. */
export const UNSECURED: LinkSecurity = () => Promise.resolve({});

/** For each connection between brokers: a failover must not find that a firewall has forgotten it. */
export const INTER_BROKER_KEEP_ALIVE: Pick<
  ConnectionOptions,
  "keepAliveMs" | "keepAliveTimeoutMs"
> = { keepAliveMs: 5000, keepAliveTimeoutMs: 10_000 };

export interface SendOptions {
  readonly timeoutMs?: number;
  /** Whether `timeoutMs` is what earlier requests have left of a longer timeout. The error says so. */
  readonly isRestOfTimeout?: boolean;
  /** The highest version to use, where a higher one would mean something else. */
  readonly versionMax?: number;
}

interface Pending {
  /** `null` for a token without a header, whose response has none either. */
  readonly api: Exchange | null;
  readonly version: number;
  readonly correlationId: number;
  readonly resolve: (response: unknown) => void;
  readonly reject: (error: Error) => void;
  readonly timeoutMs: number;
  readonly isRestOfTimeout?: boolean;
  readonly deadlineMs: number;
  /** How many requests without a response were sent before it. */
  readonly oneWayCount: number;
}

/** The fraction of the session lifetime after which the client re-authenticates. */
const LOGIN_SHARE = 0.85;

/** The usual cause when a broker responds to ApiVersions but to nothing else. */
const CLOSED_EARLY =
  " (if this persists, the listener requires SASL or TLS: set " +
  "security.protocol)";

/** A listener without TLS responds to ApiVersions even before SASL authentication. */
const CLOSED_AT_ONCE =
  " (if this persists, the listener requires TLS: set security.protocol; or the port " +
  "is not a broker's, but for example a coordinator ensemble's)";

/** A broker checks both after the handshake, and closes without a TLS alert. */
const CLOSED_AFTER_HANDSHAKE =
  " (if this persists, it rejects this client's certificate or cipher " +
  "suite: see the broker's log)";

/** The typical size of a request without its records. */
const OVERHEAD_BYTES = 512;
const CORRELATION_ID_MAX = 2 ** 31 - 1;

/** An open connection that knows which versions its broker supports. */
export class KafkaConnection {
  /** `host:port` as the caller gave it. */
  readonly address: string;
  readonly #host: ClientHost;
  readonly #connection: Connection;
  readonly #options: Required<ConnectionOptions>;
  readonly #frames: FrameStream;
  readonly #sink: FrameSink;
  readonly #idleTimer: IdleTimer;
  readonly #inFlight: Pending[] = [];
  readonly #held: (() => void)[] = [];
  #ranges: ReadonlyMap<number, ApiRange> = new Map();
  #features: ReadonlyMap<string, number> = new Map();
  #exceededLimit = "";
  #correlationId = 0;
  /** When the deadlines of the requests in flight are checked next. */
  #checkMs = Infinity;
  #cancelCheck: () => void = () => {};
  #cancelLoginTimer: () => void = () => {};
  /** The authentication in progress, which requests wait for; `null` if there is none. */
  #login: Promise<void> | null = null;
  /** When the client re-authenticates, on the monotonic clock; `null` if that is not scheduled. */
  #reauthenticateAtMs: number | null = null;
  #responseCount = 0;
  /** The requests without a response: how many were sent, and how many the broker has read. */
  #oneWayCount = 0;
  #confirmedCount = 0;
  /** How long the broker may take to read them; `null` if none was sent. */
  #confirmTimeoutMs: number | null = null;
  #closedBecause: Error | null = null;
  #lostApis: readonly string[] | null = null;
  readonly #onClose: ((reason: Error) => void)[] = [];

  private constructor(
    host: ClientHost,
    connection: Connection,
    address: string,
    options: Required<ConnectionOptions>,
  ) {
    this.#host = host;
    this.#connection = connection;
    this.address = address;
    this.#options = options;
    this.#frames = new FrameStream(connection, {
      frameMaxBytes: options.responseMaxBytes,
      allocateAheadBytes: 64 * MIB,
      memory: options.memory,
    });
    this.#sink = new FrameSink(connection, (error) => this.#fail(error));
    this.#idleTimer = new IdleTimer(host.clock, {
      idleMs: options.idleMs,
      keepAliveMs: options.keepAliveMs,
      isBusy: () => this.inFlightCount > 0,
      // A failure closes the connection, and the next request opens another.
      keepAlive: () => this.#ping().catch(() => {}),
      close: () => {
        if (!this.hasUnconfirmed) this.close();
        else void this.confirm().then(() => this.#idleTimer.start());
      },
    });
  }

  /**
   * Connects, and requests the supported APIs.
   *
   * @throws {HostError} If nothing responds at the address.
   * @throws {KafkaError} `UNSUPPORTED_VERSION` if the peer is not a Kafka broker.
   */
  static async open(
    host: ClientHost,
    address: Address,
    options: ConnectionOptions,
  ): Promise<KafkaConnection> {
    const full: Required<ConnectionOptions> = {
      connectTimeoutMs: 10_000,
      requestTimeoutMs: 30_000,
      negotiateTimeoutMs: options.requestTimeoutMs ?? 30_000,
      inFlightMax: 100,
      idleMs: -1,
      keepAliveMs: -1,
      keepAliveTimeoutMs: options.requestTimeoutMs ?? 30_000,
      responseMaxBytes: 2 ** 31 - 1,
      login: null,
      memory: null,
      requestMemory: null,
      receiveBufferBytes: null,
      tls: null,
      ...options,
    };
    const socket = await host.net.connect(address, {
      timeoutMs: full.connectTimeoutMs,
      receiveBufferBytes: full.receiveBufferBytes,
      tls: full.tls,
    });
    // No keepalive request can pass a request that waits for minutes, such as JoinGroup.
    socket.keepAlive?.();
    const name = formatAddress(address);
    const connection = new KafkaConnection(host, socket, name, full);
    connection.#readAll();
    try {
      const negotiated = await negotiate(connection, {
        timeoutMs: full.negotiateTimeoutMs,
      });
      connection.#ranges = negotiated.ranges;
      connection.#features = negotiated.features;
      connection.#exceededLimit = negotiated.exceededLimit;
      if (full.login !== null) await connection.#logIn(full.login);
    } catch (error) {
      connection.close();
      throw error;
    }
    connection.#idleTimer.start();
    host.changes?.watch(connection);
    return connection;
  }

  get isOpen(): boolean {
    return this.#closedBecause === null;
  }

  /** Requests sent or about to be, that have no response yet. */
  get inFlightCount(): number {
    return this.#inFlight.length + this.#held.length;
  }

  /** The APIs of the requests in flight, or of those that were when the connection closed. */
  get pendingApis(): readonly string[] {
    return this.#lostApis ?? this.#inFlight.map(nameOf);
  }

  /** Whether the broker may not have read all requests that have no response. */
  get hasUnconfirmed(): boolean {
    return this.#confirmedCount < this.#oneWayCount;
  }

  /** What ApiVersions reported, by API key. */
  get apis(): ReadonlyMap<number, ApiRange> {
    return this.#ranges;
  }

  /** The cluster's finalized feature levels, by feature name. */
  get features(): ReadonlyMap<string, number> {
    return this.#features;
  }

  /** The version that `send` would use; -1 if there is no common version. */
  versionOf(request: MessageSchema, versionMax = Infinity): number {
    const range = this.#ranges.get(request.key ?? -1);
    if (range === undefined) return -1;
    const [first, last] = request.versions;
    const version = Math.min(last, range.maxVersion, versionMax);
    return version >= first && version >= range.minVersion ? version : -1;
  }

  /**
   * Sends a request in the highest common version, and waits for its response. The caller
   * handles error codes inside the response.
   *
   * @throws {KafkaError} `UNSUPPORTED_VERSION` if there is no such version;
   * `REQUEST_TIMED_OUT` if no response arrived in time; `NETWORK_EXCEPTION` if the
   * connection closed first. All name the broker.
   */
  send<Q extends MessageSchema, R extends MessageSchema>(
    api: Exchange<Q, R>,
    request: InferInput<Q>,
    options: SendOptions = {},
  ): Promise<Infer<R>> {
    const version = this.versionOf(api.request, options.versionMax);
    if (version < 0) return Promise.reject(tooOld(this, api.request));
    return this.sendAs(api, version, request, options);
  }

  /** Sends in the given version, whether or not the broker advertised it. */
  sendAs<Q extends MessageSchema, R extends MessageSchema>(
    api: Exchange<Q, R>,
    version: number,
    request: InferInput<Q>,
    options: SendOptions = {},
  ): Promise<Infer<R>> {
    if (this.#mayStart()) return this.#start(api, version, request, options);
    return new Promise((resolve, reject) => {
      this.#held.push(() =>
        this.#start(api, version, request, options).then(resolve, reject)
      );
    });
  }

  #mayStart(): boolean {
    this.#reauthenticateIfDue();
    return this.#login === null &&
      this.#inFlight.length < this.#options.inFlightMax;
  }

  #start<Q extends MessageSchema, R extends MessageSchema>(
    api: Exchange<Q, R>,
    version: number,
    request: InferInput<Q>,
    { timeoutMs = this.#options.requestTimeoutMs, isRestOfTimeout }:
      SendOptions,
  ): Promise<Infer<R>> {
    return new Promise<Infer<R>>((resolve, reject) => {
      if (this.#closedBecause !== null) return reject(this.#lost(api));
      const correlationId = this.#nextCorrelationId();
      const frame = this.#encode(api, { version, correlationId }, request);
      const memory = this.#options.requestMemory;
      const done = memory === null
        ? resolve
        : thenGiving(resolve, memory, frame);
      this.#await(frame, {
        api: api as unknown as Exchange,
        version,
        correlationId,
        resolve: done as (response: unknown) => void,
        reject,
        timeoutMs,
        isRestOfTimeout,
        deadlineMs: this.#host.clock.monotonicMs() + timeoutMs,
        oneWayCount: this.#oneWayCount,
      });
    });
  }

  /** Sends a frame whose response comes after those of all before it. */
  #await(frame: Uint8Array, pending: Pending): void {
    this.#inFlight.push(pending);
    this.#checkAt(pending.deadlineMs);
    if (pending.api?.key === API_VERSIONS_KEY) this.#sink.write(frame);
    else this.#write(frame);
  }

  /** One timer serves all requests, and a response leaves it running: a timer costs more than a small request. */
  #checkAt(deadlineMs: number): void {
    if (deadlineMs >= this.#checkMs) return;
    const { clock } = this.#host;
    this.#cancelCheck();
    this.#checkMs = deadlineMs;
    const delayMs = Math.max(0, deadlineMs - clock.monotonicMs());
    this.#cancelCheck = clock.after(delayMs, () => {
      this.#checkMs = Infinity;
      const late = this.#inFlight.find((each) => each.deadlineMs <= deadlineMs);
      if (late !== undefined) return this.#timedOut(late);
      for (const each of this.#inFlight) this.#checkAt(each.deadlineMs);
    });
  }

  /**
   * Authenticates, and re-authenticates before the session expires. Any failure closes the connection.
   *
   * A failed re-authentication is retriable. Brokers reject a changed principal, as with renewed AWS
   * credentials, but accept it on a new connection. Invalid credentials fail there for good.
   */
  async #logIn(login: ConnectionLogin, isRenewal = false): Promise<void> {
    const proof = login({
      address: this.address,
      versionOf: (request) => this.versionOf(request),
      send: (api, version, request) => this.#start(api, version, request, {}),
      sendBare: (token, hasResponse) => this.#sendBare(token, hasResponse),
    });
    this.#login = proof.then(() => {}, () => {});
    let lastsMs: number;
    try {
      lastsMs = await proof;
    } catch (error) {
      this.#fail(
        isRenewal
          ? new HostError(
            "reset",
            `re-authentication failed: ${(error as Error).message}`,
          )
          : error,
      );
      throw error;
    } finally {
      this.#login = null;
    }
    this.#startHeld();
    if (lastsMs > 0 && this.isOpen) {
      const { clock } = this.#host;
      const delayMs = lastsMs * LOGIN_SHARE;
      this.#reauthenticateAtMs = clock.monotonicMs() + delayMs;
      this.#cancelLoginTimer = clock.after(
        delayMs,
        () => this.#reauthenticate(),
      );
    }
  }

  /** After a stall, a request may come before the timer. The broker would close the expired session. */
  #reauthenticateIfDue(): void {
    const dueMs = this.#reauthenticateAtMs;
    if (dueMs !== null && this.#host.clock.monotonicMs() >= dueMs) {
      this.#reauthenticate();
    }
  }

  #reauthenticate(): void {
    this.#cancelLoginTimer();
    this.#reauthenticateAtMs = null;
    if (this.isOpen) this.#logIn(this.#options.login!, true).catch(() => {});
  }

  /** Sends a raw token, as brokers before Kafka 1.0 expect, and returns the broker's token. */
  #sendBare(token: Uint8Array, hasResponse: boolean): Promise<Uint8Array> {
    return new Promise<Uint8Array>((resolve, reject) => {
      const writer = new Writer(new Uint8Array(token.length + OVERHEAD_BYTES));
      writer.int32(token.length);
      writer.raw(token);
      if (this.#closedBecause !== null) {
        return reject(this.#lost({ name: "a SASL token" }));
      }
      if (!hasResponse) {
        this.#write(writer.written());
        return resolve(new Uint8Array(0));
      }
      this.#frames.allowsEmpty = true;
      const timeoutMs = this.#options.requestTimeoutMs;
      this.#await(writer.written(), {
        api: null,
        version: 0,
        correlationId: -1,
        resolve: resolve as (response: unknown) => void,
        reject,
        timeoutMs,
        deadlineMs: this.#host.clock.monotonicMs() + timeoutMs,
        oneWayCount: this.#oneWayCount,
      });
    });
  }

  /**
   * Sends a request that has no response (Produce with acks=0); resolves when it has been written.
   * `timeoutMs` is how long the broker may take to read it.
   */
  async sendWithoutResponse<Q extends MessageSchema, R extends MessageSchema>(
    api: Exchange<Q, R>,
    request: InferInput<Q>,
    options: SendOptions = {},
  ): Promise<void> {
    const version = this.versionOf(api.request, options.versionMax);
    if (version < 0) throw tooOld(this, api.request);
    this.#reauthenticateIfDue();
    while (this.#login !== null) await this.#login;
    if (this.#closedBecause !== null) throw this.#lost(api);
    const correlationId = this.#nextCorrelationId();
    this.#write(
      this.#encode(api, { version, correlationId }, request),
    );
    this.#oneWayCount++;
    this.#confirmTimeoutMs = options.timeoutMs ?? null;
    await this.#sink.flushed();
    if (this.#closedBecause !== null) throw this.#lost(api);
  }

  /** Resolves when the broker has read the requests without a response so far, or the connection has closed. */
  async confirm(): Promise<void> {
    if (this.hasUnconfirmed) await this.#ping().catch(() => {});
  }

  #ping(): Promise<unknown> {
    return this.send(API_VERSIONS, SOFTWARE, {
      timeoutMs: this.#confirmTimeoutMs ?? this.#options.keepAliveTimeoutMs,
    });
  }

  /** Calls `run` once the connection has closed, for whatever reason. */
  onClose(run: (reason: Error) => void): void {
    if (this.#closedBecause === null) this.#onClose.push(run);
    else run(this.#closedBecause);
  }

  /** Ends the connection; requests that still wait fail. */
  close(): void {
    this.#fail(new HostError("closed", "this client has closed it"));
  }

  #nextCorrelationId(): number {
    const id = this.#correlationId;
    this.#correlationId = id === CORRELATION_ID_MAX ? 0 : id + 1;
    return id;
  }

  #encode<Q extends MessageSchema, R extends MessageSchema>(
    api: Exchange<Q, R>,
    { version, correlationId }: { version: number; correlationId: number },
    request: InferInput<Q>,
  ): Uint8Array {
    const codec = codecFor(api.request, version);
    const sizeBytes = OVERHEAD_BYTES + codec.recordBytes(request);
    const lent = sizeBytes > OVERHEAD_BYTES
      ? this.#options.requestMemory?.take(sizeBytes).buffer as
        | ArrayBuffer
        | undefined
      : undefined;
    const writer = new Writer(
      lent === undefined ? new Uint8Array(sizeBytes) : new Uint8Array(lent),
    );
    writer.int32(0);
    encodeRequestHeader(writer, {
      apiKey: api.key,
      apiVersion: version,
      correlationId,
      clientId: this.#options.clientId,
    });
    try {
      codec.encode(writer, request);
    } catch (error) {
      if (!(error instanceof AbsentFieldError)) throw error;
      if (error.since === undefined) throw error;
      throw tooOld(this, api.request, {
        versionMin: error.since,
        purpose: fieldPurposes[error.field] ?? `take ${error.field}`,
      });
    }
    writer.patchInt32(0, writer.position - FRAME_PREFIX_BYTES);
    return writer.written();
  }

  #write(frame: Uint8Array): void {
    this.#idleTimer.noteUse();
    this.#sink.write(frame);
  }

  #closedByBroker(): HostError {
    return new HostError(
      "reset",
      `the broker closed the connection${this.#closeHint()}`,
    );
  }

  #closeHint(): string {
    if (this.#exceededLimit !== "") {
      return ` at its connection limit: ${this.#exceededLimit}; an administrator can find the cause with kq client list`;
    }
    if (this.#responseCount > 1) return "";
    if (this.#responseCount === 1) return CLOSED_EARLY;
    return this.#options.tls ? CLOSED_AFTER_HANDSHAKE : CLOSED_AT_ONCE;
  }

  async #readAll(): Promise<void> {
    try {
      for (;;) {
        const frame = this.#frames.take() ?? await this.#frames.next();
        if (frame === null) throw this.#closedByBroker();
        this.#respond(frame);
      }
    } catch (error) {
      this.#fail(error);
    }
  }

  #respond(frame: Uint8Array): void {
    const pending = this.#inFlight[0];
    const api = pending?.api;
    if (api === null) {
      this.#frames.allowsEmpty = false;
      return this.#settle(pending, frame);
    }
    const reader = new Reader(frame);
    const correlationId = reader.int32();
    if (api === undefined || pending.correlationId !== correlationId) {
      throw new KafkaError(
        "NETWORK_EXCEPTION",
        `${this.address} answered request ${correlationId} out of turn`,
      );
    }
    reader.position = 0;
    let response: unknown;
    try {
      decodeResponseHeader(reader, {
        apiKey: api.key,
        apiVersion: pending.version,
      });
      response = decodeBody(api, pending.version, reader);
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      throw new KafkaError(
        "CORRUPT_MESSAGE",
        `${this.address} sent a response to ${api.name} v${pending.version} ` +
          `that cannot be decoded: ${reason}`,
      );
    }
    this.#settle(pending, response);
  }

  #settle(pending: Pending, response: unknown): void {
    this.#responseCount++;
    this.#inFlight.shift();
    this.#confirmedCount = pending.oneWayCount;
    if (pending.api?.key !== API_VERSIONS_KEY) this.#idleTimer.noteUse();
    pending.resolve(response);
    this.#startHeld();
  }

  #startHeld(): void {
    while (this.#held.length > 0 && this.#mayStart()) this.#held.shift()!();
  }

  #timedOut(pending: Pending): void {
    this.#fail(
      new KafkaError(
        "REQUEST_TIMED_OUT",
        `${this.address} did not answer ${nameOf(pending)} within ${
          Math.round(pending.timeoutMs)
        } ms${pending.isRestOfTimeout ? ", the rest of the timeout" : ""}`,
      ),
    );
  }

  /** Closes the connection; only the first reason is reported. */
  #fail(error: unknown): void {
    if (this.#closedBecause !== null) return;
    // A close right after the TLS handshake may reach the first write, or arrive as a reset.
    const isRejected = this.#options.tls && this.#responseCount === 0 &&
      error instanceof HostError && error.kind === "reset";
    const reason = error instanceof Error ? error : new Error(String(error));
    this.#closedBecause = isRejected ? this.#closedByBroker() : reason;
    this.#cancelCheck();
    this.#idleTimer.stop();
    this.#cancelLoginTimer();
    // Records with acks=0 already count as sent, so they keep their chance to arrive.
    if (this.#inFlight.length > 0 && !this.hasUnconfirmed) {
      this.#connection.abort?.();
    }
    this.#connection.close();
    this.#lostApis = this.pendingApis;
    for (const pending of this.#inFlight.splice(0)) {
      pending.reject(this.#lost({ name: nameOf(pending) }));
    }
    for (const start of this.#held.splice(0)) start();
    for (const run of this.#onClose.splice(0)) run(this.#closedBecause);
  }

  /** The error for a request whose connection has closed. */
  #lost(api: { readonly name: string }): KafkaError {
    const reason = this.#closedBecause;
    if (reason instanceof KafkaError) return reason;
    return new KafkaError(
      "NETWORK_EXCEPTION",
      `Lost ${this.address} before it answered ${api.name}: ${
        reason?.message ?? "closed"
      }`,
    );
  }
}

function nameOf({ api }: Pending): string {
  return api?.name ?? "a SASL token";
}

function decodeBody(api: Exchange, version: number, reader: Reader): unknown {
  if (api.key === API_VERSIONS_KEY && version > 0) {
    // A broker that does not support the version responds in the oldest one.
    const errorCode = reader.int16();
    reader.position -= 2;
    if (errorCode === UNSUPPORTED_VERSION_CODE) {
      return codecFor(api.response, 0).decode(reader);
    }
  }
  return codecFor(api.response, version).decode(reader);
}

const API_VERSIONS_KEY = 18;
const UNSUPPORTED_VERSION_CODE = 35;

/** `host:port`, with brackets around an IPv6 address. */
export function formatAddress({ host, port }: Address): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

/** A request that has a response has been sent completely. */
function thenGiving<T>(
  resolve: (response: T) => void,
  memory: FrameMemory,
  frame: Uint8Array,
) {
  return (response: T) => {
    memory.give(frame);
    resolve(response);
  };
}
