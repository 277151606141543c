// PLAIN: sends the password in clear text, so only TLS protects it.
//
//   client: [authzid] NUL user NUL password
//   server: nothing
//
// Source: RFC 4616; observed: errors of Apache Kafka 3.9.1.

import { decodeUtf8, encodeUtf8, NO_BYTES } from "../../base/bytes.ts";
import { hash, isSameSecret } from "../../base/hash.ts";
import type { Secret } from "../../config/secret.ts";
import {
  type SaslClient,
  SaslError,
  type SaslReply,
  type SaslServer,
  WRONG_CREDENTIALS,
} from "./mechanism.ts";

/** Passwords by user. */
export type PlainUsers = ReadonlyMap<string, Secret>;

/** The server's side; knows the users by their names. */
export function plainServer(users: PlainUsers): SaslServer {
  return { respond: (token) => check(token, users) };
}

function check(token: Uint8Array, users: PlainUsers): SaslReply {
  const parts = textOf(token).split("\0");
  if (parts.length !== 3) {
    throw new SaslError(
      `Authentication failed: PLAIN takes 3 parts, got ${parts.length}`,
    );
  }
  const [authorized, user, password] = parts;
  if (user === "" || password === "") {
    throw new SaslError(
      `Authentication failed: no ${user === "" ? "user name" : "password"}`,
    );
  }
  // Always one comparison of equal-length hashes, whether or not the user exists.
  const known = users.get(user);
  const isRight = isSameSecret(
    hash("SHA-256", encodeUtf8(password)),
    hash("SHA-256", encodeUtf8(known?.reveal() ?? "")),
  );
  if (known === undefined || !isRight) {
    throw new SaslError(
      `${known === undefined ? "no user" : "wrong password of"} ${
        JSON.stringify(user)
      }`,
      WRONG_CREDENTIALS,
    );
  }
  if (authorized !== "" && authorized !== user) {
    throw new SaslError(
      "Authentication failed: the authorization id must match the user name",
    );
  }
  return { token: NO_BYTES, login: { user, endsMs: null, isByToken: false } };
}

function textOf(token: Uint8Array): string {
  try {
    return decodeUtf8(token);
  } catch {
    throw new SaslError("Authentication failed: the token is not valid UTF-8");
  }
}

/** The client's side. */
export function plainClient(user: string, password: Secret): SaslClient {
  return {
    mechanism: "PLAIN",
    first: () => encodeUtf8(`\0${user}\0${password.reveal()}`),
    next: () => null,
  };
}
