// The REST server: produce and consume over HTTP. It guards and authenticates each request, gives it
// memory and its user's Kafka client, and turns its errors into responses.

import type {
  RestCaller,
  RestOptions,
  RestService,
} from "../../broker/features/rest/contract.ts";
import { SECOND_MS } from "../../platform/base/units.ts";
import { type Address, sleep } from "../../platform/host/host.ts";
import type { HttpExchange, HttpServer } from "../../platform/host/http.ts";
import { joinHostPort } from "../../platform/host/node/connection.ts";
import { serveHttp } from "../../platform/host/node/http.ts";
import type { TlsServer } from "../../platform/host/tls/tls.ts";
import { JobTurn } from "../../platform/host/turns.ts";
import { type Site, siteViolation } from "../../platform/http/site_guard.ts";
import { WARN } from "../../platform/logging/logger.ts";
import { strimzi } from "../../platform/monitor/kafka_names.ts";
import type { MbeanRow } from "../../platform/monitor/mbean.ts";
import { mbeanSeries, sendMetrics } from "../../platform/monitor/prometheus.ts";
import { beginStream, errorEvent, wantsStream } from "./read_routes.ts";
import { RestResponse, type Stopping } from "./request.ts";
import { RequestMemory } from "./request_memory.ts";
import { RestError, restErrorOf } from "./rest_error.ts";
import { RestMetrics } from "./rest_metrics.ts";
import { RestSchemas } from "./rest_schemas.ts";
import { findRoute, serveRoute } from "./routes.ts";
import { UserClients } from "./user_clients.ts";

const CLEANUP_MS = 10 * SECOND_MS;
/** How long the requests in flight may take when the server stops. */
const DRAIN_MS = 5 * SECOND_MS;
const DRAIN_CHECK_MS = 20;

export class RestServer implements RestService {
  readonly #options: RestOptions;
  readonly #memory: RequestMemory;
  readonly #clients: UserClients;
  readonly #schemas: RestSchemas;
  readonly #metrics = new RestMetrics();
  readonly #servers: HttpServer[] = [];
  readonly #stopping: Stopping = { isStopping: false, readers: new Set() };
  #cancelCleanup = (): void => {};
  #warnedMs = -Infinity;

  constructor(options: RestOptions) {
    const { host, memoryBytes } = options;
    this.#options = options;
    this.#memory = new RequestMemory(memoryBytes, host.clock);
    this.#clients = new UserClients(host, memoryBytes);
    this.#schemas = new RestSchemas(options);
    this.#cleanUp();
  }

  async listen(
    address: Address,
    tls: (() => TlsServer) | null,
  ): Promise<string> {
    const { hostNames } = this.#options;
    const site: Site = {
      host: address.host,
      get names() {
        return hostNames();
      },
      usesTls: tls !== null,
    };
    const server = await serveHttp(
      address,
      (exchange) => this.respond(exchange, site),
      tls,
    );
    this.#servers.push(server);
    const bound = joinHostPort(address.host, server.address.port);
    return `${tls === null ? "http" : "https"}://${bound}`;
  }

  mbeans(): MbeanRow[] {
    return this.#metrics.rows(this.#memory, this.#clients);
  }

  async drain(): Promise<void> {
    const { clock } = this.#options.host;
    const deadlineMs = clock.monotonicMs() + DRAIN_MS;
    this.#beginStop();
    while (this.#memory.leaseCount > 0 && clock.monotonicMs() < deadlineMs) {
      await sleep(clock, DRAIN_CHECK_MS);
    }
  }

  async close(): Promise<void> {
    this.#beginStop();
    this.#cancelCleanup();
    const closed = this.#servers.splice(0).map((server) => server.close());
    this.#clients.closeAll();
    await Promise.all(closed);
  }

  #beginStop(): void {
    this.#stopping.isStopping = true;
    for (const end of this.#stopping.readers) end();
  }

  #cleanUp(): void {
    this.#memory.disconnectStalled();
    this.#clients.closeIdle();
    this.#cancelCleanup = this.#options.host.clock.after(
      CLEANUP_MS,
      () => this.#cleanUp(),
    );
  }

  /** Serves a request that has arrived at `site`. */
  async respond(exchange: HttpExchange, site: Site): Promise<void> {
    const origin = exchange.header("origin");
    const isListed = origin !== null && this.#options.origins.includes(origin);
    const response = new RestResponse(
      exchange,
      this.#metrics,
      isListed ? corsHeaders(origin) : null,
    );
    try {
      const violation = siteViolation(
        isListed ? asSameOrigin(exchange) : exchange,
        site,
      );
      if (violation !== null) {
        throw new RestError(
          403,
          violation.startsWith("Cross-origin")
            ? "a web page of another origin may not use this server; list the origin in rest.allowed.origins (--allow-origin)"
            : violation,
        );
      }
      if (isListed && exchange.method === "OPTIONS") {
        return sendPreflight(exchange, response);
      }
      this.#expectRunning();
      if (exchange.path === "/livez") return response.send(200, "{}");
      await this.#options.authenticate(
        exchange,
        (caller) => this.#serve(exchange, response, caller),
      );
    } catch (error) {
      this.#fail(exchange, response, error);
    }
  }

  #expectRunning(): void {
    if (!this.#stopping.isStopping) return;
    throw new RestError(503, "the server is stopping; retry later");
  }

  async #serve(
    exchange: HttpExchange,
    response: RestResponse,
    caller: RestCaller,
  ): Promise<void> {
    const { method, path } = exchange, { metrics, host } = this.#options;
    if (metrics !== undefined && method === "GET" && path === "/metrics") {
      const series = mbeanSeries(
        [...this.mbeans(), ...metrics],
        strimzi.naming,
      );
      return await sendMetrics(exchange, series, new JobTurn(host.clock));
    }
    const found = findRoute(method, path);
    // The server may have begun to stop during the authentication.
    this.#expectRunning();
    const client = this.#clients.acquire(caller);
    try {
      const lease = this.#memory.open(
        caller.name,
        () => exchange.disconnect!(),
      );
      try {
        await serveRoute({
          exchange,
          response,
          caller,
          client,
          lease,
          schemas: this.#schemas,
          metrics: this.#metrics,
          stopping: this.#stopping,
        }, found);
      } finally {
        this.#memory.close(lease);
      }
    } finally {
      this.#clients.release(client);
    }
  }

  #fail(exchange: HttpExchange, response: RestResponse, thrown: unknown): void {
    const error = restErrorOf(thrown), { status } = error;
    if (status === 500) this.#warn(exchange, error);
    if (exchange.gone.aborted) return;
    if (response.hasBegun) return exchange.end(errorEvent(error));
    // An EventSource gives up for good at any status other than 200.
    if (wantsStream(exchange) && error.isRetriable) {
      return exchange.end(beginStream(response) + errorEvent(error));
    }
    response.send(status, error.json, {
      ...status === 401 &&
        { "www-authenticate": 'Basic realm="kq", charset="UTF-8"' },
      ...status === 405 && { allow: error.details.allow },
      ...error.isRetriable && { "retry-after": `${error.retryAfterSeconds}` },
    });
  }

  /** At most one line per cleanup interval, because clients repeat their requests. */
  #warn({ method, path }: HttpExchange, { message }: RestError): void {
    const { host, logger } = this.#options;
    const nowMs = host.clock.monotonicMs();
    if (nowMs - this.#warnedMs < CLEANUP_MS) return;
    this.#warnedMs = nowMs;
    logger(`${method} ${JSON.stringify(path)} failed: ${message}`, WARN);
  }
}

function corsHeaders(origin: string): Record<string, string> {
  return {
    "access-control-allow-origin": origin,
    "access-control-allow-credentials": "true",
    "access-control-expose-headers": "retry-after",
  };
}

/** The Host check still applies to a listed origin. */
function asSameOrigin(
  { method, path, header }: HttpExchange,
): Parameters<typeof siteViolation>[0] {
  return {
    method,
    path,
    header: (name) =>
      name === "origin" || name === "sec-fetch-site" ? null : header(name),
  };
}

function sendPreflight(exchange: HttpExchange, response: RestResponse): void {
  response.begin(204, {
    "access-control-allow-methods": "GET, POST",
    "access-control-allow-headers":
      exchange.header("access-control-request-headers") ?? "",
    "access-control-max-age": "600",
  });
  exchange.end();
}
