// Dynamically configured broker passwords are stored on the coordinator, encrypted with
// `password.encoder.secret`. Each lists its parameters as comma-separated `name:value`
// pairs:
//
//   keyFactoryAlgorithm, salt, iterations, keyLength     the key, by PBKDF2
//   cipherAlgorithm, initializationVector                AES in CBC or GCM
//   encryptedPassword, passwordLength
//
// A KRaft-style node without that secret stores `unencrypted:BASE64`. Kafka 4 has no such
// secret either.
//
// Source: KIP-226; observed: what Apache Kafka 3.9.1 writes and reads.

import type { DecipherGCM } from "node:crypto";
import {
  concatBytes,
  decodeBase64,
  decodeUtf8,
  encodeBase64,
  encodeUtf8,
} from "../base/bytes.ts";
import type { BrokerConfig } from "../config/broker/broker_config.ts";
import { ConfigError } from "../config/config_error.ts";
import type { Secret } from "../config/secret.ts";

export type EncoderConfig = Pick<
  BrokerConfig,
  | "password.encoder.iterations"
  | "password.encoder.key.length"
  | "password.encoder.old.secret"
  | "password.encoder.secret"
>;

type Fields = Readonly<Record<string, string>>;

const SALT_BYTES = 256;
const BLOCK_BYTES = 16;
const UNENCRYPTED = "unencrypted:";

const crypto = () => process.getBuiltinModule("node:crypto");

export function hasSecret(config: EncoderConfig): boolean {
  return Boolean(config["password.encoder.secret"]?.reveal());
}

/** @throws {ConfigError} If there is no secret, or no key of such a length. */
export function sealPassword(
  password: string,
  config: EncoderConfig,
  randomBytes: (count: number) => Uint8Array,
): string {
  const secret = config["password.encoder.secret"];
  const bits = config["password.encoder.key.length"];
  if (!secret?.reveal()) {
    throw new ConfigError(
      "Password encoder secret not configured: passwords are kept encrypted " +
        "only. Set password.encoder.secret in server.properties",
    );
  }
  if (![128, 192, 256].includes(bits)) {
    throw new ConfigError(
      `password.encoder.key.length: expected 128, 192 or 256, got ${bits}`,
    );
  }
  const vector = randomBytes(BLOCK_BYTES);
  const fields = {
    keyFactoryAlgorithm: "PBKDF2WithHmacSHA512",
    salt: encodeBase64(randomBytes(SALT_BYTES)),
    iterations: String(config["password.encoder.iterations"]),
    keyLength: String(bits),
    cipherAlgorithm: "AES/CBC/PKCS5Padding",
    initializationVector: encodeBase64(vector),
    passwordLength: String(password.length),
  };
  const cipher = crypto().createCipheriv(
    `aes-${bits}-cbc`,
    keyOf(fields, secret),
    vector,
  );
  const sealed = concatBytes([
    cipher.update(encodeUtf8(password)),
    cipher.final(),
  ]);
  return Object.entries({ ...fields, encryptedPassword: encodeBase64(sealed) })
    .map((field) => field.join(":")).join();
}

/** The stored form of a password if there is no secret. */
export function unencryptedPassword(password: string): string {
  return UNENCRYPTED + encodeBase64(encodeUtf8(password));
}

export function isUnencrypted(stored: string): boolean {
  return stored.startsWith(UNENCRYPTED);
}

/** `null` if the secret does not decrypt it. */
export function openPassword(
  stored: string,
  secret: Secret | null,
): string | null {
  const fields: Fields = Object.fromEntries(
    stored.split(",").map((field) => field.split(":")),
  );
  try {
    if (isUnencrypted(stored)) {
      return decodeUtf8(decodeBase64(fields.unencrypted));
    }
    if (secret === null) return null;
    const mode = fields.cipherAlgorithm.split("/")[1].toLowerCase();
    const cipher = crypto().createDecipheriv(
      `aes-${fields.keyLength}-${mode}`,
      keyOf(fields, secret),
      decodeBase64(fields.initializationVector),
    );
    let sealed = decodeBase64(fields.encryptedPassword);
    if (mode === "gcm") {
      (cipher as DecipherGCM).setAuthTag(sealed.subarray(-BLOCK_BYTES));
      sealed = sealed.subarray(0, -BLOCK_BYTES);
    }
    const password = decodeUtf8(
      concatBytes([cipher.update(sealed), cipher.final()]),
    );
    return password.length === Number(fields.passwordLength) ? password : null;
  } catch {
    return null;
  }
}

function keyOf(fields: Fields, secret: Secret): Uint8Array {
  return crypto().pbkdf2Sync(
    secret.reveal(),
    decodeBase64(fields.salt),
    Number(fields.iterations),
    Number(fields.keyLength) / 8,
    fields.keyFactoryAlgorithm.replace("PBKDF2WithHmac", "").toLowerCase(),
  );
}
