// Java's own formats of key stores: JKS and JCEKS.

// The package's main module would add a second version of node-forge to every bundle.
import JksParser from "jks-js/parser";
import { bytesEqual, concatBytes, encodeUtf8 } from "../../base/bytes.ts";
import { derValues } from "../../base/der.ts";
import { hash } from "../../base/hash.ts";
import { decryptCbc } from "./forge.ts";
import {
  JKS_MAGIC,
  type StoreContent,
  StoreError,
  storeKind,
  type StorePasswords,
} from "./java_stores.ts";
import { toPem } from "./pem.ts";

const SHA1_BYTES = 20;
/** Java's limit. */
const JCEKS_ITERATIONS_MAX = 5_000_000;

/** A trusted certificate, or a private key with its chain. */
interface JksEntry {
  readonly alias: string;
  readonly cert?: { readonly value: Uint8Array };
  readonly chain?: readonly { readonly value: Uint8Array }[];
  readonly protectedPrivateKey?: Uint8Array;
}

export async function readJks(
  bytes: Uint8Array,
  { store, key, isTrustStore }: StorePasswords,
): Promise<StoreContent> {
  const { Buffer } = process.getBuiltinModule("node:buffer");
  const pemOf = ({ value }: { value: Uint8Array }) =>
    toPem("CERTIFICATE", value);
  try {
    // Without a password the content is not verified, as in Java.
    if (store !== null && !isIntact(bytes, store.reveal())) {
      throw new StoreError("its password is wrong", "store");
    }
    // The two formats differ only in their first bytes and in how keys are encrypted.
    const asJks = Buffer.from(bytes);
    asJks.writeUInt32BE(JKS_MAGIC);
    const entries = new JksParser(asJks).parse() as readonly JksEntry[];
    const password = (key ?? store)?.reveal() ?? "";
    const decrypt = storeKind(bytes) === "JKS"
      ? decryptJksKey
      : decryptJceksKey;
    return {
      keys: await Promise.all(
        entries.filter(({ chain, protectedPrivateKey }) =>
          protectedPrivateKey && chain?.length && !isTrustStore
        ).map(async ({ alias, chain, protectedPrivateKey }) => ({
          name: alias,
          privateKey: toPem(
            "PRIVATE KEY",
            await decrypt(protectedPrivateKey!, password),
          ),
          chain: chain!.map(pemOf).join(""),
        })),
      ),
      authorities: entries.flatMap(({ cert, chain }) =>
        cert ?? chain?.[0] ?? []
      ).map(pemOf),
    };
  } catch (error) {
    if (error instanceof StoreError) throw error;
    throw new StoreError(
      storeKind(bytes) === "JKS"
        ? "it is corrupt"
        : 'it is corrupt, or holds a secret key: remove that with "keytool -delete"',
      null,
    );
  }
}

function utf16(password: string): Uint8Array {
  return process.getBuiltinModule("node:buffer").Buffer.from(
    password,
    "utf16le",
  ).swap16();
}

/** A store ends with a digest of its password, a fixed phrase and its content. */
function isIntact(bytes: Uint8Array, password: string): boolean {
  const parts = [
    utf16(password),
    encodeUtf8("Mighty Aphrodite"),
    bytes.subarray(0, -SHA1_BYTES),
  ];
  return bytesEqual(
    hash("SHA-1", concatBytes(parts)),
    bytes.subarray(-SHA1_BYTES),
  );
}

/**
 * Returns PKCS #8; the library's own function fails on Ed25519 keys. The data is
 * a salt, the key XORed with a chain of SHA-1 digests, and a checksum.
 */
function decryptJksKey(info: Uint8Array, password: string): Uint8Array {
  const [, { content }] = derValues(derValues(info)[0].content);
  const secret = utf16(password);
  const digest = (data: Uint8Array) =>
    hash("SHA-1", concatBytes([secret, data]));
  const key = Uint8Array.from(content.subarray(SHA1_BYTES, -SHA1_BYTES));
  let pad: Uint8Array = content.subarray(0, SHA1_BYTES);
  for (let i = 0; i < key.length; i++) {
    if (i % SHA1_BYTES === 0) pad = digest(pad);
    key[i] ^= pad[i % SHA1_BYTES];
  }
  if (!bytesEqual(digest(key), content.subarray(-SHA1_BYTES))) {
    throw new StoreError("the password of its key is wrong", "key");
  }
  return key;
}

/**
 * Java's PBEWithMD5AndTripleDES: each half of the salt is hashed with the password many
 * times, and the two digests are the key and the initialization vector.
 */
async function decryptJceksKey(
  info: Uint8Array,
  password: string,
): Promise<Uint8Array> {
  const [algorithm, { content }] = derValues(derValues(info)[0].content);
  const [{ content: salt }, { content: count }] = derValues(
    derValues(algorithm.content)[1].content,
  );
  const iterations = count.reduce((sum, byte) => sum * 256 + byte, 0);
  if (iterations > JCEKS_ITERATIONS_MAX) {
    throw new RangeError("Too many iterations");
  }
  const { createHash } = process.getBuiltinModule("node:crypto");
  const derived = concatBytes(
    [salt.subarray(0, 4), salt.subarray(4)].map((half) => {
      let digest = half;
      for (let i = 0; i < iterations; i++) {
        digest = createHash("md5").update(digest).update(password, "latin1")
          .digest();
      }
      return digest;
    }),
  );
  const key = await decryptCbc(
    "3DES-CBC",
    derived.subarray(0, 24),
    derived.subarray(24),
    content,
  );
  try {
    if (derValues(key!).length === 1) return key!;
  } catch {
    // A wrong password gives bad padding, or bytes that are not DER.
  }
  throw new StoreError("the password of its key is wrong", "key");
}
