// Turns a request frame into its response: finds the API, decodes, calls the handler,
// encodes.
//
//   request:  int16 api key, int16 version, int32 correlation id, rest of the
//             header, body
//   answer:   int32 size, header with the correlation id, body
//
// Errors reach the client as an error code in the response. If that is impossible (an
// unknown API, a header that does not decode, a response without an error code), the
// connection is closed, as in Kafka.
//
// Source: Kafka protocol guide; observed: ApiVersions in a version too new is
// answered in version 0 with UNSUPPORTED_VERSION and the ranges (KIP-511).

import { AssertionError } from "../../platform/base/assert.ts";
import { readInt16, readInt32 } from "../../platform/base/big_endian.ts";
import { ERROR, stackOf } from "../../platform/base/logger.ts";
import type { ClusterImage } from "../../replication/metadata/cluster_image.ts";
import type { BufferPool } from "../../platform/rpc/buffer_pool.ts";
import { FrameError } from "../../platform/rpc/frame_reader.ts";
import { FRAME_PREFIX_BYTES } from "../../platform/rpc/frame_stream.ts";
import {
  type Completion,
  type FrameHandler,
  type Outcome,
  PendingReply,
  type Reply,
  type ServerConnection,
} from "../../platform/rpc/server_connection.ts";
import { codecFor } from "../../platform/wire/kafka/codec.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import { encodeResponseFrame } from "../../platform/wire/kafka/frames.ts";
import { decodeRequestHeader } from "../../platform/wire/kafka/headers.ts";
import {
  type ProduceRequest,
  produceRequest,
} from "../../platform/wire/kafka/messages/produce.ts";
import type { MessageSchema } from "../../platform/wire/kafka/schema.ts";
import { DecodeError, type Reader } from "../../platform/wire/reader.ts";
import {
  copiedSize,
  type LeftOut,
  recordSize,
} from "../../platform/wire/writer.ts";
import type { Broker } from "../api/broker.ts";
import type {
  ClientConnection,
  RequestContext,
  ServedApi,
} from "../api/context.ts";
import type { Failure } from "../common/error_response.ts";
import { failureOf } from "../common/error_response.ts";
import type { ListenerTls } from "../auth/listener_tls.ts";
import {
  ANONYMOUS,
  type SaslAuthenticator,
} from "../auth/sasl_authenticator.ts";
import type { SaslListeners } from "../auth/sasl_listeners.ts";
import { type TopicIdMapping, topicIdMapping } from "./topic_ids.ts";
import { produceOrder } from "../api/request_order.ts";
import { RequestWatch } from "../monitor/request_watch.ts";
import { Authorizer } from "../auth/authorizer.ts";
import {
  isLimited,
  isOfFollower,
  waitAfter,
} from "../quotas/client_throttle.ts";
import { apiKeys } from "../../platform/wire/kafka/api_keys.ts";
import {
  ALLOW_ALL,
  isBrokerTraffic,
  isWrittenByBrokers,
} from "../auth/broker_traffic.ts";
import { requestReader } from "./request_limits.ts";

/** API key, version and correlation id: what every header starts with. */
const HEADER_START_BYTES = 8;

/** Room for all of a response but its record data; most need less. */
const BODY_ESTIMATE_BYTES = 2048;

type KeyedSchema = MessageSchema & { readonly key: number };

/** What the broker knows of a connection while it lasts. */
export class BrokerConnection implements ClientConnection {
  /** Of the latest request. This and the totals are for `kq client list`. */
  clientId = "";
  requestCount = 0;
  bytesIn = 0;
  bytesOut = 0;
  readonly firstRequestMs: number;
  clientSoftwareName = "";
  clientSoftwareVersion = "";
  readonly login: SaslAuthenticator | null;
  readonly authorizer: Authorizer;
  /** By its certificate, where the listener goes by that. */
  readonly #certified: string;
  readonly #connection: ServerConnection;

  constructor(
    connection: ServerConnection,
    login: SaslAuthenticator | null,
    certified: string | null,
    broker: Broker,
  ) {
    this.#connection = connection;
    this.firstRequestMs = connection.beganMs;
    this.login = login;
    this.#certified = certified ?? ANONYMOUS;
    this.authorizer = new Authorizer(broker, this);
  }

  get principal(): string {
    return this.login === null ? this.#certified : this.login.principal;
  }

  get id(): number {
    return this.#connection.id;
  }
  get peer(): string {
    return this.#connection.peer;
  }
  get peerHost(): string {
    return this.#connection.peerHost;
  }
  get listenerName(): string {
    return this.#connection.listenerName;
  }
  /** Whether responses may leave out what is sent from files. */
  get sendsFiles(): boolean {
    return this.#connection.sendsFiles;
  }
  get receivedMs(): number {
    return this.#connection.receivedMs;
  }
  get beganMs(): number {
    return this.#connection.beganMs;
  }
  get isOpen(): boolean {
    return this.#connection.isOpen;
  }
  get isReading(): boolean {
    return this.#connection.isReading;
  }
  get closed(): Promise<void> {
    return this.#connection.closed;
  }
  close(reason: string): void {
    this.#connection.close(reason);
  }
  quiet(delayMs: number): void {
    this.#connection.quiet(delayMs);
  }

  holdUntil(settled: Promise<unknown>): void {
    this.#connection.holdUntil(settled);
  }
}

interface DispatchOptions {
  readonly broker: Broker;
  readonly apis: readonly ServedApi[];
  readonly logins: Pick<SaslListeners, "begin">;
  readonly certificates: Pick<ListenerTls, "principalOf">;
  /** The pool for response buffers, which are returned once they are sent. */
  readonly pool: () => BufferPool;
}

/** Makes what serves the frames of all connections. */
export function dispatcher(options: DispatchOptions): FrameHandler {
  const byKey = new Map(options.apis.map((api) => [api.key, api]));
  return (frame, connection) => {
    const client = attached(connection, options);
    const verdict = client.login?.judge(frame) ?? "serve";
    if (verdict === "token") return respondBare(client.login!, frame);
    const call = new Call(options, client, frame, byKey);
    if (verdict === "serve") return call.run();
    const rejection = Promise.resolve(call.rejectUnauthenticated());
    const reason = "it sent another request during authentication";
    return new PendingReply(
      rejection.finally(() => connection.finish(reason)),
      false,
    );
  };
}

/** A token without Kafka's header is answered by one. */
export function respondBare(
  login: SaslAuthenticator,
  token: Uint8Array,
): PendingReply {
  const response = login.respondBare(token).then((own) => {
    if (own === null) return null;
    const bytes = new Uint8Array(FRAME_PREFIX_BYTES + own.length);
    new DataView(bytes.buffer).setInt32(0, own.length);
    bytes.set(own, FRAME_PREFIX_BYTES);
    return { bytes, release: () => {} };
  });
  return new PendingReply(response, false);
}

/** One request on its way. */
class Call implements Completion {
  readonly #broker: Broker;
  readonly #pool: BufferPool;
  readonly #frame: Uint8Array;
  readonly #connection: BrokerConnection;
  readonly #api: ServedApi;
  #context: RequestContext;
  readonly #reader: Reader;
  readonly #watch: RequestWatch;
  /** When the work on it began, where it counts for a quota. */
  #beganMs: number | null;
  #busyMs = 0;
  /** The decoded request, while its handler waits. */
  #body: unknown = null;
  /** For a request that names topics by id, and the image that gave them their names. */
  #topicIds: TopicIdMapping | null = null;
  #image: ClusterImage | null = null;

  /** @throws {FrameError} If the API is unknown or the header does not decode. */
  constructor(
    options: DispatchOptions,
    connection: BrokerConnection,
    frame: Uint8Array,
    byKey: ReadonlyMap<number, ServedApi>,
  ) {
    this.#broker = options.broker;
    this.#pool = options.pool();
    this.#frame = frame;
    this.#connection = connection;
    if (frame.length < HEADER_START_BYTES) {
      throw this.#malformed(`a header of ${frame.length} bytes`);
    }
    const apiKey = frame[0] << 8 | frame[1];
    const api = byKey.get(apiKey);
    if (api === undefined) throw this.#malformed(`unknown api key ${apiKey}`);
    this.#api = api;
    this.#reader = requestReader(apiKey, frame);
    const apiVersion = readInt16(frame, 2);
    const isKnown = apiVersion >= 0 && apiVersion <= api.request.versions[1];
    const clientId = isKnown ? this.#readHeader() : null;
    const isFromBroker = isBrokerTraffic(
      apiKey,
      clientId,
      connection.authorizer,
    );
    this.#beganMs = !isFromBroker && isLimited(api, options.broker.quotas)
      ? options.broker.host.clock.monotonicMs()
      : null;
    this.#context = {
      broker: options.broker,
      connection,
      authorizer: isFromBroker ? ALLOW_ALL : connection.authorizer,
      apiKey,
      apiVersion,
      correlationId: readInt32(frame, 4),
      clientId,
      isFromBroker,
    };
    connection.clientId = this.#context.clientId ?? "";
    connection.requestCount++;
    connection.bytesIn += FRAME_PREFIX_BYTES + frame.length;
    this.#watch = new RequestWatch(
      api,
      this.#context,
      connection,
      frame.length,
    );
  }

  /** Any other request than Produce must see what its connection has produced before it. */
  run(): Outcome {
    const appended = this.#api.key === produceRequest.key
      ? undefined
      : produceOrder.pending(this.#connection);
    if (appended === undefined) return this.#start();
    const reply = appended.then(() => {
      this.#beganMs &&= this.#broker.host.clock.monotonicMs();
      const outcome = this.#start();
      return outcome instanceof PendingReply ? outcome.respond() : outcome;
    });
    return new PendingReply(reply, false);
  }

  #start(): Outcome {
    const { minVersion, maxVersion, key, request } = this.#api;
    const { apiVersion } = this.#context;
    if (apiVersion < minVersion || apiVersion > maxVersion) {
      return this.#rejectVersion();
    }
    let body: unknown;
    try {
      // Bytes after the body are ignored, as in Kafka: librdkafka and kafka-go send some.
      body = codecFor(request, apiVersion).decode(this.#reader);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#broker.metrics.malformedRequests++;
      this.#broker.logger(
        `Rejected a request from ${this.#context.connection.peer}: ` +
          `${error.message}`,
      );
      return this.#reject(
        { errorCode: ErrorCode.INVALID_REQUEST, errorMessage: error.message },
        null,
        `a ${request.name} (key ${key}) that does not decode`,
      );
    }
    this.#topicIds = topicIdMapping(key, apiVersion);
    if (this.#topicIds !== null) {
      this.#image = this.#broker.cluster.image;
      this.#topicIds.addNames(body as never, this.#image);
    }
    if (this.#context.isFromBroker && key === produceRequest.key) {
      this.#checkBrokerProduce(body as ProduceRequest);
    }
    this.#watch.decoded(body);
    return this.#serve(body);
  }

  /** ACLs and quotas apply if the request names a topic that brokers do not write. */
  #checkBrokerProduce({ topicData }: ProduceRequest): void {
    const { cluster: { image }, quotas, host } = this.#broker;
    if (topicData.every(({ name }) => isWrittenByBrokers(name, image))) return;
    const { authorizer } = this.#connection;
    this.#context = { ...this.#context, authorizer, isFromBroker: false };
    if (isLimited(this.#api, quotas)) this.#beganMs = host.clock.monotonicMs();
  }

  /** The response for a client that must finish authenticating first. */
  rejectUnauthenticated(): Reply | null {
    const errorMessage = "The connection is not authenticated yet";
    const failure = { errorCode: ErrorCode.ILLEGAL_SASL_STATE, errorMessage };
    const { minVersion, maxVersion, request } = this.#api;
    const { apiVersion } = this.#context;
    if (apiVersion < minVersion || apiVersion > maxVersion) {
      throw new FrameError(errorMessage);
    }
    try {
      // Many answers have a place for an error only in what was asked for.
      const body = codecFor(request, apiVersion).decode(this.#reader);
      return this.#reject(failure, body, errorMessage);
    } catch (error) {
      throw error instanceof DecodeError ? new FrameError(errorMessage) : error;
    }
  }

  #serve(body: unknown): Outcome {
    try {
      this.#api.checkPermissions(body, this.#context.authorizer);
      const response = this.#api.handle(body, this.#context);
      if (response instanceof Promise) {
        this.#noteBusy();
        this.#body = body;
        this.#watch.beginWaiting();
        return new PendingReply(response, this.#api.letsNextStart, this);
      }
      return this.#respond(response, body);
    } catch (error) {
      return this.#fail(error, body);
    }
  }

  complete(response: unknown): Reply | null {
    this.#watch.endWaiting();
    if (!this.#connection.isOpen) return null;
    try {
      return this.#respond(response, this.#body);
    } catch (error) {
      return this.#fail(error, this.#body);
    }
  }

  recover(error: unknown): Reply | null {
    this.#watch.endWaiting();
    return this.#fail(error, this.#body);
  }

  #noteBusy(): void {
    if (this.#beganMs === null) return;
    this.#busyMs = this.#broker.host.clock.monotonicMs() - this.#beganMs;
  }

  /** The response, with how long the client has to wait after it. */
  #respond(response: unknown, body: unknown): Reply | null {
    if (this.#beganMs === null || isOfFollower(this.#api, body)) {
      return response === null ? this.#noResponse() : this.#encode(response);
    }
    if (this.#busyMs === 0) this.#noteBusy();
    const waitMs = waitAfter(this.#api, this.#context, {
      requestBytes: this.#frame.length,
      responseBytes: response === null
        ? 0
        : codecFor(this.#api.response, this.#context.apiVersion)
          .recordBytes(response as never),
      busyMs: this.#busyMs + (this.#context.workerMs ?? 0),
      response,
    });
    if (waitMs > 0) this.#context.connection.quiet(waitMs);
    this.#watch.throttleMs = waitMs;
    if (response === null) return this.#noResponse();
    return this.#encode(
      waitMs > 0 ? { ...response as object, throttleTimeMs: waitMs } : response,
    );
  }

  /** The response for what a handler threw; throws again what no response can tell. */
  #fail(error: unknown, body: unknown): Reply | null {
    if (error instanceof FrameError || error instanceof AssertionError) {
      throw error;
    }
    const failure = failureOf(error);
    if (failure.errorCode === ErrorCode.UNKNOWN_SERVER_ERROR) {
      const { name } = this.#api.request;
      this.#broker.logger(`Failed to serve ${name}: ${stackOf(error)}`, ERROR);
    }
    return this.#reject(failure, body, failure.errorMessage);
  }

  #reject(failure: Failure, body: unknown, reason: string): Reply | null {
    const response = this.#api.failure(failure, body, this.#context);
    if (response === null) throw new FrameError(reason);
    try {
      return this.#encode(response);
    } catch (error) {
      // Its own fault: one client loses its connection by it, not all their broker.
      const { name } = this.#api.request;
      this.#broker.logger(`Failed to reject ${name}: ${stackOf(error)}`, ERROR);
      throw new FrameError(reason);
    }
  }

  #rejectVersion(): Reply | null {
    const { name, versions } = this.#api.request;
    const { apiVersion } = this.#context;
    const errorMessage =
      `${name} version ${apiVersion} is not supported, only ` +
      `${this.#api.minVersion} to ${this.#api.maxVersion}`;
    const isKnown = apiVersion >= versions[0] && apiVersion <= versions[1];
    if (!isKnown && this.#api.key !== apiKeys.ApiVersions) {
      throw this.#malformed(errorMessage);
    }
    const failure = {
      errorCode: ErrorCode.UNSUPPORTED_VERSION,
      errorMessage,
    };
    return this.#reject(failure, null, errorMessage);
  }

  #readHeader(): string | null {
    try {
      return decodeRequestHeader(this.#reader).clientId;
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      throw this.#malformed(`a header that does not decode: ${error.message}`);
    }
  }

  #malformed(reason: string): FrameError {
    this.#broker.metrics.malformedRequests++;
    return new FrameError(reason);
  }

  #noResponse(): null {
    this.#watch.onResponse(null);
    return null;
  }

  #encode(response: unknown): Reply {
    const { key, response: schema } = this.#api;
    const { apiVersion, correlationId } = this.#context;
    // ApiVersions is answered in version 0 where the client's is not served.
    const { minVersion, maxVersion } = this.#api;
    const isServed = apiVersion >= minVersion && apiVersion <= maxVersion;
    const version = isServed || key !== apiKeys.ApiVersions ? apiVersion : 0;
    const body = response as never;
    this.#topicIds?.addIds(body, this.#image!);
    const leftOut: LeftOut[] | undefined = this.#connection.sendsFiles
      ? []
      : undefined;
    const copiedBytes = codecFor(schema, version).recordBytes(
      body,
      leftOut === undefined ? recordSize : copiedSize,
    );
    const buffer = this.#pool.take(
      copiedBytes + BODY_ESTIMATE_BYTES,
    ) as Uint8Array<ArrayBuffer>;
    let bytes: Uint8Array;
    try {
      bytes = encodeResponseFrame(schema as KeyedSchema, {
        version,
        correlationId,
        body,
        buffer,
        leftOut,
      });
    } catch (error) {
      this.#pool.give(buffer);
      throw error;
    }
    this.#connection.bytesOut += FRAME_PREFIX_BYTES + readInt32(bytes, 0);
    const watch = this.#watch;
    watch.onResponse(response);
    if (bytes.buffer !== buffer.buffer) {
      this.#pool.give(buffer); // It was too small, and the writer has left it.
      return { bytes, leftOut, watch, release: () => {} };
    }
    return { bytes, leftOut, watch, release: () => this.#pool.give(buffer) };
  }
}

function attached(
  connection: ServerConnection,
  { logins, certificates, broker }: DispatchOptions,
): BrokerConnection {
  connection.attachment ??= new BrokerConnection(
    connection,
    logins.begin(connection),
    certificates.principalOf(connection),
    broker,
  );
  return connection.attachment as BrokerConnection;
}
