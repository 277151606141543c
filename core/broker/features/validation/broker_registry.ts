// The schema registry inside a broker: its REST API with the broker's users and ACLs, and
// record validation. This part runs on the main thread; registry_service.ts has the rest.

import type { HttpListener } from "../../../platform/config/broker/http_listeners.ts";
import type { HttpUsers } from "../../auth/http_users.ts";
import { wayInOf } from "../console/way_in.ts";
import { HostError } from "../../../platform/host/host.ts";
import type {
  AskHttp,
  HttpExchange,
  HttpServer,
} from "../../../platform/host/http.ts";
import { joinHostPort } from "../../../platform/host/node/connection.ts";
import type { TlsServer } from "../../../platform/host/tls/tls.ts";
import { NO_BYTES } from "../../../platform/base/bytes.ts";
import { HttpStatusError } from "../../../platform/http/http_reply.ts";
import { httpClient } from "../../../platform/http/http_client.ts";
import { findRoute } from "../../../processing/schemas/registry/api_routes.ts";
import { auditFailure } from "../../../processing/schemas/registry/audit_change.ts";
import { HttpRegistry } from "../../../processing/schemas/registry/http_registry.ts";
import {
  type Registry,
  SCHEMAS_TOPIC,
} from "../../../processing/schemas/registry/registry.ts";
import { RegistryError } from "../../../processing/schemas/registry/registry_rules.ts";
import {
  auditedRequest,
  type RegistryUser,
  serveRegistry,
} from "../../../processing/schemas/registry/registry_server.ts";
import { tlsClientOf } from "../../../platform/security/tls/client_tls.ts";
import { advertised, httpUsersOf } from "../../monitor/guarded_routes.ts";
import { SchemasTopic } from "./schemas_topic.ts";
import {
  exceedsLimits,
  MAIN_THREAD_LIMITS,
  RecordValidator,
  rejectionOf,
  validationSettings,
} from "./validate_records.ts";
import {
  type BrokerMethods,
  memoryLimits,
  remoteRegistry,
  type SchemaOrigin,
  servedRegistry,
} from "./registry_calls.ts";
import { ServiceLink, ServiceLostError } from "./service_link.ts";
import type { Served } from "../../api/feature.ts";
import type { RecordsToReview } from "../../append/admission.ts";
import { waysIn } from "../console/broker_listeners.ts";
import { parseHttpUrls } from "../../../platform/base/http_urls.ts";
import { registryUser } from "./registry_access.ts";
import { hostOf } from "../../../platform/base/peer_host.ts";

interface OpenRequest {
  readonly exchange: HttpExchange;
  readonly user: RegistryUser;
  bodyBytes: number;
  body?: AsyncIterator<Uint8Array>;
  /** True from the authorization of a change until the thread has reported its result. */
  isChanging?: boolean;
}

export class BrokerRegistry {
  readonly #users: HttpUsers;
  readonly #topic: SchemasTopic;
  readonly #service: ServiceLink;
  readonly registry: Registry;
  /** The REST requests that the registry's thread is serving, by id. */
  readonly #requests = new Map<number, OpenRequest>();
  #lastRequestId = 0;
  readonly #limits: ReturnType<typeof memoryLimits>;
  #cache: {
    readonly origin: SchemaOrigin;
    readonly external: Registry | null;
    readonly validator: RecordValidator;
  } | null = null;

  constructor(
    private readonly served: Served,
  ) {
    const { host, logger } = served.broker;
    this.#limits = memoryLimits(host.threads?.serviceHeapBytes?.());
    this.#topic = new SchemasTopic(served);
    this.#service = new ServiceLink(host, this.#methods(), logger);
    this.registry = remoteRegistry((...args) =>
      this.#service.call("registry", ...args)
    );
    this.#users = httpUsersOf(served);
  }

  /** The registry of `confluent.schema.registry.url`, if that is set. */
  get external(): Registry | null {
    return this.#currentCache().external;
  }

  /** @returns The error to reject the records with, or `null` if they are valid. */
  async validate(records: RecordsToReview): Promise<unknown> {
    const { origin, validator } = this.#currentCache();
    const { principal, topic, config, bytes } = records;
    const error = await validator.validate(records);
    if (!exceedsLimits(error)) return error;
    try {
      this.#service.admit(principal);
      await this.#service.call("validate", origin, {
        principal,
        topic,
        config: validationSettings(config),
        bytes: new Uint8Array(bytes),
      });
      return null;
    } catch (error) {
      return rejectionOf(error);
    }
  }

  /** Serves a request of the REST API. */
  async respond(exchange: HttpExchange, user: RegistryUser): Promise<void> {
    const { method, path, query } = exchange;
    const { principal = "" } = user;
    this.#service.admit(principal);
    const accept = exchange.header("accept");
    const id = ++this.#lastRequestId;
    const request: OpenRequest = { exchange, user, bodyBytes: 0 };
    this.#requests.set(id, request);
    try {
      await this.#service.call("respond", id, {
        method,
        path,
        query,
        accept,
        principal,
      });
    } catch (error) {
      const isLost = request.isChanging && error instanceof ServiceLostError;
      if (isLost && user.audit) {
        const { parts } = findRoute(method, path)!;
        auditFailure(user.audit, auditedRequest(exchange, parts), error);
      }
      throw error;
    } finally {
      this.#requests.delete(id);
      void request.body?.return?.();
    }
    exchange.end();
  }

  /** @throws {RegistryError} If the request has no valid credentials, and needs them. */
  async authenticate(exchange: HttpExchange): Promise<RegistryUser> {
    const { peer = "" } = exchange;
    const header = exchange.header("authorization");
    const verify = () =>
      this.#users.of({
        ...exchange,
        peer,
        query: new URLSearchParams(),
        headers: new Map(header === null ? [] : [["authorization", header]]),
        body: NO_BYTES,
      }).catch((error) => {
        throw error instanceof HttpStatusError
          ? new RegistryError(error.status * 100, error.message)
          : error;
      });
    const user = await verify();
    if (user === null && this.#users.logins.length > 0) {
      throw new RegistryError(
        40100,
        "authenticate as a user of the cluster, with HTTP Basic or a bearer token",
      );
    }
    if (user === null && wayInOf(waysIn(this.served), null) === undefined) {
      throw new RegistryError(
        40300,
        "the broker requires mTLS or unsecured tokens, which its registry does not support; add a listener with SCRAM, PLAIN or signed tokens",
      );
    }
    const principal = `User:${user?.name ?? "ANONYMOUS"}`;
    return {
      ...registryUser(this.served.broker, principal, hostOf(peer)),
      verify: async () => void await verify(),
    };
  }

  close(): void {
    this.#service.close();
    this.#topic.close();
  }

  #methods(): BrokerMethods {
    const topic = this.#topic;
    const request = (id: number) => this.#requests.get(id)!;
    return {
      topicId: () => topic.topicId(),
      clusterId: () => topic.clusterId(),
      startOffset: () => topic.startOffset(),
      fetch: (offset) => topic.fetch(offset),
      append: (key, value) => topic.append(key, value),
      external: servedRegistry(() => this.#currentCache().external!),
      warn: (line) => this.served.broker.logger(line),
      readBody: async (id) => {
        const open = request(id);
        open.body ??= open.exchange.body[Symbol.asyncIterator]();
        const { done, value } = await open.body.next();
        if (done) return null;
        this.#countBody(open, value.length);
        return new Uint8Array(value);
      },
      async requireWrite(id, name) {
        const open = request(id);
        await open.user.require("WRITE", name);
        open.isChanging = true;
      },
      throttle: (id, sizeBytes) => request(id).user.throttle?.(sizeBytes),
      audit(id, change) {
        const open = request(id);
        open.isChanging = false;
        open.user.audit?.(change);
      },
      begin: (id, ...args) => request(id).exchange.begin(...args),
      write: (id, text) => request(id).exchange.write(text),
    };
  }

  /** @throws {RegistryError} If the principal's requests in flight hold too much memory. */
  #countBody(request: OpenRequest, sizeBytes: number): void {
    const { principal } = request.user;
    request.bodyBytes += sizeBytes;
    const totalBytes = this.#requests.values().reduce(
      (sum, { user, bodyBytes }) =>
        user.principal === principal ? sum + bodyBytes : sum,
      0,
    );
    if (totalBytes <= this.#limits.bodyBytes) return;
    request.bodyBytes = 0;
    throw new RegistryError(
      42900,
      `${principal} has too many large requests in flight; retry later`,
    );
  }

  /** Starts from an empty cache if `_schemas` was recreated. */
  #currentCache() {
    const { cluster, host } = this.served.broker;
    const topicId = String(cluster.image.topics.get(SCHEMAS_TOPIC)?.topicId);
    if (this.#cache?.origin.topicId !== topicId) {
      const external = this.#external();
      const origin = { topicId, isExternal: external !== null };
      const validator = new RecordValidator(
        (id, { principal }) => {
          this.#service.admit(principal);
          return this.#service.call("lookUp", origin, id, principal);
        },
        host.clock,
        MAIN_THREAD_LIMITS,
        this.#limits.cacheBytes,
      );
      this.#cache = { origin, external, validator };
    }
    return this.#cache;
  }

  #external(): Registry | null {
    const { host, config } = this.served.broker;
    const urls = parseHttpUrls(config["confluent.schema.registry.url"] ?? "");
    if (urls === null) return null;
    const [user, ...password] =
      config["confluent.basic.auth.user.info"]?.reveal().split(":") ?? [""];
    for (const url of urls) {
      url.username = encodeURIComponent(user);
      url.password = encodeURIComponent(password.join(":"));
    }
    const ask: AskHttp = async (request) =>
      await httpClient(host.net, await tlsClientOf(config, host))(request);
    return new HttpRegistry(urls, ask, host.clock);
  }
}

/** @throws {HostError} If the address cannot be bound. */
export async function listenAsRegistry(
  { host, port }: HttpListener,
  keys: (() => TlsServer) | null,
  broker: {
    readonly served: () => Served | null;
    readonly registry: () => Promise<BrokerRegistry>;
  },
): Promise<{ server: HttpServer; url: string }> {
  const server = await serveRegistry({
    address: { host, port },
    tls: keys,
    hostNames: () => {
      const served = broker.served();
      return served === null ? [] : [
        ...advertised(served).map(({ host }) => host),
        ...served.broker.config["http.host.names"],
      ];
    },
    respond: async (exchange, user) =>
      await (await broker.registry()).respond(exchange, user),
    authenticate: async (exchange, serve) => {
      if (broker.served() === null) {
        throw new RegistryError(50300, "the broker is starting; retry later");
      }
      await serve(await (await broker.registry()).authenticate(exchange));
    },
  }).catch((cause) => {
    if (!(cause instanceof HostError)) throw cause;
    throw new HostError(
      "other",
      `${cause.message}: change schema.registry.listeners or --registry-port`,
      { cause },
    );
  });
  const address = joinHostPort(host, server.address.port);
  return { server, url: `${keys ? "https" : "http"}://${address}` };
}
