// The users of a broker's REST server. They reach the cluster as the console's commands do: through a
// listener, with their own credentials. So they can do no more than with a Kafka client.

import { encodeUtf8, NO_BYTES } from "../../../platform/base/bytes.ts";
import { hostOf } from "../../../platform/base/peer_host.ts";
import type { HttpExchange } from "../../../platform/host/http.ts";
import { HttpStatusError } from "../../../platform/http/http_reply.ts";
import type { HttpRequest } from "../../../platform/http/http_request.ts";
import {
  passwordLogin,
  tokenLogin,
} from "../../../platform/security/sasl/own_login.ts";
import {
  type Registry,
  RegistryError,
  type SchemaJson,
  SCHEMAS_TOPIC,
} from "../../../processing/schemas/registry/registry.ts";
import type { RegistryUser } from "../../../processing/schemas/registry/registry_server.ts";
import type { Served } from "../../api/feature.ts";
import { Authorizer } from "../../auth/authorizer.ts";
import {
  type HttpUser,
  type HttpUsers,
  takesTokens,
} from "../../auth/http_users.ts";
import { advertised, httpUsersOf } from "../../monitor/guarded_routes.ts";
import { waysIn } from "../console/broker_listeners.ts";
import { trustSettings, wayInOf } from "../console/way_in.ts";
import type { BrokerRegistry } from "../validation/broker_registry.ts";
import { BrokerSchemas } from "../validation/broker_schemas.ts";
import { registryUser } from "../validation/registry_access.ts";
import type { CallerConnection, RestCaller } from "./contract.ts";

const AUTHORIZERS_MAX = 1000;
const NO_QUERY = new URLSearchParams();

export class BrokerCallers {
  readonly #users: HttpUsers;
  /** By address and principal. Each caches its decisions, and logs a denial once. */
  readonly #authorizers = new Map<string, Authorizer>();

  constructor(private readonly served: Served) {
    this.#users = httpUsersOf(served);
  }

  hostNames(): string[] {
    return [
      ...advertised(this.served).map(({ host }) => host),
      ...this.served.broker.config["http.host.names"],
    ];
  }

  async registry(): Promise<Registry | null> {
    const { config, cluster } = this.served.broker;
    const hasSchemas = config["confluent.schema.registry.url"] ||
      cluster.image.topics.has(SCHEMAS_TOPIC);
    if (!hasSchemas) return null;
    const { external, registry } = await this.#brokerRegistry();
    return external ?? registry;
  }

  /** @throws {HttpStatusError} If the request has no valid credentials, and needs them. */
  async authenticate(exchange: HttpExchange): Promise<RestCaller> {
    const { method, path, peer = "" } = exchange;
    const header = exchange.header("authorization");
    const request: HttpRequest = {
      method,
      path,
      peer,
      query: NO_QUERY,
      headers: new Map(header === null ? [] : [["authorization", header]]),
      body: NO_BYTES,
    };
    const user = await this.#users.of(request);
    if (user === null && this.#users.logins.length > 0) {
      throw new HttpStatusError(
        401,
        "authenticate as a user of the cluster, with HTTP Basic or a bearer token",
      );
    }
    const principal = `User:${user?.name ?? "ANONYMOUS"}`;
    const peerHost = hostOf(peer);
    const authorizer = this.#authorizerOf(principal, peerHost);
    return {
      id: user === null ? "" : `${user.way.mechanism} ${header}`,
      name: principal,
      connection: () => this.#connectionOf(user),
      verify: () => this.#users.of(request),
      // A list of topics leaves out what the user may not describe, which is no denial to log.
      may: (operation, type, name) =>
        operation === "Describe"
          ? authorizer.sees(operation, type, name)
          : authorizer.may(operation, type, name),
      register: (topic, subject, schema) =>
        this.#register(
          registryUser(this.served.broker, principal, peerHost),
          { topic, subject, schema },
        ),
    };
  }

  #authorizerOf(principal: string, peerHost: string): Authorizer {
    const key = `${peerHost} ${principal}`;
    let authorizer = this.#authorizers.get(key);
    if (authorizer === undefined) {
      if (this.#authorizers.size >= AUTHORIZERS_MAX) this.#authorizers.clear();
      const who = { principal, peerHost, clientId: "kq-rest" };
      authorizer = new Authorizer(this.served.broker, who);
      this.#authorizers.set(key, authorizer);
    }
    return authorizer;
  }

  #connectionOf(user: HttpUser | null): CallerConnection {
    const way = wayInOf(waysIn(this.served), user);
    if (way === undefined) {
      throw new HttpStatusError(
        403,
        "the broker requires mTLS or unsecured tokens, which its REST server does not support; add a listener with SCRAM, PLAIN or signed tokens",
      );
    }
    const config = new Map([
      ["bootstrap.servers", way.address],
      ["security.protocol", way.securityProtocol],
      ...trustSettings(way),
    ]);
    if (user === null) return { config };
    const { name, secret, way: { mechanism } } = user;
    const login = takesTokens(user.way) ? tokenLogin(secret) : passwordLogin({
      mechanism,
      user: name,
      password: secret,
      isToken: false,
    });
    return { config, login };
  }

  /** A schema that the subject has already needs no permission, as `schema.registry.writers` may deny it. */
  async #register(
    user: RegistryUser,
    { topic, subject, schema }: {
      topic: string;
      subject: string;
      schema: SchemaJson;
    },
  ): Promise<number> {
    const registry = await this.#brokerRegistry();
    const { external } = registry;
    if (external !== null) {
      await user.require("WRITE", topic);
      return await external.register(subject, schema);
    }
    const post = (path: string) => postSchema(registry, user, path, schema);
    return await post(`/subjects/${subject}`).catch((error) => {
      const isNew = error instanceof RegistryError &&
        Math.floor(error.code / 100) === 404;
      if (!isNew) throw error;
      return post(`/subjects/${subject}/versions`);
    });
  }

  #brokerRegistry(): Promise<BrokerRegistry> {
    return this.served.broker.features.get(BrokerSchemas).registry();
  }
}

/** Uses the registry's own routes, which apply the user's permissions and limits, and audit a change. */
async function postSchema(
  registry: BrokerRegistry,
  user: RegistryUser,
  path: string,
  schema: SchemaJson,
): Promise<number> {
  let response = "";
  await registry.respond({
    method: "POST",
    path,
    query: "",
    header: () => null,
    body: ReadableStream.from([encodeUtf8(JSON.stringify(schema))]),
    gone: new AbortController().signal,
    begin: () => {},
    write: (text) => Promise.resolve(void (response += text)),
    end: () => {},
  }, user);
  return JSON.parse(response).id;
}
