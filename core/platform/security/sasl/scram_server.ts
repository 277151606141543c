// SCRAM on the server's side: the client proves that it knows the password, and the
// server that it knows the keys derived from it.
//
//   client-first ──► (look the user up) ──► client-final ──► login
//
// For a user that does not exist the exchange continues as if there were one, with a
// salt that is always the same for the name, and fails at the proof.
//
// Source: RFC 5802; observed: errors of Apache Kafka 3.9.1.

import { encodeBase64, encodeUtf8 } from "../../base/bytes.ts";
import { hash, hmac, isSameSecret } from "../../base/hash.ts";
import { SaslError, type SaslReply, type SaslServer } from "./mechanism.ts";
import {
  SCRAM_ITERATIONS_MIN,
  type ScramCredential,
  type ScramMechanism,
} from "./scram_credential.ts";
import {
  authMessage,
  bindingOf,
  type ClientFirst,
  parseClientFinal,
  parseClientFirst,
  signed,
  xor,
} from "./scram_messages.ts";

/** A user, or a delegation token, that may authenticate. */
export interface ScramAccount {
  readonly credential: ScramCredential;
  /** The authenticated user; for a token, its owner. */
  readonly user: string;
  readonly endsMs: number | null;
}

interface ScramServerOptions {
  readonly mechanism: ScramMechanism;
  /** Finds a user by name, or a delegation token by its id; `null` if there is none. */
  readonly find: (
    name: string,
    isToken: boolean,
  ) => Promise<ScramAccount | null>;
  readonly randomBytes: (count: number) => Uint8Array;
  /** Used to derive the salts of users that do not exist. */
  readonly decoyKey: Uint8Array;
}

const NONCE_BYTES = 24;
/** The same length as the salts that Apache Kafka's tools create. */
const DECOY_SALT_BYTES = 26;

interface Challenge {
  readonly first: ClientFirst;
  readonly account: ScramAccount | null;
  readonly isToken: boolean;
  readonly nonce: string;
  readonly text: string;
}

/** The server's side of one exchange. */
export class ScramServer implements SaslServer {
  readonly #options: ScramServerOptions;
  #challenge: Challenge | null = null;
  #isOver = false;

  constructor(options: ScramServerOptions) {
    this.#options = options;
  }

  respond(token: Uint8Array): SaslReply | Promise<SaslReply> {
    if (this.#isOver) {
      throw new SaslError(
        "Authentication failed: the exchange is already complete",
      );
    }
    const challenge = this.#challenge;
    if (challenge === null) return this.#begin(token);
    this.#isOver = true;
    return this.#finish(token, challenge);
  }

  async #begin(token: Uint8Array): Promise<SaslReply> {
    const { find, randomBytes } = this.#options;
    const first = parseClientFirst(token);
    if (first.authorized !== "" && first.authorized !== first.user) {
      throw new SaslError(
        "Authentication failed: the authorization id must match the user name",
      );
    }
    const isToken = first.extensions.get("tokenauth")?.toLowerCase() === "true";
    const found = await find(first.user, isToken);
    const isStrong = found !== null &&
      found.credential.iterations >= SCRAM_ITERATIONS_MIN;
    const account = isStrong ? found : null;
    const { salt, iterations } = account?.credential ?? this.#decoy(first.user);
    const nonce = first.nonce + encodeBase64(randomBytes(NONCE_BYTES));
    const text = `r=${nonce},s=${encodeBase64(salt)},i=${iterations}`;
    this.#challenge = { first, account, isToken, nonce, text };
    return { token: encodeUtf8(text), login: null };
  }

  #finish(token: Uint8Array, challenge: Challenge): SaslReply {
    const { mechanism } = this.#options;
    const { first, account, isToken, nonce, text } = challenge;
    const final = parseClientFinal(token);
    // librdkafka before 2.6.1 puts its own nonce in front once more.
    const isOurs = final.nonce === nonce || final.nonce === first.nonce + nonce;
    if (!isOurs || final.binding !== bindingOf(first.header)) {
      throw new SaslError("Authentication failed: the messages do not match");
    }
    const said = authMessage(first.bare, text, final.withoutProof);
    const { storedKey, serverKey } = account?.credential ??
      { storedKey: this.#options.decoyKey, serverKey: this.#options.decoyKey };
    const signature = signed(mechanism, storedKey, said);
    const isRight = final.proof.length === signature.length && isSameSecret(
      hash(mechanism.hash, xor(signature, final.proof)),
      storedKey,
    );
    if (account === null || !isRight) {
      const who = isToken ? "delegation token" : "user";
      throw new SaslError(
        `${account === null ? `no ${who}` : `wrong password of ${who}`} ${
          JSON.stringify(first.user)
        }`,
        // Clients recognize the error by this wording.
        "Authentication failed during authentication due to invalid " +
          `credentials with SASL mechanism ${mechanism.name}`,
      );
    }
    const proof = signed(mechanism, serverKey, said);
    return {
      token: encodeUtf8(`v=${encodeBase64(proof)}`),
      login: {
        user: account.user,
        endsMs: account.endsMs,
        isByToken: isToken,
      },
    };
  }

  #decoy(name: string) {
    const { decoyKey } = this.#options;
    const salt = hmac("SHA-256", decoyKey, encodeUtf8(name));
    return {
      salt: salt.subarray(0, DECOY_SALT_BYTES),
      iterations: SCRAM_ITERATIONS_MIN,
    };
  }
}
