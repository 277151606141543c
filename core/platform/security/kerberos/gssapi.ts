// The SASL mechanism GSSAPI. As in Apache Kafka, it only authenticates; TLS encrypts.
//
//   client: ticket ──► server: proof ──► client: empty ──► server: offer ──► client: choice
//
// The proof and the empty token are left out if the client does not ask for mutual
// authentication. The offer and the choice of a security layer are signed.
//
// Source: RFC 4752.

import { NO_BYTES } from "../../base/bytes.ts";
import { KIB } from "../../base/units.ts";
import {
  type ClientContext,
  KerberosError,
  type SecurityContext,
} from "../../host/kerberos.ts";
import {
  type SaslClient,
  SaslError,
  type SaslReply,
  type SaslServer,
} from "../sasl/mechanism.ts";

/** The limit of Active Directory, whose tickets list the user's groups. */
const TOKEN_MAX_BYTES = 64 * KIB;
/** A bit mask of layers, and the maximum message size in three bytes. */
const NO_SECURITY_LAYER = Uint8Array.of(1, 0, 0, 0);

interface TicketEvents {
  onAccepted(): void;
  /** Returns the error for the caller. */
  onRejected(reason: string): Error;
}

export class GssapiClient implements SaslClient {
  readonly mechanism = "GSSAPI";
  #expected: "proof" | "offer" | "nothing" = "proof";

  constructor(
    private readonly context: ClientContext,
    private readonly events: TicketEvents,
  ) {}

  get isComplete(): boolean {
    return this.#expected === "nothing";
  }

  first(): Uint8Array {
    return this.context.token;
  }

  next(response: Uint8Array): Uint8Array | null {
    if (this.isComplete) {
      this.events.onAccepted();
      return null;
    }
    try {
      checkSize(response);
      if (this.#expected === "proof") {
        this.context.verifyServer(response);
        this.#expected = "offer";
        return NO_BYTES;
      }
      checkLayers(this.context.unwrap(response));
      this.#expected = "nothing";
      return this.context.wrap(NO_SECURITY_LAYER);
    } catch (error) {
      throw asSaslError(error);
    }
  }

  onRejected(reason: string): Error {
    return this.events.onRejected(reason);
  }

  close(): void {
    this.context.close();
  }
}

/** A verified ticket, and the user that its principal maps to. */
export interface AcceptedTicket {
  readonly context: SecurityContext;
  readonly user: string;
}

export class GssapiServer implements SaslServer {
  #expected: "ticket" | "empty" | "choice" | "nothing" = "ticket";
  #accepted: AcceptedTicket | null = null;
  #isClosed = false;

  constructor(
    private readonly accept: (token: Uint8Array) => Promise<AcceptedTicket>,
  ) {}

  async respond(token: Uint8Array): Promise<SaslReply> {
    const expected = this.#expected;
    this.#expected = "nothing";
    try {
      checkSize(token);
      if (expected === "ticket") return await this.#onTicket(token);
      if (expected === "empty" && token.length === 0) return this.#offer();
      if (expected === "choice") return this.#onChoice(token);
      throw new SaslError("unexpected GSSAPI token");
    } catch (error) {
      this.close();
      throw asSaslError(error);
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#expected = "nothing";
    this.#accepted?.context.close();
    this.#accepted = null;
  }

  /** @throws {Error} If the exchange has ended, which is not a failed authentication. */
  checkOpen(): void {
    if (this.#isClosed) throw new Error("the client has ended the exchange");
  }

  async #onTicket(token: Uint8Array): Promise<SaslReply> {
    const { context } = this.#accepted = await this.accept(
      new Uint8Array(token),
    );
    this.checkOpen();
    if (context.token.length === 0) return this.#offer();
    this.#expected = "empty";
    return { token: context.token, login: null };
  }

  #offer(): SaslReply {
    this.#expected = "choice";
    return {
      token: this.#accepted!.context.wrap(NO_SECURITY_LAYER),
      login: null,
    };
  }

  /** Ignores the authorization id after the layers: the identity comes from the ticket alone. */
  #onChoice(token: Uint8Array): SaslReply {
    const { context, user } = this.#accepted!;
    checkLayers(context.unwrap(token));
    this.close();
    return { token: NO_BYTES, login: { user, endsMs: null, isByToken: false } };
  }
}

function checkSize({ length }: Uint8Array): void {
  if (length <= TOKEN_MAX_BYTES) return;
  throw new SaslError(
    `a GSSAPI token of ${length} bytes exceeds the limit of ${TOKEN_MAX_BYTES}`,
  );
}

function checkLayers(message: Uint8Array): void {
  if (
    message.length >= NO_SECURITY_LAYER.length &&
    message[0] & NO_SECURITY_LAYER[0]
  ) return;
  throw new SaslError(
    "SASL security layers are not supported: use SASL_SSL to encrypt the connection",
  );
}

/** The peer does not get the library's message, which may name files. */
function asSaslError(error: unknown): unknown {
  return error instanceof KerberosError
    ? new SaslError(
      `invalid GSSAPI token: ${error.message}`,
      "invalid GSSAPI token",
    )
    : error;
}
