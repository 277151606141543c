// The messages of a SCRAM exchange, and the keys that both sides derive from them.
//
//   client-first  = "n,[a=authzid]," bare        bare = "n=user,r=nonce" *("," key=value)
//   server-first  = "r=nonce own-nonce,s=salt,i=iterations"
//   client-final  = "c=biws,r=nonce own-nonce" ",p=proof"
//   server-final  = "v=signature" | "e=error"
//
// Source: RFC 5802, section 5; KIP-48 for `tokenauth`.

import {
  decodeBase64,
  decodeUtf8,
  encodeBase64,
  encodeUtf8,
} from "../../base/bytes.ts";
import { hmac } from "../../base/hash.ts";
import { SaslError } from "./mechanism.ts";
import type { ScramMechanism } from "./scram_credential.ts";

/** A parsed client-first message. */
export interface ClientFirst {
  /** `n,[a=authzid],`: repeated in base64 as the channel binding. */
  readonly header: string;
  /** The rest, which is signed. */
  readonly bare: string;
  readonly authorized: string;
  readonly user: string;
  readonly nonce: string;
  readonly extensions: ReadonlyMap<string, string>;
}

const VALUE = "(?:[^\\x00=,]|=2C|=3D)+";
const CLIENT_FIRST = new RegExp(
  `^(n,(?:a=(${VALUE}))?,)(n=(${VALUE}),r=([\\x21-\\x2B\\x2D-\\x7E]+)((?:,[A-Za-z]+=[^\\x00,]*)*))$`,
);

/** @throws {SaslError} If the message is not of this form. */
export function parseClientFirst(token: Uint8Array): ClientFirst {
  const match = CLIENT_FIRST.exec(textOf(token));
  if (match === null) throw malformed();
  const [, header, authorized = "", bare, user, nonce, extensions] = match;
  return {
    header,
    bare,
    authorized: fromSaslName(authorized),
    user: fromSaslName(user),
    nonce,
    extensions: new Map(
      extensions.split(",").slice(1).map((item) => {
        const end = item.indexOf("=");
        return [item.slice(0, end), item.slice(end + 1)];
      }),
    ),
  };
}

export interface ServerFirst {
  readonly text: string;
  readonly nonce: string;
  readonly salt: Uint8Array;
  readonly iterations: number;
}

/** @throws {SaslError} If the message is not of this form. */
export function parseServerFirst(token: Uint8Array): ServerFirst {
  const text = textOf(token);
  const match = /^r=([^,]+),s=([^,]+),i=(\d{1,9})(?:,.*)?$/.exec(text);
  if (match === null) throw malformed();
  return {
    text,
    nonce: match[1],
    salt: bytesOf(match[2]),
    iterations: Number(match[3]),
  };
}

export interface ClientFinal {
  readonly binding: string;
  readonly nonce: string;
  readonly proof: Uint8Array;
  /** All before the proof, which is signed. */
  readonly withoutProof: string;
}

/** @throws {SaslError} If the message is not of this form. */
export function parseClientFinal(token: Uint8Array): ClientFinal {
  const match = /^(c=([^,]+),r=([^,]+)(?:,[A-Za-z]=[^,]*)*),p=([^,]+)$/
    .exec(textOf(token));
  if (match === null) throw malformed();
  return {
    withoutProof: match[1],
    binding: match[2],
    nonce: match[3],
    proof: bytesOf(match[4]),
  };
}

/** What both sides sign: all messages before the proof. */
export function authMessage(
  clientFirstBare: string,
  serverFirst: string,
  withoutProof: string,
): Uint8Array {
  return encodeUtf8(`${clientFirstBare},${serverFirst},${withoutProof}`);
}

/** XORs a key with the signature made with its hash. */
export function xor(one: Uint8Array, other: Uint8Array): Uint8Array {
  return one.map((byte, index) => byte ^ other[index]);
}

/** The signature of the exchanged messages. */
export function signed(
  { hash }: ScramMechanism,
  key: Uint8Array,
  message: Uint8Array,
): Uint8Array {
  return hmac(hash, key, message);
}

/** Escapes a user name for a message, in which a comma and `=` are special. */
export function toSaslName(name: string): string {
  return name.replaceAll("=", "=3D").replaceAll(",", "=2C");
}

function fromSaslName(name: string): string {
  return name.replaceAll("=2C", ",").replaceAll("=3D", "=");
}

/** The channel binding of a header: none, but the header itself. */
export function bindingOf(header: string): string {
  return encodeBase64(encodeUtf8(header));
}

function bytesOf(text: string): Uint8Array {
  try {
    return decodeBase64(text);
  } catch {
    throw malformed();
  }
}

function textOf(token: Uint8Array): string {
  try {
    return decodeUtf8(token);
  } catch {
    throw malformed();
  }
}

function malformed(): SaslError {
  return new SaslError("Authentication failed: malformed SCRAM message");
}
