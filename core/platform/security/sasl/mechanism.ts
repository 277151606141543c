// The interface of SASL mechanisms: tokens are exchanged until the server knows the
// client's identity. The caller provides the transport.
//
//   client: first ──► server: answer ──► client: next ──► … ──► login
//
// Source: RFC 4422.

/** Whom a client has proved to be. */
export interface SaslLogin {
  /** The name, as in the principal `User:NAME`. */
  readonly user: string;
  /** Milliseconds since 1970 UTC after which the proof no longer holds; `null`: it has no end. */
  readonly endsMs: number | null;
  /** True if a delegation token proved it, which may not make further tokens. */
  readonly isByToken: boolean;
}

/** What a server says to one token of the client. */
export interface SaslReply {
  readonly token: Uint8Array;
  /** `null` while the client has more to prove. */
  readonly login: SaslLogin | null;
}

/** The server's side of one exchange. */
export interface SaslServer {
  /**
   * Takes the client's next token.
   *
   * @throws {SaslError} If the client has not proved who it is; the exchange is over.
   */
  respond(token: Uint8Array): SaslReply | Promise<SaslReply>;
}

/** The client's side of one exchange. */
export interface SaslClient {
  readonly mechanism: string;
  first(): Uint8Array;
  /**
   * Takes the server's response.
   *
   * @returns The next token; `null` if the exchange has come to its good end.
   * @throws {SaslError} If the server makes no sense, or does not know the password
   *   itself.
   */
  next(response: Uint8Array): Uint8Array | null;
}

/** A failed authentication. */
export class SaslError extends Error {
  override readonly name = "SaslError";
  /** What the client may know: never whether the user exists. */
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
