// Cryptographic hashes, from the runtime's own implementation, which is loaded on first
// use.
//
// Source: RFC 2104 (HMAC), FIPS 180-4 (SHA-1, SHA-2).

/** Use MD5 and SHA-1 only where a protocol requires them: they are not collision-resistant. */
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

/** Derives a key from a password, slowly by design; it has the hash's length. Source: RFC 8018, 5.2. */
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

/** Whether two secrets are equal, compared in constant time. */
export function isSameSecret(one: Uint8Array, other: Uint8Array): boolean {
  return one.length === other.length && loaded().timingSafeEqual(one, other);
}
