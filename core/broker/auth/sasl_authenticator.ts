// SASL authentication of one connection. Until it succeeds, the connection may do
// nothing else.
//
//   start ─► ApiVersions ─► handshake ─► tokens ─► done
//     └─────────────────────────↑          ↑        │ SaslHandshake, where logins end
//                                          └────────┘
//
// With version 0 of SaslHandshake the tokens are frames of their own, an int32 size
// and that many bytes each way; with version 1 they travel in SaslAuthenticate.
//
// Source: KIP-43, KIP-152, KIP-368; observed: errors of Apache Kafka 3.9.1.

import { AssertionError } from "../../platform/base/assert.ts";
import { type Clock, sleep } from "../../platform/host/host.ts";
import { FrameError } from "../../platform/rpc/frame_reader.ts";
import {
  SaslError,
  type SaslLogin,
  type SaslReply,
  type SaslServer,
} from "../../platform/security/sasl/mechanism.ts";
import { apiByKey, apiKeys } from "../../platform/wire/kafka/api_keys.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";

/** A listener's authentication requirements. */
export interface LoginRules {
  /** The mechanisms that are offered. */
  readonly mechanisms: readonly string[];
  /** Starts an exchange with one of the mechanisms. */
  begin(mechanism: string): SaslServer;
  /** How long an authenticated session lasts; 0 means forever. */
  sessionMaxMs(mechanism: string): number;
  /** How long the response to a failed authentication is delayed. */
  readonly failureDelayMs: number;
}

/** The authentication events that the connection receives. */
interface LoginEvents {
  /** The client has authenticated. */
  readonly onDone: () => void;
  /** One of the next frames may be an empty token. */
  readonly onEmptyTokenExpected: () => void;
  /** The token is rejected. `onFailed` follows only if the client acknowledges the error. */
  readonly onTokenRejected: (reason: string) => void;
  /** The client must be disconnected after its response is sent. */
  readonly onFailed: (reason: string) => void;
}

/** How a frame is handled. */
type Verdict = "serve" | "refuse" | "token";

type Phase =
  | { readonly name: "start" | "handshake" }
  | { readonly name: "tokens"; readonly exchange: Exchange }
  | { readonly name: "done"; readonly exchange: Exchange };

interface Exchange {
  readonly mechanism: string;
  readonly server: SaslServer;
  /** True if tokens come without Kafka's header. */
  readonly isBare: boolean;
}

export const ANONYMOUS = "User:ANONYMOUS";

/** The minimum interval between a client's re-authentications. */
const AGAIN_MIN_MS = 1000;

/** Clients re-authenticate between fetches, so an ordinary one may outlast its session. */
const EXPIRY_GRACE_MS = 30_000;

/** The SASL authentication state of one connection. */
export class SaslAuthenticator {
  readonly #rules: LoginRules;
  readonly #clock: Clock;
  readonly #events: LoginEvents;
  #phase: Phase = { name: "start" };
  #login: SaslLogin | null = null;
  #mechanism = "";
  /** On the monotonic clock; `null`: never. */
  #endsMs: number | null = null;
  #lastAgainMs = -Infinity;

  constructor(rules: LoginRules, clock: Clock, events: LoginEvents) {
    this.#rules = rules;
    this.#clock = clock;
    this.#events = events;
  }

  /** The client's principal. */
  get principal(): string {
    return this.#login === null ? ANONYMOUS : `User:${this.#login.user}`;
  }

  /** When the session expires, on the monotonic clock; `null` for never. */
  get expiresMs(): number | null {
    return this.#endsMs;
  }

  /** Whether even a fetch that began within the session may no longer return records. */
  get isLongExpired(): boolean {
    return this.#endsMs !== null &&
      this.#clock.monotonicMs() > this.#endsMs + EXPIRY_GRACE_MS;
  }

  /** The user, if it has authenticated with its own SCRAM password. */
  get scramUser(): string | null {
    const isScram = this.#mechanism.startsWith("SCRAM-") && !this.isByToken;
    return isScram ? this.#login?.user ?? null : null;
  }

  /** True if the client authenticated with a delegation token. */
  get isByToken(): boolean {
    return this.#login?.isByToken === true;
  }

  /**
   * Whether a frame may be served now.
   *
   * @throws {FrameError} If the connection must be closed.
   */
  judge(frame: Uint8Array): Verdict {
    const phase = this.#phase;
    const apiKey = frame.length < 2 ? -1 : frame[0] << 8 | frame[1];
    switch (phase.name) {
      case "done":
        if (
          this.#endsMs !== null && apiKey !== apiKeys.SaslHandshake &&
          this.#clock.monotonicMs() > this.#endsMs
        ) {
          throw new FrameError(
            `the SASL session of ${this.principal} has expired`,
          );
        }
        return "serve";
      case "tokens":
        if (phase.exchange.isBare) return "token";
        return apiKey === apiKeys.SaslAuthenticate ? "serve" : "refuse";
      case "start":
      case "handshake":
        if (apiKey === apiKeys.SaslHandshake) return "serve";
        if (apiKey === apiKeys.ApiVersions && phase.name === "start") {
          return "serve";
        }
        if (
          frame[0] === GSSAPI_TOKEN && this.#rules.mechanisms.includes("GSSAPI")
        ) {
          this.#begin("GSSAPI", true);
          return "token";
        }
        throw new FrameError(
          frame[0] === GSSAPI_TOKEN
            ? "it authenticates with GSSAPI (Kerberos), which is not " +
              `enabled on this listener: use ${
                this.#rules.mechanisms.join(" or ")
              }`
            : `${apiByKey(apiKey)?.name ?? `API ${apiKey}`} was requested ` +
              "before authentication: this listener requires SASL",
        );
    }
  }

  /** ApiVersions has succeeded; it may be sent only once. */
  onApiVersionsSent(): void {
    if (this.#phase.name === "start") this.#phase = { name: "handshake" };
  }

  /** Handles SaslHandshake. */
  async handshake(
    mechanism: string,
    apiVersion: number,
  ): Promise<{ errorCode: number; mechanisms: readonly string[] }> {
    const { mechanisms } = this.#rules;
    if (this.#phase.name === "done" && !this.#mayBeginAgain(mechanism)) {
      return { errorCode: ErrorCode.ILLEGAL_SASL_STATE, mechanisms: [] };
    }
    if (!mechanisms.includes(mechanism)) {
      await this.#fail(
        `it asked for ${
          JSON.stringify(mechanism.slice(0, 40))
        }, offered: ${mechanisms}`,
      );
      return { errorCode: ErrorCode.UNSUPPORTED_SASL_MECHANISM, mechanisms };
    }
    this.#begin(mechanism, apiVersion === 0);
    return { errorCode: ErrorCode.NONE, mechanisms };
  }

  /** The connection has closed. */
  close(): void {
    if (this.#phase.name === "tokens") this.#phase.exchange.server.close?.();
  }

  #begin(mechanism: string, isBare: boolean): void {
    const server = this.#rules.begin(mechanism);
    if (isBare && mechanism === "GSSAPI") this.#events.onEmptyTokenExpected();
    this.#mechanism = mechanism;
    this.#phase = { name: "tokens", exchange: { mechanism, server, isBare } };
  }

  #mayBeginAgain(mechanism: string): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (this.#endsMs === null || nowMs - this.#lastAgainMs < AGAIN_MIN_MS) {
      return false;
    }
    if (mechanism !== this.#mechanism) {
      throw new FrameError(
        `${this.principal} authenticated with ${this.#mechanism}, and now ` +
          "requests another mechanism",
      );
    }
    this.#lastAgainMs = nowMs;
    return true;
  }

  /** Handles SaslAuthenticate. */
  async authenticate(token: Uint8Array): Promise<{
    errorCode: number;
    errorMessage: string | null;
    authBytes: Uint8Array;
    sessionLifetimeMs: number;
  }> {
    if (this.#phase.name !== "tokens") return NOT_NOW;
    try {
      const reply = await this.#take(token);
      return {
        errorCode: ErrorCode.NONE,
        errorMessage: null,
        authBytes: reply.token,
        sessionLifetimeMs:
          this.#phase.name !== "tokens" && this.#endsMs !== null
            ? Math.max(0, Math.floor(this.#endsMs - this.#clock.monotonicMs()))
            : 0,
      };
    } catch (error) {
      const clientMessage = await this.#rejected(error);
      return {
        ...NOT_NOW,
        errorCode: ErrorCode.SASL_AUTHENTICATION_FAILED,
        errorMessage: clientMessage,
      };
    }
  }

  /**
   * Handles a token without a header; `null` if it has no response: after a failure, and
   * at the end of GSSAPI.
   */
  async respondBare(token: Uint8Array): Promise<Uint8Array | null> {
    try {
      const reply = await this.#take(token);
      return reply.login !== null && this.#mechanism === "GSSAPI"
        ? null
        : reply.token;
    } catch (error) {
      await this.#rejected(error);
      return null;
    }
  }

  async #take(token: Uint8Array): Promise<SaslReply> {
    const phase = this.#phase;
    if (phase.name !== "tokens") throw new SaslError("no exchange has begun");
    const reply = await phase.exchange.server.respond(token);
    if (reply.rejection !== undefined) {
      this.#events.onTokenRejected(`authentication failed: ${reply.rejection}`);
    }
    if (reply.login !== null) this.#finish(reply.login, phase.exchange);
    return reply;
  }

  #finish(login: SaslLogin, exchange: Exchange): void {
    const before = this.#login;
    if (before !== null && before.user !== login.user) {
      throw new SaslError(
        `${before.user} cannot become ${login.user} on one connection`,
        "Cannot change principals during re-authentication",
      );
    }
    const sessionMaxMs = this.#rules.sessionMaxMs(exchange.mechanism);
    const restMs = Math.min(
      login.endsMs === null ? Infinity : login.endsMs - this.#clock.wallMs(),
      sessionMaxMs > 0 ? sessionMaxMs : Infinity,
    );
    if (restMs <= 0) {
      throw new SaslError(
        `the token of ${JSON.stringify(login.user)} has expired`,
        "Authentication failed: the token has expired",
      );
    }
    this.#login = login;
    this.#endsMs = restMs === Infinity
      ? null
      : this.#clock.monotonicMs() + restMs;
    this.#phase = { name: "done", exchange };
    this.#events.onDone();
  }

  /**
   * Disconnects the client, and returns the error message for it.
   *
   * @throws {FrameError} If the client is not at fault: without a response, it retries.
   */
  async #rejected(error: unknown): Promise<string> {
    if (error instanceof SaslError) {
      await this.#fail(error.message);
      return error.clientMessage;
    }
    if (error instanceof AssertionError) throw error;
    const reason = error instanceof Error ? error.message : String(error);
    throw new FrameError(`its credentials could not be verified: ${reason}`);
  }

  /** Delays each failure's response, to slow down password guessing. */
  async #fail(reason: string): Promise<void> {
    await sleep(this.#clock, this.#rules.failureDelayMs);
    this.#events.onFailed(`authentication failed: ${reason}`);
  }
}

/** The first byte of a Kerberos token: older clients send one without a handshake. */
const GSSAPI_TOKEN = 0x60;

const NOT_NOW = {
  errorCode: ErrorCode.ILLEGAL_SASL_STATE as number,
  errorMessage:
    "The connection is already authenticated, or needs no authentication" as
      | string
      | null,
  authBytes: new Uint8Array(0) as Uint8Array,
  sessionLifetimeMs: 0,
};
