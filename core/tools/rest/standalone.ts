// A REST server outside a broker. It verifies its users by connecting to the cluster as them, and
// reads and registers schemas as its own user.

import type {
  CallerConnection,
  RestCaller,
  RestOptions,
} from "../../broker/features/rest/contract.ts";
import { Cluster } from "../../client/cluster.ts";
import { MIB } from "../../platform/base/units.ts";
import { Secret } from "../../platform/config/secret.ts";
import type { Host } from "../../platform/host/host.ts";
import type { HttpExchange } from "../../platform/host/http.ts";
import { logAudit } from "../../platform/logging/audit.ts";
import type { Logger } from "../../platform/logging/logger.ts";
import {
  passwordLogin,
  tokenLogin,
} from "../../platform/security/sasl/own_login.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  type Registry,
  SCHEMAS_TOPIC,
} from "../../processing/schemas/registry/registry.ts";
import { TopicRegistry } from "../../processing/sql/registry/topic_registry.ts";
import { Logins } from "../../processing/sql/server/authentication.ts";
import type { SqlTopics } from "../sql_shell/topics.ts";
import { RestError } from "./rest_error.ts";
import { callerSettings } from "./user_clients.ts";

export const STANDALONE_MEMORY_BYTES: number = 256 * MIB;

interface StandaloneOptions {
  readonly host: Host;
  readonly logger: Logger;
  /** With the server's own credentials. */
  readonly topics: SqlTopics;
  readonly registry: Registry;
  /** The SASL mechanism of the users; `null` if all clients act as the server's user. */
  readonly mechanism: string | null;
}

/** A user whose credentials the cluster has accepted, or is about to be asked about. */
interface Candidate {
  readonly connection: CallerConnection;
  list(): Promise<void>;
  close(): Promise<void>;
}

export interface StandaloneAccess
  extends Pick<RestOptions, "authenticate" | "registry"> {
  close(): Promise<void>;
}

export function standaloneAccess(options: StandaloneOptions): StandaloneAccess {
  const { host, topics, registry, mechanism } = options;
  // An invalid producer setting stops the start, instead of failing each request.
  callerSettings({ config: topics.config }, STANDALONE_MEMORY_BYTES);
  const logins = mechanism === null ? null : new Logins<Candidate>(
    (user, password) => candidate(options, user, new Secret(password)),
    host.clock,
    true,
  );
  return {
    authenticate: (exchange, serve) => {
      const id = exchange.header("authorization") ?? "";
      return logins === null
        ? serve({
          id: "",
          name: "",
          connection: () => ({ config: topics.config }),
          verify: () => {},
          register: registering(options, exchange, "ANONYMOUS"),
        })
        : logins.as(id, ({ connection }, name, revoked) =>
          serve({
            id,
            // Only the brokers know the user of a token.
            name: name || id,
            connection: () => connection,
            verify: () => revoked.throwIfAborted(),
            register: registering(options, exchange, name || "(token)"),
          }));
    },
    registry: async () =>
      registry instanceof TopicRegistry &&
        await topics.topicId(SCHEMAS_TOPIC) === null
        ? null
        : registry,
    close: async () => await logins?.close(),
  };
}

/** @param user Empty for a token. */
function candidate(
  { host, topics, mechanism }: StandaloneOptions,
  user: string,
  secret: Secret,
): Candidate {
  // A cluster may accept unsecured tokens from its own network, which a client of this server may be outside of.
  if (user === "" && secret.reveal().endsWith(".")) {
    throw new RestError(401, "the token is not signed");
  }
  if (user !== "" && mechanism === "OAUTHBEARER") {
    throw new RestError(
      401,
      "send a bearer token; for passwords, start the server with --user-mechanism",
    );
  }
  const connection = {
    config: topics.config,
    login: user === "" ? tokenLogin(secret) : passwordLogin({
      mechanism: mechanism!,
      user,
      password: secret,
      isToken: false,
    }),
  };
  return {
    connection,
    async list() {
      const { client } = callerSettings(connection, STANDALONE_MEMORY_BYTES);
      const cluster = new Cluster(host, client);
      try {
        await cluster.refreshNodes(cluster.deadline());
      } catch (error) {
        const takesNoTokens = user === "" && error instanceof KafkaError &&
          error.errorName === "UNSUPPORTED_SASL_MECHANISM";
        if (!takesNoTokens) throw error;
        throw new RestError(401, "the cluster takes no tokens; use HTTP Basic");
      } finally {
        cluster.close();
      }
    },
    close: () => Promise.resolve(),
  };
}

/** The brokers see only this server's principal, so its own log names the user. */
function registering(
  { registry, logger }: StandaloneOptions,
  exchange: HttpExchange,
  user: string,
): RestCaller["register"] {
  return async (_topic, subject, schema) => {
    const before = await registry.ids(subject);
    const id = await registry.register(subject, schema);
    if (before.includes(id)) return id;
    logAudit(logger, {
      principal: `User:${user}`,
      address: exchange.peer ?? null,
      client: null,
      action: "schema.register",
      resource: subject,
      after: { id: `${id}` },
      result: "ok",
    });
    return id;
  };
}
