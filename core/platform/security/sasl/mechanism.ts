// The interface of SASL mechanisms: tokens are exchanged until the server knows the
// client's identity. The caller provides the transport.
//
//   client: first ──► server: response ──► client: next ──► … ──► login
//
// Source: RFC 4422.

/** The authenticated identity of a client. */
export interface SaslLogin {
  /** The name, as in the principal `User:NAME`. */
  readonly user: string;
  /** When the authentication expires, in milliseconds since 1970 UTC; `null` for never. */
  readonly endsMs: number | null;
  /** True if the client authenticated with a delegation token; it may then not create further tokens. */
  readonly isByToken: boolean;
}

/** The server's response to one token of the client. */
export interface SaslReply {
  readonly token: Uint8Array;
  /** `null` until authentication is complete. */
  readonly login: SaslLogin | null;
  /** Why authentication has failed, if `token` is an error that the client should acknowledge. */
  readonly rejection?: string;
}

/** The server's side of one exchange. */
export interface SaslServer {
  /**
   * Processes the client's next token.
   *
   * @throws {SaslError} If authentication fails; the exchange is over.
   */
  respond(token: Uint8Array): SaslReply | Promise<SaslReply>;
  /** Frees what an unfinished exchange holds. */
  close?(): void;
}

/** The client's side of one exchange. */
export interface SaslClient {
  readonly mechanism: string;
  first(): Uint8Array;
  /**
   * Processes the server's response.
   *
   * @returns The next token; `null` if the exchange has succeeded.
   * @throws {SaslError} If the server's response is malformed, or the server does not
   * know the password.
   */
  next(response: Uint8Array): Uint8Array | null;
  /** True if the server has no token to send in response to the latest one. */
  readonly isComplete?: boolean;
  /** The error for a rejection by the server: a `SaslError`, unless a retry may succeed. */
  onRejected?(reason: string): Error;
  /** Frees what the exchange holds, however it has ended. */
  close?(): void;
}

/** A failed authentication. */
export class SaslError extends Error {
  override readonly name = "SaslError";
  /** The message for the client, which never reveals whether the user exists. */
  readonly clientMessage: string;

  /** @param reason For the operator: never a password or a token. */
  constructor(reason: string, clientMessage?: string) {
    super(reason);
    this.clientMessage = clientMessage ?? reason;
  }
}

/** The message for a wrong name or password, the same for both, in Kafka's wording. */
export const WRONG_CREDENTIALS =
  "Authentication failed: Invalid username or password";
