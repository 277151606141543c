// One client's view of a cluster: its brokers and topic metadata.
//
// It starts from `bootstrap.servers` and learns the rest from Metadata responses. Calls
// go to any broker, to the controller, or to a given broker. Transient failures are
// retried with exponential backoff until the deadline.
//
// Deadlines are times of the host's monotonic clock, in milliseconds.
//
// Source: Kafka protocol guide, "Network" and "Metadata API".

import { BROKER_ID_STEP } from "../platform/config/broker/machine_steps.ts";
import { withDeadline } from "../platform/host/deadline.ts";
import { backoffMs } from "../platform/base/backoff.ts";
import { type Address, type ClientHost } from "../platform/host/host.ts";
import {
  formatAddress,
  type KafkaConnection,
  type SendOptions,
} from "../platform/rpc/client.ts";
import { type Exchange, exchange } from "../platform/rpc/exchange.ts";
import type { AskedBroker } from "../platform/rpc/too_old.ts";
import { KafkaError } from "../platform/wire/kafka/errors.ts";
import {
  metadataRequest,
  metadataResponse,
} from "../platform/wire/kafka/messages/metadata.ts";
import type {
  Infer,
  InferInput,
  MessageSchema,
} from "../platform/wire/kafka/schema.ts";
import { BrokerPool, type Lane } from "./broker_pool.ts";
import { CHANGE_ADVICE, ROUTINE_APIS } from "./change_advice.ts";
import { type ChangeAttempts, trackChange } from "./change_attempts.ts";
import type { ApiName } from "../platform/wire/kafka/api_keys.ts";
import { type ClusterWait, ClusterWaits } from "./cluster_waits.ts";
import {
  asError,
  ClusterUnreachableError,
  errorOfCode,
  isNetworkFailure,
  isTransient,
} from "./client_error.ts";
import { type ClientSettings } from "./client_settings.ts";
import {
  type ClusterMetadata,
  type ClusterNode,
  type CurrentLeader,
  decodeMetadata,
  EMPTY_METADATA,
  mergeMetadata,
  type TopicPartition,
  withLeader,
} from "./metadata.ts";
import {
  type MetadataQuery,
  metadataRequestOf,
  metadataResponseOf,
} from "./metadata_call.ts";
import type { TunnelOptionNames } from "./tunnel.ts";
import { HostError } from "../platform/host/host.ts";
import { RequestLanes } from "./request_lanes.ts";
import { UnexpectedErrors } from "./unexpected_errors.ts";

/** A timer can fire this much before its time, because the runtime rounds and caches its clock. */
const TIMER_SLACK_MS = 20;

export const METADATA = exchange(metadataRequest, metadataResponse);

/** A request, or a function that builds it for the negotiated version. */
export type RequestFor<Q extends MessageSchema> =
  | InferInput<Q>
  | ((
    version: number,
    broker: AskedBroker,
  ) => InferInput<Q> | Promise<InferInput<Q>>);

/** Where a call may go, and until when. */
export interface CallOptions extends SendOptions {
  readonly deadlineMs: number;
  readonly lane?: Lane;
  /** Of the changing call that the request belongs to. Without it, a changing request is a call of its own. */
  readonly attempts?: ChangeAttempts;
}

interface AnyCallOptions<R extends MessageSchema> extends CallOptions {
  /** Whether a response is from a broker that has no metadata yet; the next broker is then tried. */
  readonly isTooEarly?: (response: Infer<R>) => boolean;
}

export class Cluster {
  readonly host: ClientHost;
  readonly settings: ClientSettings;
  readonly #pool: BrokerPool;
  /** Shuffled, so that clients do not all start at the same broker. */
  readonly #bootstrap: readonly Address[];
  /** What calls are waiting for, except calls that inherently wait for other clients. */
  readonly waits: ClusterWaits;
  readonly #unexpected: UnexpectedErrors;
  #metadata: ClusterMetadata = EMPTY_METADATA;
  #lastFailure: Error | null = null;
  #lanes: RequestLanes | null = null;
  #isClosed = false;

  constructor(host: ClientHost, settings: ClientSettings) {
    this.host = host;
    this.settings = settings;
    this.#pool = new BrokerPool(host, settings, () => this.#metadata);
    this.#unexpected = new UnexpectedErrors(host);
    this.waits = new ClusterWaits(host.clock);
    this.#bootstrap = shuffled(settings.bootstrap, host.random);
  }

  /** The current metadata; a new object after each change. */
  get metadata(): ClusterMetadata {
    return this.#metadata;
  }

  /** Why an attempt of `callAny` last failed, for a caller that stops waiting before that call ends. */
  get lastFailure(): Error | null {
    return this.#lastFailure;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** From now on, a slow request delays or fails only the requests of its own API. */
  isolateSlowRequests(): void {
    this.#lanes ??= new RequestLanes(this.host.clock);
  }

  /** For a client to which the flags `--connect-to` and `--proxy` do not apply. */
  setTunnelOptionNames(names: TunnelOptionNames): void {
    this.#pool.routes.optionNames = names;
  }

  /** The deadline for a call that starts now. */
  deadline(timeoutMs: number = this.settings.apiTimeoutMs): number {
    return this.host.clock.monotonicMs() + timeoutMs;
  }

  /**
   * Waits before a call is retried.
   *
   * @returns False if the deadline would pass first.
   */
  async pause(failureCount: number, deadlineMs: number): Promise<boolean> {
    const { clock, random } = this.host;
    const pauseMs = backoffMs(
      this.settings.retryBackoff,
      failureCount,
      random,
    );
    if (this.#isClosed || clock.monotonicMs() + pauseMs >= deadlineMs) {
      return false;
    }
    this.noteRetry(failureCount);
    await this.sleep(pauseMs);
    return !this.#isClosed;
  }

  /** Resolves early when the client closes. */
  async sleep(delayMs: number): Promise<void> {
    if (!this.#isClosed) await this.#pool.pending.sleep(delayMs);
  }

  /**
   * Lookups prefer open connections, and a broker that is cut off from its cluster keeps naming
   * itself as leader and coordinator, as do the other brokers of its node (`brokers.per.machine`).
   * So while most connections go to one node, repeated retries open a connection to another node.
   */
  noteRetry(retryCount: number): void {
    if (retryCount < SECOND_BROKER_RETRY_COUNT) return;
    const nodes = [...this.#metadata.nodes.values()];
    const open = nodes.filter((node) =>
      this.#pool.existing(node, "main") !== null
    );
    // Ids alone could match by chance.
    const nodeIdOf = ({ id, host }: ClusterNode): string =>
      `${host} ${id % BROKER_ID_STEP}`;
    const mainId = open.map(nodeIdOf).find((id, _, ids) =>
      2 * ids.filter((each) => each === id).length > ids.length
    );
    if (mainId === undefined) return;
    const others = nodes.filter((node) =>
      !open.includes(node) && nodeIdOf(node) !== mainId
    );
    if (others.length === 0) return;
    // A call that needs this broker reports its failure.
    this.#pool.connection(
      others[retryCount % others.length],
      "main",
      this.deadline(NEXT_BROKER_MS),
    ).catch(() => {});
  }

  /**
   * Sends a request to a broker by id, without retries.
   *
   * @throws {KafkaError} Also `BROKER_NOT_AVAILABLE` if no such broker is known.
   * @throws {HostError} If it cannot be reached.
   */
  async callNode<Q extends MessageSchema, R extends MessageSchema>(
    nodeId: number,
    api: Exchange<Q, R>,
    request: RequestFor<Q>,
    options: CallOptions,
  ): Promise<Infer<R>> {
    if (isUntrackedChange(api, options)) {
      return await this.#track((attempts) =>
        this.callNode(nodeId, api, request, { ...options, attempts })
      );
    }
    const node = this.#metadata.nodes.get(nodeId);
    const call = () =>
      this.#inLane(node, api.key, options, async (options) => {
        const connection = await this.connectionTo(nodeId, options);
        return await this.#send(connection, { api, request }, options);
      });
    // Members of groups wait for each other at the coordinator.
    if (options.lane === "group") return await call();
    const text = `broker ${nodeId} has not answered yet`;
    return await this.waits.during(text, call);
  }

  #track<T>(call: (attempts: ChangeAttempts) => Promise<T>): Promise<T> {
    return trackChange(
      this.host,
      async (attempts) => attempts.responseWithOutcome(await call(attempts)),
    );
  }

  #inLane<T>(
    address: Address | undefined,
    apiKey: number,
    options: CallOptions,
    send: (options: CallOptions) => Promise<T>,
  ): Promise<T> {
    const { lane, deadlineMs } = options;
    if (this.#lanes === null || address === undefined || lane !== undefined) {
      return send(options);
    }
    return this.#lanes.run(
      { address: formatAddress(address), apiKey, deadlineMs },
      (lane) => send({ ...options, lane }),
    );
  }

  /** An open connection to a broker that is known by id. */
  connectionTo(
    nodeId: number,
    options: { readonly deadlineMs: number; readonly lane?: Lane },
  ): Promise<KafkaConnection> {
    const node = this.#metadata.nodes.get(nodeId);
    if (node === undefined) {
      return Promise.reject(
        new KafkaError(
          "BROKER_NOT_AVAILABLE",
          `Broker ${nodeId} is not among the brokers that are up`,
        ),
      );
    }
    return this.#pool.connection(
      node,
      options.lane ?? "main",
      options.deadlineMs,
    );
  }

  /** The connection to a broker, if it is already open. */
  openConnectionTo(node: ClusterNode, lane: Lane): KafkaConnection | null {
    return this.#pool.existing(node, lane);
  }

  /**
   * Sends to any broker that responds, and tries the next if one is unreachable.
   *
   * @throws {ClusterUnreachableError} If none responded before the deadline.
   */
  callAny<Q extends MessageSchema, R extends MessageSchema>(
    api: Exchange<Q, R>,
    request: RequestFor<Q>,
    options: AnyCallOptions<R>,
  ): Promise<Infer<R>> {
    if (isUntrackedChange(api, options)) {
      return this.#track((attempts) =>
        this.callAny(api, request, { ...options, attempts })
      );
    }
    return this.waits.during(
      "",
      (wait) => this.#callAny({ api, request }, options, wait),
    );
  }

  async #callAny<Q extends MessageSchema, R extends MessageSchema>(
    call: { readonly api: Exchange<Q, R>; readonly request: RequestFor<Q> },
    options: AnyCallOptions<R>,
    wait: ClusterWait,
  ): Promise<Infer<R>> {
    const startMs = this.host.clock.monotonicMs();
    const tried = new Set<string>();
    let last: Error | null = null;
    for (let round = 1;; round++) {
      const candidates = this.#candidates();
      const connectMaxMs = candidates.length === 1 ? Infinity : Math.min(
        NEXT_BROKER_MS * round,
        (options.deadlineMs - startMs) / candidates.length,
      );
      for (const address of candidates) {
        if (this.host.clock.monotonicMs() >= options.deadlineMs) break;
        tried.add(formatAddress(address));
        if (last === null) {
          wait.text = `${formatAddress(address)} has not answered yet`;
        }
        try {
          const response = await this.#inLane(
            address,
            call.api.key,
            options,
            async (options) => {
              const connection = await this.#connect(
                address,
                options,
                connectMaxMs,
              );
              return await this.#send(connection, call, options);
            },
          );
          if (!options.isTooEarly?.(response)) return response;
          last = new Error(
            `${formatAddress(address)} has not received metadata from its ` +
              "controller yet",
          );
        } catch (error) {
          if (!isNetworkFailure(error) || this.#isClosed) throw error;
          // The last attempt is cut short by the deadline, and must not hide an earlier cause.
          const hasTimedOut = error instanceof HostError
            ? error.kind === "timedOut"
            : this.#pool.lateFailures.has(asError(error));
          const isCutShort = hasTimedOut &&
            this.host.clock.monotonicMs() >=
              options.deadlineMs - TIMER_SLACK_MS;
          if (last === null || !isCutShort) last = asError(error);
        }
        wait.text = last.message;
        this.#lastFailure = last;
      }
      if (await this.pause(round, options.deadlineMs)) continue;
      // Earlier steps of the caller, or a stalled process, may have used up the deadline.
      throw new ClusterUnreachableError(
        tried.size > 0 ? [...tried] : candidates.map(formatAddress),
        Math.max(0, options.deadlineMs - startMs),
        last ?? new Error(
          "the timeout expired before the request was sent; raise the " +
            "timeout, or check the load of this machine",
        ),
      );
    }
  }

  /**
   * Waits at most `waitMs`, so that a broker that hangs does not use up the deadline. The
   * attempt continues in the pool, so a later round still gets a slow connection.
   */
  #connect(
    address: Address,
    { lane = "main", deadlineMs }: CallOptions,
    waitMs: number,
  ): Promise<KafkaConnection> {
    const isOpen = this.#pool.existing(address, lane) !== null;
    const connecting = this.#pool.connection(address, lane, deadlineMs);
    if (isOpen || waitMs === Infinity) return connecting;
    const { clock } = this.host;
    const timeoutMs = Math.min(waitMs, deadlineMs - clock.monotonicMs());
    return withDeadline(clock, timeoutMs, connecting, () => {
      throw new HostError(
        "timedOut",
        `${formatAddress(address)} has not responded`,
      );
    });
  }

  /**
   * Sends a request to the controller, and follows it if it moves.
   *
   * @param options `errorCodes`: extracts a response's error codes, to see whether it
   *   came from the controller.
   */
  async callController<Q extends MessageSchema, R extends MessageSchema>(
    api: Exchange<Q, R>,
    request: RequestFor<Q>,
    options: CallOptions & {
      readonly errorCodes: (response: Infer<R>) => Iterable<number>;
    },
  ): Promise<Infer<R>> {
    if (isUntrackedChange(api, options)) {
      return await this.#track((attempts) =>
        this.callController(api, request, { ...options, attempts })
      );
    }
    for (let failureCount = 1;; failureCount++) {
      let failure: Error;
      try {
        if (!this.#metadata.nodes.has(this.#metadata.controllerId)) {
          await this.refreshNodes(options.deadlineMs);
        }
        const { controllerId } = this.#metadata;
        const response = await this.callNode(
          controllerId,
          api,
          request,
          options,
        );
        const misdirected = [...options.errorCodes(response)].find((code) =>
          code === NOT_CONTROLLER_CODE
        );
        if (misdirected === undefined) return response;
        failure = KafkaError.ofCode(
          NOT_CONTROLLER_CODE,
          `Broker ${controllerId} is not the controller any more`,
        );
      } catch (error) {
        const isGone = error instanceof KafkaError &&
          error.errorName === "BROKER_NOT_AVAILABLE";
        if (!isNetworkFailure(error) && !isGone) throw error;
        if (error instanceof ClusterUnreachableError) throw error;
        failure = asError(error);
      }
      if (!await this.pause(failureCount, options.deadlineMs)) throw failure;
      await this.refreshNodes(options.deadlineMs);
    }
  }

  /** Refreshes the list of brokers and the controller. */
  async refreshNodes(deadlineMs: number): Promise<void> {
    await this.fetchMetadata([], { deadlineMs });
  }

  /** Fetches the brokers unless they are known already. */
  async ensureNodes(deadlineMs: number): Promise<void> {
    if (this.#metadata.nodes.size === 0) await this.refreshNodes(deadlineMs);
  }

  /**
   * Fetches the metadata of topics, or of all (`null`), and merges it into the cache.
   *
   * @returns The raw response.
   */
  async fetchMetadata(
    topics: readonly string[] | null,
    options: CallOptions & {
      readonly allowAutoTopicCreation?: boolean;
      readonly includeAuthorizedOperations?: boolean;
      /** Selects the unrequested topics that stay cached; all by default. */
      readonly keep?: (topic: string) => boolean;
    },
  ): Promise<Infer<typeof metadataResponse>> {
    const query: MetadataQuery = {
      topics,
      allowAutoTopicCreation: options.allowAutoTopicCreation ?? false,
      includeAuthorizedOperations: options.includeAuthorizedOperations ?? false,
    };
    let version = -1;
    const reply = await this.callAny(METADATA, (spoken) => {
      version = spoken;
      return metadataRequestOf(query, spoken);
    }, {
      ...options,
      // Apache Kafka responds like this just after its start, and reports every topic as
      // missing.
      isTooEarly: ({ brokers, errorCode }) =>
        brokers.length === 0 && !isFinal(errorCode),
    });
    if (isFinal(reply.errorCode)) throw KafkaError.ofCode(reply.errorCode);
    const response = metadataResponseOf(query, version, reply);
    this.#metadata = mergeMetadata(
      this.#metadata,
      decodeMetadata(response),
      options.keep ?? (() => true),
    );
    return response;
  }

  /** Records the leader endpoints from a response; those brokers may have just come back. */
  noteNodes(nodes: readonly ClusterNode[]): void {
    if (nodes.length === 0) return;
    const all = new Map(this.#metadata.nodes);
    for (const node of nodes) all.set(node.id, node);
    this.#metadata = { ...this.#metadata, nodes: all };
  }

  /** Records the new leader of a partition that a broker has reported. */
  noteLeader(partition: TopicPartition, leader: CurrentLeader): void {
    this.#metadata = withLeader(this.#metadata, partition, leader);
  }

  /** Closes all connections; calls in progress fail. */
  close(): void {
    this.#isClosed = true;
    this.#pool.close();
  }

  /** The brokers to try, in order: idle open connections first, recent failures last. */
  #candidates(): Address[] {
    const nodes = shuffled(
      [...this.#metadata.nodes.values()],
      this.host.random,
    );
    const known = new Set(nodes.map(formatAddress));
    const rest = this.#bootstrap.filter((a) => !known.has(formatAddress(a)));
    const cost = (address: Address) => {
      const open = this.#pool.existing(address, "main");
      if (open !== null) return open.inFlightCount;
      return this.#pool.isResting(address, "main") ? 2e9 : 1e9;
    };
    return [...nodes, ...rest]
      .map((address) => ({ address, cost: cost(address) }))
      .sort((a, b) => a.cost - b.cost)
      .map(({ address }) => address);
  }

  #send<Q extends MessageSchema, R extends MessageSchema>(
    connection: KafkaConnection,
    call: { readonly api: Exchange<Q, R>; readonly request: RequestFor<Q> },
    options: CallOptions,
  ): Promise<Infer<R>> {
    const { api, request } = call;
    const version = connection.versionOf(api.request, options.versionMax);
    const send = (made: InferInput<Q>) => {
      const leftMs = options.deadlineMs - this.host.clock.monotonicMs();
      const timeoutMs = options.timeoutMs ?? this.settings.requestTimeoutMs;
      const { isOpen } = connection;
      const response = connection.send(api, made, {
        versionMax: options.versionMax,
        timeoutMs: Math.max(Math.min(timeoutMs, leftMs), 1),
        isRestOfTimeout: leftMs < timeoutMs,
      });
      if (isOpen) options.attempts?.watch(api.name, made, response);
      this.#unexpected.watch(api.name, connection.address, made, response);
      return response;
    };
    if (typeof request !== "function") return send(request);
    const made = request(version, connection);
    return made instanceof Promise ? made.then(send) : send(made);
  }
}

function isUntrackedChange(
  { name }: { readonly name: string },
  { attempts }: CallOptions,
): boolean {
  return attempts === undefined &&
    CHANGE_ADVICE[name as ApiName] !== undefined &&
    !ROUTINE_APIS.has(name);
}

/** With the default backoff, most failovers are over before this many retries. */
const SECOND_BROKER_RETRY_COUNT = 4;

const NOT_CONTROLLER_CODE = 41;

/** How long a call to any broker first waits for a connection before it tries the next broker. */
const NEXT_BROKER_MS = 2000;

/** Whether the error of a whole Metadata response ends the call. Otherwise the next address is tried. */
function isFinal(code: number): boolean {
  const error = errorOfCode(code);
  return error !== null && !isTransient(error) &&
    error.errorName !== "REBOOTSTRAP_REQUIRED";
}

function shuffled<T>(items: readonly T[], random: () => number): T[] {
  const copy = [...items];
  for (let i = copy.length - 1; i > 0; i--) {
    const j = Math.floor(random() * (i + 1));
    [copy[i], copy[j]] = [copy[j], copy[i]];
  }
  return copy;
}
