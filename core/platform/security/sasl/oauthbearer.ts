// OAUTHBEARER: a token from an issuer that the server trusts identifies the client.
//
//   client: "n,[a=authzid],^A" "auth=Bearer TOKEN^A" *("key=value^A") "^A"
//   server: nothing; or {"status":"invalid_token"}, upon which the client sends ^A and
//           is then rejected
//
// Source: RFC 7628; KIP-255; observed: errors of Apache Kafka 3.9.1.

import {
  decodeUtf8,
  decodeUtf8Lossy,
  encodeUtf8,
  NO_BYTES,
} from "../../base/bytes.ts";
import type { Secret } from "../../config/secret.ts";
import type { Jwks } from "./jwks.ts";
import { checkJwt, type JwtIdentity, type JwtRules, parseJwt } from "./jwt.ts";
import {
  type SaslClient,
  SaslError,
  type SaslLogin,
  type SaslReply,
  type SaslServer,
} from "./mechanism.ts";

/** Returns the identity in a token, or throws a {@linkcode SaslError}. */
export type TokenValidator = (
  token: string,
) => JwtIdentity | Promise<JwtIdentity>;

/** A validator's error with its own status for the client, in place of `invalid_token`. */
export class TokenRejection extends SaslError {}

export interface SignedTokenOptions {
  readonly keys: Pick<Jwks, "keysOf">;
  readonly rules: JwtRules;
  readonly wallMs: () => number;
}

/** Accepts only tokens that one of the issuer's keys has signed. */
export function signedValidator(
  { keys, rules, wallMs }: SignedTokenOptions,
): TokenValidator {
  return async (token) => {
    const jwt = parseJwt(token);
    return checkJwt(jwt, await keys.keysOf(jwt.keyId), rules, wallMs());
  };
}

const INVALID = '{"status":"invalid_token"}';
/** Follows each part of a message, and appears once more at its end. */
const END = "\x01";
const HEADER = /^n,(?:a=([^,]*))?,$/;
const TOKEN = /^auth=bearer +([\w.~+/=-]+)$/i;

/** The server's side of one exchange. */
export class BearerServer implements SaslServer {
  readonly #validate: TokenValidator;
  #rejection: SaslError | null = null;

  constructor(validate: TokenValidator) {
    this.#validate = validate;
  }

  async respond(message: Uint8Array): Promise<SaslReply> {
    if (this.#rejection !== null) throw this.#rejection;
    const [authorized, token] = parseFirst(message);
    try {
      const login = await this.#check(authorized, token);
      return { token: NO_BYTES, login };
    } catch (error) {
      if (!(error instanceof SaslError)) throw error;
      const status = error instanceof TokenRejection
        ? error.clientMessage
        : INVALID;
      this.#rejection = new SaslError(error.message, status);
      return {
        token: encodeUtf8(status),
        login: null,
        rejection: error.message,
      };
    }
  }

  async #check(authorized: string, token: string): Promise<SaslLogin> {
    const { name, endsMs } = await this.#validate(token);
    if (authorized !== "" && authorized !== name) {
      throw new SaslError(
        "the authorization id must match the authenticated user",
      );
    }
    return { user: name, endsMs, isByToken: false };
  }
}

function parseFirst(message: Uint8Array): [authorized: string, token: string] {
  let text = "";
  try {
    text = decodeUtf8(message);
  } catch {
    // Not valid text, and so not a valid message.
  }
  const [header, ...pairs] = text.split(END);
  const match = HEADER.exec(header);
  const tokens = pairs.flatMap((pair) => TOKEN.exec(pair)?.[1] ?? []);
  if (match !== null && tokens.length === 1 && text.endsWith(END + END)) {
    return [match[1] ?? "", tokens[0]];
  }
  throw new SaslError("Authentication failed: malformed OAUTHBEARER message");
}

/** The client's side of one exchange. */
export class BearerClient implements SaslClient {
  readonly mechanism = "OAUTHBEARER";
  readonly #token: Secret;
  #rejection: string | null = null;

  /** @param extensions SASL extensions (KIP-342), sent after the token. */
  constructor(
    token: Secret,
    private readonly extensions: ReadonlyMap<string, string> = new Map(),
  ) {
    this.#token = token;
  }

  first(): Uint8Array {
    const extensions = [...this.extensions].map(([key, text]) =>
      `${key}=${text}${END}`
    ).join("");
    return encodeUtf8(
      `n,,${END}auth=Bearer ${this.#token.reveal()}${END}${extensions}${END}`,
    );
  }

  next(response: Uint8Array): Uint8Array | null {
    if (response.length === 0 && this.#rejection === null) return null;
    if (this.#rejection !== null) throw new SaslError(this.#rejection);
    this.#rejection = decodeUtf8Lossy(response);
    return Uint8Array.of(1);
  }
}
