// Authenticates an HTTP request by its `Authorization` header:
//
//   Basic BASE64    a user and password of SCRAM or PLAIN
//   Bearer TOKEN    a token of OAUTHBEARER
//   Session ID      issued to the page for either, so that it keeps no password
//
// The credentials are verified by the same SASL exchange that a Kafka client goes
// through. A session that is rejected once has ended for good.
//
// Source: RFC 7617, RFC 6750.

import { encodeHex, encodeUtf8 } from "../../platform/base/bytes.ts";
import { hash } from "../../platform/base/hash.ts";
import { Serial } from "../../platform/base/serial.ts";
import type { Logger } from "../../platform/logging/logger.ts";
import { HOUR_MS } from "../../platform/base/units.ts";
import { Secret } from "../../platform/config/secret.ts";
import { type ClientHost, sleep } from "../../platform/host/host.ts";
import {
  basicCredentials,
  bearerToken,
} from "../../platform/http/basic_credentials.ts";
import { HttpStatusError } from "../../platform/http/http_reply.ts";
import type { HttpRequest } from "../../platform/http/http_request.ts";
import {
  type SaslClient,
  SaslError,
  type SaslLogin,
  type SaslServer,
} from "../../platform/security/sasl/mechanism.ts";
import { BearerClient } from "../../platform/security/sasl/oauthbearer.ts";
import { passwordLogin } from "../../platform/security/sasl/own_login.ts";
import { scramMechanism } from "../../platform/security/sasl/scram_credential.ts";
import { parseServerFirst } from "../../platform/security/sasl/scram_messages.ts";
import { failedAuthentication } from "../../platform/logging/audit.ts";
import { rejectedConnection } from "../../platform/logging/events.ts";
import { hostOf } from "../../platform/base/peer_host.ts";

/** One mechanism of one listener. */
export interface LoginWay {
  readonly listener: string;
  readonly mechanism: string;
  begin(): SaslServer;
}

/** An authenticated user, and how they authenticated. */
export interface HttpUser {
  readonly name: string;
  readonly way: LoginWay;
  /** The password or token. */
  readonly secret: Secret;
  /** The salt of a SCRAM password, which changes whenever the password is set; otherwise empty. */
  readonly salt: string;
}

interface Session {
  /** The `Authorization` header with which it was started. */
  readonly line: string;
  /** A user who is deleted and created again with the same password has another salt. */
  readonly salt: string;
  isLoggedOut: boolean;
}

interface HttpUsersOptions {
  readonly host: ClientHost;
  /** In the order in which they are tried. */
  readonly ways: readonly LoginWay[];
  readonly failureDelayMs: () => number;
  /** Changes when a user may have changed; all credentials are then verified again. */
  readonly usersVersion?: () => number;
  readonly logger: Logger;
}

/** Verification takes milliseconds, so its result is cached for this long. */
const PROOF_MS = 30_000;
const SESSION_ENDED = "The session has ended: log in again.";
const SESSION_MS = 12 * HOUR_MS;
const KEPT_MAX = 1000;
/** Different credentials that wait for verification: from one address, and from all. */
const WAITING_MAX = { each: 16, all: 256 };

export class HttpUsers {
  readonly #options: HttpUsersOptions;
  readonly #proved: Kept<HttpUser>;
  readonly #sessions: Kept<Session>;
  /** Verifications run one at a time, so that parallel guesses are no faster and cost the broker little. */
  readonly #proofs = new Serial();
  /** Requests with the same credentials share one verification. */
  readonly #waiting = new Map<
    string,
    { address: string; user: Promise<HttpUser> }
  >();
  #usersVersion: number | undefined;

  constructor(options: HttpUsersOptions) {
    this.#options = options;
    this.#proved = new Kept(options.host);
    this.#sessions = new Kept(options.host);
  }

  get logins(): readonly ("password" | "token")[] {
    return [
      ...new Set(
        this.#options.ways.map((way) =>
          takesTokens(way) ? "token" : "password"
        ),
      ),
    ];
  }

  /**
   * @returns `null` if the request names no user, or the broker has no users.
   * @throws {HttpStatusError} If authentication fails.
   */
  async of(request: HttpRequest): Promise<HttpUser | null> {
    if (this.#options.ways.length === 0) return null;
    const line = request.headers.get("authorization");
    if (line === undefined) return null;
    if (!isSession(line)) return await this.#userOf(line, request);
    const session = this.#sessions.get(line);
    if (session !== undefined) {
      const user = await this.#userOf(session.line, request).catch((error) => {
        if (error instanceof HttpStatusError && error.status === 401) {
          return null;
        }
        throw error;
      });
      if (user?.salt === session.salt && !session.isLoggedOut) return user;
      this.#sessions.delete(line);
    }
    throw loginNeeded(request, SESSION_ENDED);
  }

  /**
   * For a response that stays open. Call it right after `of`.
   *
   * @param graceMs For this long, only a logout ends the response.
   * @returns A function to call before each piece. It throws like `of`.
   */
  verifier(request: HttpRequest, graceMs: number = 0): () => Promise<void> {
    const { clock } = this.#options.host;
    const session = this.#sessions.get(
      request.headers.get("authorization") ?? "",
    );
    const graceEndsMs = clock.monotonicMs() + graceMs;
    return async () => {
      if (session?.isLoggedOut) throw loginNeeded(request, SESSION_ENDED);
      if (clock.monotonicMs() >= graceEndsMs) await this.of(request);
    };
  }

  async #userOf(line: string, request: HttpRequest): Promise<HttpUser> {
    const usersVersion = this.#options.usersVersion?.();
    if (usersVersion !== this.#usersVersion) this.#proved.clear();
    this.#usersVersion = usersVersion;
    const known = this.#proved.get(line) ?? this.#waiting.get(line)?.user;
    if (known !== undefined) return await known;
    const address = hostOf(request.peer);
    const own = [...this.#waiting.values()].filter((each) =>
      each.address === address
    );
    if (
      own.length >= WAITING_MAX.each || this.#waiting.size >= WAITING_MAX.all
    ) {
      throw new HttpStatusError(429, "Too many concurrent logins: try again.");
    }
    const user = this.#proofs.run(() => this.#prove(line, request)).finally(
      () => this.#waiting.delete(line),
    );
    this.#waiting.set(line, { address, user });
    return await user;
  }

  /** @returns The `Authorization` value for later requests. */
  async logIn(request: HttpRequest): Promise<string> {
    const line = request.headers.get("authorization") ?? "";
    const user = isSession(line) ? null : await this.of(request);
    if (user === null) throw loginNeeded(request);
    const session = `Session ${encodeHex(this.#options.host.randomBytes(32))}`;
    this.#sessions.set(
      session,
      { line, salt: user.salt, isLoggedOut: false },
      SESSION_MS,
    );
    return session;
  }

  logOut({ headers }: HttpRequest): void {
    const line = headers.get("authorization") ?? "";
    const session = this.#sessions.get(line);
    if (session !== undefined) session.isLoggedOut = true;
    this.#sessions.delete(line);
  }

  async #prove(line: string, request: HttpRequest): Promise<HttpUser> {
    const { host, ways, failureDelayMs, logger } = this.#options;
    const claims = claimsOf(line);
    if (claims.length === 0) throw loginNeeded(request);
    const isToken = claims[0].user === null;
    const attempts = claims.flatMap((claim) =>
      ways.filter((way) => takesTokens(way) === isToken)
        .map((way) => ({ ...claim, way }))
    );
    const reasons = new Set<string>();
    for (const { user, secret, way } of attempts) {
      // It stays among the ways, so that a broker with only Kerberos users is not open to all.
      if (way.mechanism === "GSSAPI") continue;
      const client = user === null
        ? new BearerClient(secret)
        : await passwordLogin({
          mechanism: way.mechanism,
          user,
          password: secret,
          isToken: false,
        }).begin(host);
      try {
        const { login, salt } = await exchange(client, way.begin());
        const restMs = (login.endsMs ?? Infinity) - host.clock.wallMs();
        if (restMs <= 0) throw new SaslError("the token has expired");
        const proved = { name: login.user, way, secret, salt };
        this.#proved.set(line, proved, Math.min(restMs, PROOF_MS));
        return proved;
      } catch (error) {
        if (!(error instanceof SaslError)) throw error;
        reasons.add(error.message);
      }
    }
    const reason = [...reasons].join("; ") || "no mechanism takes it";
    logger(`A login over HTTP from ${request.peer} failed: ${reason}`, {
      ...rejectedConnection(request.peer, reason, "login-failed"),
      audit: failedAuthentication(hostOf(request.peer), "HTTP", reason),
    });
    await sleep(host.clock, failureDelayMs());
    throw loginNeeded(
      request,
      isToken ? "The token is not accepted." : "Wrong user name or password.",
    );
  }
}

/** The page has its own login form; other clients get an HTTP challenge. */
export function loginNeeded(
  { headers }: HttpRequest,
  text = "Log in as a user of the broker.",
): HttpStatusError {
  const scheme = headers.has("x-kq") ? "Session" : "Basic";
  return new HttpStatusError(401, text, {
    "WWW-Authenticate": `${scheme} realm="kq", charset="UTF-8"`,
  });
}

export function takesTokens({ mechanism }: LoginWay): boolean {
  return mechanism === "OAUTHBEARER";
}

function isSession(line: string): boolean {
  return line.startsWith("Session ");
}

/** A token names no `user`. */
function claimsOf(line: string): { user: string | null; secret: Secret }[] {
  const token = bearerToken(line);
  if (token !== undefined) return [{ user: null, secret: new Secret(token) }];
  return basicCredentials(line).map(({ user, password }) => ({
    user,
    secret: new Secret(password),
  }));
}

/** @throws {SaslError} If authentication fails. */
async function exchange(
  client: SaslClient,
  server: SaslServer,
): Promise<{ login: SaslLogin; salt: string }> {
  let salt = "";
  for (let token: Uint8Array | null = client.first(); token !== null;) {
    const reply = await server.respond(token);
    if (reply.login !== null) return { login: reply.login, salt };
    if (scramMechanism(client.mechanism) !== undefined) {
      salt = encodeHex(parseServerFirst(reply.token).salt);
    }
    token = client.next(reply.token);
  }
  throw new SaslError("the exchange has ended without a login");
}

/** Expiring values, keyed by the hash of a secret; the oldest are evicted if there are too many. */
class Kept<T> {
  readonly #entries = new Map<string, { value: T; endsMs: number }>();

  constructor(private readonly host: ClientHost) {}

  get(secret: string): T | undefined {
    const nowMs = this.host.clock.monotonicMs();
    for (const [key, { endsMs }] of this.#entries) {
      if (endsMs <= nowMs) this.#entries.delete(key);
    }
    return this.#entries.get(keyOf(secret))?.value;
  }

  set(secret: string, value: T, forMs: number): void {
    const [oldest] = this.#entries.keys();
    if (this.#entries.size >= KEPT_MAX) this.#entries.delete(oldest);
    const endsMs = this.host.clock.monotonicMs() + forMs;
    this.#entries.set(keyOf(secret), { value, endsMs });
  }

  clear(): void {
    this.#entries.clear();
  }

  delete(secret: string): void {
    this.#entries.delete(keyOf(secret));
  }
}

function keyOf(secret: string): string {
  return encodeHex(hash("SHA-256", encodeUtf8(secret)));
}
