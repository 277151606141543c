// The schema registry inside a broker: its REST API with the broker's users and ACLs, and
// the registry that record validation queries.

import type { HttpListener } from "../../../platform/config/broker/http_listeners.ts";
import { addressOf, type HttpUsers } from "../../auth/http_users.ts";
import { wayInOf } from "../console/way_in.ts";
import { parseTopicPattern } from "../../../coordinators/groups/consumer/topic_pattern.ts";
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
import { SchemaError, shortened } from "../../../processing/schemas/errors.ts";
import { HttpRegistry } from "../../../processing/schemas/registry/http_registry.ts";
import { LogRegistry } from "../../../processing/schemas/registry/log_registry.ts";
import {
  type Registry,
  SCHEMAS_TOPIC,
} from "../../../processing/schemas/registry/registry.ts";
import { RegistryError } from "../../../processing/schemas/registry/registry_rules.ts";
import {
  type RegistryUser,
  serveRegistry,
} from "../../../processing/schemas/registry/registry_server.ts";
import { SubjectValidators } from "../../../processing/schemas/registry/subject_validators.ts";
import type { LinearPattern } from "../../../processing/schemas/schema.ts";
import { tlsClientOf } from "../../../platform/security/tls/client_tls.ts";
import { advertised, httpUsersOf } from "../../monitor/guarded_routes.ts";
import { SchemasTopic } from "./schemas_topic.ts";
import { validateRecords } from "./validate_records.ts";
import type { Served } from "../../api/feature.ts";
import type { RecordsToReview } from "../../append/admission.ts";
import { waysIn } from "../console/broker_listeners.ts";
import { parseHttpUrls } from "../../../platform/base/http_urls.ts";
import { registryUser } from "./registry_access.ts";

export class BrokerRegistry {
  readonly #users: HttpUsers;
  readonly #topic: SchemasTopic;
  readonly registry: LogRegistry;
  /** The parsed schemas of one incarnation of `_schemas`. */
  #cache:
    | { readonly topicId: string; readonly validators: SubjectValidators }
    | null = null;

  constructor(
    private readonly served: Served,
  ) {
    const { broker } = served;
    this.#topic = new SchemasTopic(served);
    this.registry = new LogRegistry(
      this.#topic,
      broker.host.clock,
      "BACKWARD",
      (line) => broker.logger(line),
      () => broker.config["schema.registry.max.schema.tokens"],
    );
    this.#users = httpUsersOf(served);
  }

  /** @returns The error to reject the records with, or `null` if they are valid. */
  validate(records: RecordsToReview): Promise<unknown> {
    const { clock } = this.served.broker.host;
    return validateRecords(records, this.#validators(), clock);
  }

  /** @throws {RegistryError} If the request has no valid credentials, and needs them. */
  async authenticate(exchange: HttpExchange): Promise<RegistryUser> {
    const { peer = "" } = exchange;
    const header = exchange.header("authorization");
    const user = await this.#users.of({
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
    return registryUser(this.served.broker, principal, addressOf(peer));
  }

  close(): void {
    this.#topic.close();
  }

  /** Starts from an empty cache if `_schemas` was recreated, because its ids are assigned again. */
  #validators(): SubjectValidators {
    const { cluster, host } = this.served.broker;
    const topicId = String(cluster.image.topics.get(SCHEMAS_TOPIC)?.topicId);
    if (this.#cache?.topicId !== topicId) {
      const validators = new SubjectValidators(
        this.#external() ?? this.registry,
        host.clock,
        { compilePattern },
      );
      this.#cache = { topicId, validators };
    }
    return this.#cache.validators;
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

/** JavaScript's own engine backtracks, so one record could block the broker for hours. */
function compilePattern(text: string): LinearPattern {
  // RE2 spells JavaScript's \u0041 as \x{0041}.
  const re2 = text.replace(
    /\\(?:u([\da-fA-F]{4})|.)/g,
    (escape, hex) => hex ? `\\x{${hex}}` : escape,
  );
  const parsed = parseTopicPattern(`(?s:.*)(?:${re2})(?s:.*)`);
  if (parsed.kind === "pattern") return parsed.pattern;
  throw new SchemaError(
    `the pattern ${shortened(text)} is not in RE2 syntax: ${parsed.reason}`,
  );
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
    tls: keys && {
      get identity() {
        return keys().identity;
      },
      get versions() {
        return keys().versions;
      },
    },
    hostNames: () => {
      const served = broker.served();
      return served === null ? [] : [
        ...advertised(served).map(({ host }) => host),
        ...served.broker.config["http.host.names"],
      ];
    },
    registry: async () => (await broker.registry()).registry,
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
