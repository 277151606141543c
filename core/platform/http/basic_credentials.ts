// Reads the user name and password of an `Authorization: Basic` header, or the token of `Bearer`.
//
// Source: RFC 7617, RFC 6750.

import { decodeBase64, decodeUtf8 } from "../base/bytes.ts";

export interface BasicCredentials {
  readonly user: string;
  readonly password: string;
}

/**
 * The first colon ends the name, but a Kafka user's name may contain colons, as in
 * `system:serviceaccount:shop:billing`. A client writes those as `%3A`. No other split is tried,
 * because failed logins are logged with the name, which would then hold a part of the password.
 *
 * @returns The candidates to try, with the literal name first; none if the header is invalid.
 */
export function basicCredentials(header: string): BasicCredentials[] {
  const encoded = /^basic +([\w+/=-]+)$/i.exec(header)?.[1] ?? "";
  let text: string;
  try {
    text = decodeUtf8(decodeBase64(encoded));
  } catch {
    return [];
  }
  // SASL PLAIN separates its fields with NUL.
  const [, name, password] = /^([^:\0]+):([^\0]+)$/.exec(text) ?? [];
  if (name === undefined) return [];
  return [...new Set([name, name.replaceAll(/%3A/gi, ":")])]
    .map((user) => ({ user, password }));
}

/** `undefined` if the header has no bearer token. */
export function bearerToken(header: string): string | undefined {
  return /^bearer +([\w.~+/=-]+)$/i.exec(header)?.[1];
}
