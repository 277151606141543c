// Authenticates requests: the name and password must be those of a cluster user, and
// the request does all its work over connections authenticated as that user. Those
// connections outlast a change of the password, so open requests are verified again.

import type { Clock } from "../../../platform/host/host.ts";
import {
  type BasicCredentials,
  basicCredentials,
  bearerToken,
} from "../../../platform/http/basic_credentials.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { SqlCluster } from "../cluster/cluster.ts";
import { RequestError } from "./requests.ts";

/** Connections are reused for this long; then the password is checked with the cluster again. */
const KEPT_MS = 30_000;
const SESSIONS_MAX = 1000;

export interface UserCluster extends SqlCluster {
  close(): Promise<void>;
}

/** A client with a user's credentials. `list` fails if the cluster rejects them. */
interface UserConnection {
  list(): Promise<unknown>;
  close(): Promise<void>;
}

interface Login<C> {
  readonly name: string;
  readonly credentials: BasicCredentials;
  readonly cluster: C;
}

interface Session<C> {
  readonly login: Promise<Login<C>>;
  /** Aborted with a `RequestError` when the cluster no longer accepts the password. */
  readonly revoked: AbortController;
  /** Stops the timer of the next verification. */
  cancel: () => void;
  requestCount: number;
}

export class Logins<C extends UserConnection = UserCluster> {
  readonly #connect: (user: string, password: string) => C;
  readonly #clock: Clock;
  readonly #sessions = new Map<string, Session<C>>();
  readonly #takesTokens: boolean;

  /** @param takesTokens A bearer token is then the password of a user whose name is empty. */
  constructor(
    connect: (user: string, password: string) => C,
    clock: Clock,
    takesTokens = false,
  ) {
    this.#takesTokens = takesTokens;
    this.#connect = connect;
    this.#clock = clock;
  }

  /**
   * @param use Gets a signal that is aborted within a minute after the password stops being valid.
   * @throws {RequestError} If the header names no user that the cluster accepts.
   */
  async as(
    header: string | null,
    use: (
      user: C,
      name: string,
      revoked: AbortSignal,
    ) => Promise<void>,
  ): Promise<void> {
    const key = header ?? "";
    const session = this.#sessions.get(key) ?? this.#open(key);
    session.requestCount++;
    try {
      const { cluster, name } = await session.login;
      await use(cluster, name, session.revoked.signal);
    } finally {
      const isLast = --session.requestCount === 0 &&
        this.#sessions.get(key) !== session;
      if (isLast) await closeSession(session);
    }
  }

  #open(header: string): Session<C> {
    if (this.#sessions.size >= SESSIONS_MAX) {
      throw new RequestError(
        "too many concurrent logins; retry later",
        42900,
      );
    }
    const token = this.#takesTokens ? bearerToken(header) : undefined;
    const candidates = token === undefined
      ? basicCredentials(header)
      : [{ user: "", password: token }];
    if (candidates.length === 0) {
      throw new RequestError(
        this.#takesTokens
          ? "authenticate as a user of the cluster, with HTTP Basic or a bearer token"
          : "log in as a user of the cluster, by HTTP Basic: kq sql -u USER, curl -u USER",
        40100,
      );
    }
    const login = this.#logIn(candidates).catch(async (error) => {
      await this.#forget(header);
      throw error;
    });
    const cancel = this.#clock.after(KEPT_MS, () => {
      void this.#forget(header);
      void this.#verify(session);
    });
    const session: Session<C> = {
      login,
      revoked: new AbortController(),
      cancel,
      requestCount: 0,
    };
    this.#sessions.set(header, session);
    return session;
  }

  /** Repeats while the session has open requests. An unreachable cluster ends none of them. */
  async #verify(session: Session<C>): Promise<void> {
    if (session.requestCount === 0) return;
    try {
      const { cluster } = await this.#logIn([
        (await session.login).credentials,
      ]);
      await cluster.close();
    } catch (error) {
      if (error instanceof RequestError) {
        return session.revoked.abort(
          new RequestError(
            (await session.login).name === ""
              ? "the request was ended, because its token is no longer accepted"
              : "the request was ended, because its user was deleted or has a new password; log in again",
            40100,
          ),
        );
      }
    }
    if (session.requestCount === 0) return;
    session.cancel = this.#clock.after(KEPT_MS, () => this.#verify(session));
  }

  async #logIn(candidates: readonly BasicCredentials[]): Promise<Login<C>> {
    for (const { user, password } of candidates) {
      const cluster = this.#connect(user, password);
      try {
        await cluster.list();
        return { name: user, credentials: { user, password }, cluster };
      } catch (error) {
        await cluster.close();
        const isRejected = error instanceof KafkaError &&
          error.errorName === "SASL_AUTHENTICATION_FAILED";
        if (!isRejected) throw error;
        if (user === "") {
          throw new RequestError("the token is not accepted", 40100);
        }
      }
    }
    throw new RequestError(
      "the cluster knows no such user and password; if the user has another SASL " +
        "mechanism than this server, start the server with --user-mechanism",
      40100,
    );
  }

  async #forget(header: string): Promise<void> {
    const session = this.#sessions.get(header);
    this.#sessions.delete(header);
    session?.cancel();
    if (session?.requestCount === 0) await closeSession(session);
  }

  async close(): Promise<void> {
    for (const header of this.#sessions.keys()) await this.#forget(header);
  }
}

/** A failed login has no connections left. */
function closeSession(
  { login, cancel }: Session<UserConnection>,
): Promise<void> {
  cancel();
  return login.then(({ cluster }) => cluster.close(), () => {});
}
