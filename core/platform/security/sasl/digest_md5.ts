// DIGEST-MD5, with which ZooKeeper's clients and servers authenticate: a hash of the
// password and of one random nonce from each side. MD5 is weak, but they support
// nothing stronger; where possible, TLS with certificates is the better choice.
//
//   client: nothing                       (where it does not begin by itself)
//   server: realm="…",nonce="…",qop="auth",charset=utf-8,algorithm=md5-sess
//   client: username="…",realm="…",nonce="…",nc=00000001,cnonce="…",
//           digest-uri="SERVICE/HOST",response=HEX,qop=auth[,authzid="…"]
//   server: rspauth=HEX
//
// Source: RFC 2831; observed between ZooKeeper 3.8.4's clients and servers.

import {
  concatBytes,
  decodeLatin1,
  decodeUtf8,
  encodeBase64,
  encodeHex,
  encodeLatin1,
  encodeUtf8,
} from "../../base/bytes.ts";
import { hash, isSameSecret } from "../../base/hash.ts";
import type { Secret } from "../../config/secret.ts";
import {
  type SaslClient,
  SaslError,
  type SaslReply,
  type SaslServer,
  WRONG_CREDENTIALS,
} from "./mechanism.ts";

/** The target service: `zookeeper` for clients, `zookeeper-quorum` between servers. */
interface DigestPlace {
  readonly service: string;
  /** The realm, which is the host as well. */
  readonly realm: string;
}

/** For client connections to ZooKeeper. */
export const CLIENT_PLACE: DigestPlace = {
  service: "zookeeper",
  realm: "zk-sasl-md5",
};

/** For connections between the servers of an ensemble. */
export const QUORUM_PLACE: DigestPlace = {
  service: "zookeeper-quorum",
  realm: "zk-quorum-sasl-md5",
};

const NONCE_BYTES = 24;
const FIRST_USE = "00000001";

interface DigestServerOptions {
  readonly place: DigestPlace;
  /** Passwords by user. */
  readonly users: ReadonlyMap<string, Secret>;
  readonly randomBytes: (count: number) => Uint8Array;
}

/** The server's side of one exchange. */
export class DigestServer implements SaslServer {
  readonly #options: DigestServerOptions;
  #nonce: string | null = null;
  #isOver = false;

  constructor(options: DigestServerOptions) {
    this.#options = options;
  }

  respond(token: Uint8Array): SaslReply {
    if (this.#isOver) {
      throw new SaslError(
        "Authentication failed: the exchange is already complete",
      );
    }
    if (this.#nonce !== null) {
      this.#isOver = true;
      return this.#check(token, this.#nonce);
    }
    const { place, randomBytes } = this.#options;
    this.#nonce = encodeBase64(randomBytes(NONCE_BYTES));
    return {
      token: encodeUtf8(
        `realm="${place.realm}",nonce="${this.#nonce}",qop="auth",` +
          "charset=utf-8,algorithm=md5-sess",
      ),
      login: null,
    };
  }

  #check(token: Uint8Array, nonce: string): SaslReply {
    const { place, users } = this.#options;
    const said = directivesOf(token);
    const user = said.get("username") ?? "";
    const uri = `${place.service}/${place.realm}`;
    const isOurs = said.get("nonce") === nonce &&
      (said.get("realm") ?? "") === place.realm &&
      (said.get("nc") ?? FIRST_USE) === FIRST_USE &&
      (said.get("qop") ?? "auth") === "auth" &&
      said.get("digest-uri") === uri;
    if (!isOurs) {
      throw new SaslError(
        "Authentication failed: the response does not match the challenge",
      );
    }
    const password = users.get(user);
    // Not all clients follow the Latin-1 rule: Python's do not.
    const proof = [false, true].map((isAllUtf8) => (subject: string) =>
      digestProof({
        said,
        password: password?.reveal() ?? "",
        subject,
        isAllUtf8,
      })
    ).find((proof) =>
      isSameSecret(
        encodeUtf8(said.get("response") ?? ""),
        encodeUtf8(proof(`AUTHENTICATE:${uri}`)),
      )
    );
    if (password === undefined || proof === undefined) {
      throw new SaslError(
        `${password === undefined ? "no user" : "wrong password of"} ${
          JSON.stringify(user)
        }`,
        WRONG_CREDENTIALS,
      );
    }
    return {
      token: encodeUtf8(`rspauth=${proof(`:${uri}`)}`),
      // The client's authorization id is ignored.
      login: { user, endsMs: null, isByToken: false },
    };
  }
}

/** A user, and the password. */
export interface DigestLogin {
  readonly user: string;
  readonly password: Secret;
}

interface DigestClientOptions extends DigestLogin {
  readonly place: DigestPlace;
  readonly randomBytes: (count: number) => Uint8Array;
}

/** The client's side of one exchange; the server begins it. */
export class DigestClient implements SaslClient {
  readonly mechanism = "DIGEST-MD5";
  readonly #options: DigestClientOptions;
  #expected: string | null = null;

  constructor(options: DigestClientOptions) {
    this.#options = options;
  }

  first(): Uint8Array {
    return new Uint8Array(0);
  }

  next(response: Uint8Array): Uint8Array | null {
    if (this.#expected !== null) {
      if (directivesOf(response).get("rspauth") === this.#expected) return null;
      throw new SaslError("the server does not know the password itself");
    }
    const { place, user, password, randomBytes } = this.#options;
    const challenge = directivesOf(response);
    const uri = `${place.service}/${place.realm}`;
    const said = new Map([
      ["charset", "utf-8"],
      ["username", user],
      ["realm", challenge.get("realm") ?? place.realm],
      ["nonce", challenge.get("nonce") ?? ""],
      ["nc", FIRST_USE],
      ["cnonce", encodeBase64(randomBytes(NONCE_BYTES))],
      ["digest-uri", uri],
      ["qop", "auth"],
      ["authzid", user],
    ]);
    const proof = (subject: string) =>
      digestProof({ said, password: password.reveal(), subject });
    this.#expected = proof(`:${uri}`);
    said.set("response", proof(`AUTHENTICATE:${uri}`));
    return encodeUtf8(
      [...said].map(([key, text]) =>
        BARE.includes(key)
          ? `${key}=${text}`
          : `${key}="${text.replaceAll(/["\\]/g, "\\$&")}"`
      ).join(),
    );
  }
}

const BARE = ["charset", "nc", "qop", "response"];

/** The proof of a password for a subject, in hex. */
export function digestProof({ said, password, subject, isAllUtf8 }: {
  readonly said: ReadonlyMap<string, string>;
  readonly password: string;
  readonly subject: string;
  /** Otherwise a name or password is hashed in Latin-1 if it can be represented in it. */
  readonly isAllUtf8?: boolean;
}): string {
  const of = (key: string) => said.get(key) ?? "";
  const encode = said.has("charset") ? encodeUtf8 : encodeLatin1;
  const user = concatBytes(
    [`${of("username")}:`, `${of("realm")}:`, password].map((text) =>
      isAllUtf8 || /[\u0100-\uffff]/.test(text)
        ? encodeUtf8(text)
        : encodeLatin1(text)
    ),
  );
  const authorized = said.has("authzid") ? `:${of("authzid")}` : "";
  const first = concatBytes([
    hash("MD5", user),
    encode(`:${of("nonce")}:${of("cnonce")}${authorized}`),
  ]);
  const nc = said.get("nc") ?? FIRST_USE;
  const hex = (bytes: Uint8Array) => encodeHex(hash("MD5", bytes));
  return hex(
    encode(
      `${hex(first)}:${of("nonce")}:${nc}:${of("cnonce")}:auth:${
        hex(encode(subject))
      }`,
    ),
  );
}

const DIRECTIVE =
  /\s*([a-z-]+)\s*=\s*(?:"((?:[^"\\]|\\[^])*)"|([^\s",]*))\s*(?:,|$)/gy;

/** Parses comma-separated `key=value` pairs. */
function directivesOf(token: Uint8Array): ReadonlyMap<string, string> {
  const text = textOf(token);
  const said = new Map<string, string>();
  let end = 0;
  for (const match of text.matchAll(DIRECTIVE)) {
    const [whole, key, quoted, bare] = match;
    end = match.index + whole.length;
    if (said.has(key)) break;
    said.set(key, quoted?.replaceAll(/\\([^])/g, "$1") ?? bare);
  }
  if (end === text.length && said.size > 0) return said;
  throw new SaslError("Authentication failed: malformed DIGEST-MD5 message");
}

function textOf(token: Uint8Array): string {
  try {
    return decodeUtf8(token);
  } catch {
    return decodeLatin1(token);
  }
}
