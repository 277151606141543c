// Cryptographic hashes, from the runtime's own implementation, which is loaded on first
// use.
//
// Source: RFC 2104 (HMAC), FIPS 180-4 (SHA-1, SHA-2).

/** MD5 and SHA-1 only where others ask for them: they do not resist collisions. */
export type HashName = "MD5" | "SHA-1" | "SHA-256" | "SHA-512";

let crypto: typeof import("node:crypto") | undefined;

function loaded(): typeof import("node:crypto") {
  return crypto ??= process.getBuiltinModule("node:crypto");
}

/** The hash of `bytes`: 16, 20, 32 or 64 bytes. */
export function hash(name: HashName, bytes: Uint8Array): Uint8Array {
  const digest = loaded().createHash(nodeName(name)).update(bytes).digest();
  return new Uint8Array(digest);
}

/** The keyed hash of `bytes`: 20, 32 or 64 bytes. */
export function hmac(
  name: HashName,
  key: Uint8Array,
  bytes: Uint8Array,
): Uint8Array {
  const mac = loaded().createHmac(nodeName(name), key).update(bytes).digest();
  return new Uint8Array(mac);
}

function nodeName(name: HashName): string {
  return name.replace("-", "").toLowerCase();
}

/** A key of a password that is slow to guess, as long as the hash. Source: RFC 8018, 5.2. */
export function pbkdf2(
  name: HashName,
  password: Uint8Array,
  salt: Uint8Array,
  iterations: number,
): Uint8Array {
  const algorithm = nodeName(name);
  const sizeBytes =
    { MD5: 16, "SHA-1": 20, "SHA-256": 32, "SHA-512": 64 }[name];
  const key = loaded().pbkdf2Sync(
    password,
    salt,
    iterations,
    sizeBytes,
    algorithm,
  );
  return new Uint8Array(key);
}

/** Whether two secrets are the same, in a time that does not tell where they differ. */
export function isSameSecret(one: Uint8Array, other: Uint8Array): boolean {
  return one.length === other.length && loaded().timingSafeEqual(one, other);
}
