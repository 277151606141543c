// Authenticates requests: the name and password must be those of a cluster user, and
// the request does all its work over connections authenticated as that user.

import { decodeBase64, decodeUtf8Lossy } from "../../../platform/base/bytes.ts";
import type { Clock } from "../../../platform/host/host.ts";
import type { SqlCluster } from "../cluster/cluster.ts";
import { RequestError } from "./requests.ts";

/** Connections are reused for this long; then the password is checked with the cluster again. */
const KEPT_MS = 30_000;
const SESSIONS_MAX = 1000;

export interface UserCluster extends SqlCluster {
  close(): Promise<void>;
}

interface Session {
  readonly cluster: UserCluster;
  readonly checked: Promise<unknown>;
  readonly cancel: () => void;
  requestCount: number;
}

export class Logins {
  readonly #connect: (user: string, password: string) => UserCluster;
  readonly #clock: Clock;
  readonly #sessions = new Map<string, Session>();

  constructor(
    connect: (user: string, password: string) => UserCluster,
    clock: Clock,
  ) {
    this.#connect = connect;
    this.#clock = clock;
  }

  /** @throws {RequestError} If the header names no user that the cluster accepts. */
  async as(
    header: string | null,
    use: (user: SqlCluster) => Promise<void>,
  ): Promise<void> {
    const key = header ?? "";
    const session = this.#sessions.get(key) ?? this.#open(key);
    session.requestCount++;
    try {
      await session.checked;
      await use(session.cluster);
    } finally {
      const isLast = --session.requestCount === 0 &&
        this.#sessions.get(key) !== session;
      if (isLast) await session.cluster.close();
    }
  }

  #open(header: string): Session {
    if (this.#sessions.size >= SESSIONS_MAX) {
      throw new RequestError(
        "too many concurrent logins; retry later",
        42900,
      );
    }
    const cluster = this.#connect(...credentialsOf(header));
    const checked = cluster.list().catch(async (error) => {
      await this.#forget(header);
      if (error.errorName !== "SASL_AUTHENTICATION_FAILED") throw error;
      throw new RequestError(
        "the cluster knows no such user and password",
        40100,
      );
    });
    const cancel = this.#clock.after(KEPT_MS, () => this.#forget(header));
    const session = { cluster, checked, cancel, requestCount: 0 };
    this.#sessions.set(header, session);
    return session;
  }

  async #forget(header: string): Promise<void> {
    const session = this.#sessions.get(header);
    this.#sessions.delete(header);
    session?.cancel();
    if (session?.requestCount === 0) await session.cluster.close();
  }

  async close(): Promise<void> {
    for (const header of this.#sessions.keys()) await this.#forget(header);
  }
}

export function credentialsOf(
  header: string,
): [user: string, password: string] {
  const [, encoded = ""] =
    /^Basic +((?:[a-z\d+/]{4})*(?:[a-z\d+/]{2}==|[a-z\d+/]{3}=)?)$/i.exec(
      header,
    ) ?? [];
  const [, user, password] =
    /^([^:\0]+):([^\0]+)$/.exec(decodeUtf8Lossy(decodeBase64(encoded))) ?? [];
  if (user !== undefined) return [user, password];
  throw new RequestError(
    "log in as a user of the cluster, by HTTP Basic: kq sql -u USER, curl -u USER",
    40100,
  );
}
