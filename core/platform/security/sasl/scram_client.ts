// The client side of SCRAM. The server must also prove that it knows the user's
// credential, so an impostor fails at the last message.
//
// Source: RFC 5802; KIP-48 for delegation tokens.

import { decodeUtf8Lossy, encodeBase64, encodeUtf8 } from "../../base/bytes.ts";
import { hash, hmac, isSameSecret, pbkdf2 } from "../../base/hash.ts";
import type { Secret } from "../../config/secret.ts";
import { type SaslClient, SaslError } from "./mechanism.ts";
import type { ScramMechanism } from "./scram_credential.ts";
import {
  authMessage,
  bindingOf,
  parseServerFirst,
  signed,
  toSaslName,
  xor,
} from "./scram_messages.ts";

export interface ScramClientOptions {
  readonly mechanism: ScramMechanism;
  readonly user: string;
  readonly password: Secret;
  /** True if the user is a delegation token's id, and the password its secret. */
  readonly isToken: boolean;
  readonly randomBytes: (count: number) => Uint8Array;
}

/** With more, a server could keep its clients busy. */
const ITERATIONS_MAX = 1_000_000;
const NONCE_BYTES = 24;
const HEADER = "n,,";

/** The client's side of one exchange. */
export class ScramClient implements SaslClient {
  readonly #options: ScramClientOptions;
  readonly #nonce: string;
  readonly #bare: string;
  /** The server's expected response to the proof. */
  #expected: string | null = null;

  constructor(options: ScramClientOptions) {
    this.#options = options;
    this.#nonce = encodeBase64(options.randomBytes(NONCE_BYTES));
    this.#bare = `n=${toSaslName(options.user)},r=${this.#nonce}` +
      (options.isToken ? ",tokenauth=true" : "");
  }

  get mechanism(): string {
    return this.#options.mechanism.name;
  }

  first(): Uint8Array {
    return encodeUtf8(HEADER + this.#bare);
  }

  next(response: Uint8Array): Uint8Array | null {
    if (this.#expected === null) return this.#prove(response);
    const isRight = isSameSecret(response, encodeUtf8(this.#expected));
    if (isRight) return null;
    throw new SaslError(
      decodeUtf8Lossy(response).startsWith("e=")
        ? "the server rejected the password proof"
        : "the server does not know the password itself: it is not the one that it pretends to be",
    );
  }

  #prove(response: Uint8Array): Uint8Array {
    const { mechanism, password } = this.#options;
    const { text, nonce, salt, iterations } = parseServerFirst(response);
    if (!nonce.startsWith(this.#nonce) || nonce === this.#nonce) {
      throw new SaslError("the server answered another client's message");
    }
    if (iterations < 1 || iterations > ITERATIONS_MAX) {
      throw new SaslError(
        `the server asks for ${iterations} rounds of hashing`,
      );
    }
    const salted = pbkdf2(
      mechanism.hash,
      encodeUtf8(password.reveal()),
      salt,
      iterations,
    );
    const clientKey = hmac(mechanism.hash, salted, encodeUtf8("Client Key"));
    const serverKey = hmac(mechanism.hash, salted, encodeUtf8("Server Key"));
    const storedKey = hash(mechanism.hash, clientKey);
    const withoutProof = `c=${bindingOf(HEADER)},r=${nonce}`;
    const said = authMessage(this.#bare, text, withoutProof);
    this.#expected = `v=${encodeBase64(signed(mechanism, serverKey, said))}`;
    const proof = xor(clientKey, signed(mechanism, storedKey, said));
    return encodeUtf8(`${withoutProof},p=${encodeBase64(proof)}`);
  }
}
