// A stored SCRAM credential: never the password, but two keys derived from it, as one
// value in the user's config:
//
//   SCRAM-SHA-512 = salt=BASE64,stored_key=BASE64,server_key=BASE64,iterations=N
//
// Source: RFC 5802, section 3; KIP-554; observed in a ZooKeeper that Apache Kafka
// 3.9.1 uses.

import { decodeBase64, encodeBase64, encodeUtf8 } from "../../base/bytes.ts";
import { hash, type HashName, hmac } from "../../base/hash.ts";

/** A SCRAM mechanism. */
export interface ScramMechanism {
  /** Its code in requests. */
  readonly type: number;
  readonly name: "SCRAM-SHA-256" | "SCRAM-SHA-512";
  readonly hash: HashName;
}

export const SCRAM_MECHANISMS: readonly ScramMechanism[] = [
  { type: 1, name: "SCRAM-SHA-256", hash: "SHA-256" },
  { type: 2, name: "SCRAM-SHA-512", hash: "SHA-512" },
];

/** The mechanism of a name, in capitals. */
export function scramMechanism(name: string): ScramMechanism | undefined {
  return SCRAM_MECHANISMS.find((each) => each.name === name);
}

/** Fewer are too weak, more would keep a broker busy. */
export const SCRAM_ITERATIONS_MIN = 4096;
export const SCRAM_ITERATIONS_MAX = 16_384;

export interface SaltedPassword {
  readonly salt: Uint8Array;
  readonly saltedPassword: Uint8Array;
  readonly iterations: number;
}

/** What a server stores for a password. */
export interface ScramCredential {
  readonly salt: Uint8Array;
  readonly storedKey: Uint8Array;
  readonly serverKey: Uint8Array;
  readonly iterations: number;
}

/** Derives the two keys from a salted password. */
export function scramCredential(
  mechanism: ScramMechanism,
  { salt, saltedPassword, iterations }: SaltedPassword,
): ScramCredential {
  const key = (name: string) =>
    hmac(mechanism.hash, saltedPassword, encodeUtf8(name));
  return {
    salt,
    iterations,
    storedKey: hash(mechanism.hash, key("Client Key")),
    serverKey: key("Server Key"),
  };
}

/** The value to store. */
export function formatScramCredential(
  mechanism: ScramMechanism,
  password: SaltedPassword,
): string {
  return encodeScramCredential(scramCredential(mechanism, password));
}

/** The stored value of a credential. */
export function encodeScramCredential(
  { salt, storedKey, serverKey, iterations }: ScramCredential,
): string {
  return `salt=${encodeBase64(salt)},stored_key=${encodeBase64(storedKey)},` +
    `server_key=${encodeBase64(serverKey)},iterations=${iterations}`;
}

const KEPT =
  /^salt=([^,]+),stored_key=([^,]+),server_key=([^,]+),iterations=(\d{1,9})$/;

/** Parses the stored value; `null` if it is corrupt. */
export function parseScramCredential(text: string): ScramCredential | null {
  const [, salt, storedKey, serverKey, iterations] = KEPT.exec(text) ?? [];
  if (iterations === undefined) return null;
  try {
    return {
      salt: decodeBase64(salt),
      storedKey: decodeBase64(storedKey),
      serverKey: decodeBase64(serverKey),
      iterations: Number(iterations),
    };
  } catch {
    return null;
  }
}

/** The iteration count; 0 if the value has none. */
export function scramIterations(credential: string): number {
  return Number(/(?:^|,)iterations=(\d+)/.exec(credential)?.[1] ?? 0);
}
