// Key stores and trust stores in PKCS #12.
//
// Source: RFC 7292.

import { bytesEqual } from "../../base/bytes.ts";
import {
  der,
  type DerValue,
  derValues,
  oid,
  readOid,
  Tag,
} from "../../base/der.ts";
import { parseCertificate } from "../../host/tls/x509.ts";
import {
  type Bag,
  type Forge,
  loadForge,
  openPrivateKey,
  parseDer,
  printDer,
} from "./forge.ts";
import {
  type StoreContent,
  StoreError,
  type StorePasswords,
} from "./java_stores.ts";
import { derOf, pemBlocks, toPem } from "./pem.ts";
import { withoutPbmac } from "./pbmac.ts";

const DATA = "1.2.840.113549.1.7.1";
const KEY_BAG = "1.2.840.113549.1.12.10.1.1";
const SHROUDED_KEY_BAG = "1.2.840.113549.1.12.10.1.2";
const SECRET_BAG = "1.2.840.113549.1.12.10.1.5";
/** The tag `[0] EXPLICIT`. */
const EXPLICIT = 0xa0;

/** A node's key stores and trust stores, before and after a renewal. */
const RECENT_MAX = 8;

/**
 * The stores that were opened last, by a digest of their bytes and passwords. Deriving the
 * keys of one store of Java 8 takes about a second, and every listener opens the same stores.
 */
const recent = new Map<string, StoreContent>();

export async function readP12(
  bytes: Uint8Array,
  passwords: StorePasswords,
): Promise<StoreContent> {
  const { store, key, isTrustStore } = passwords;
  const id = process.getBuiltinModule("node:crypto").createHash("sha256")
    .update(JSON.stringify([store?.reveal(), key?.reveal(), isTrustStore]))
    .update(bytes).digest("hex");
  const content = recent.get(id) ?? await openP12(bytes, passwords);
  recent.set(id, content);
  if (recent.size > RECENT_MAX) recent.delete(recent.keys().next().value!);
  return content;
}

async function openP12(
  bytes: Uint8Array,
  passwords: StorePasswords,
): Promise<StoreContent> {
  const forge = await loadForge();
  const { pki } = forge;
  const bags = await readBags(forge, bytes, passwords);
  const certificates = bags.filter(({ type }) => type === pki.oids.certBag)
    .map((bag) => ({
      id: idOf(bag),
      isTrusted: bag.attributes?.trustedKeyUsage !== undefined,
      pem: toPem(
        "CERTIFICATE",
        // The library knows RSA only, and leaves others as they are.
        printDer(forge, bag.cert ? pki.certificateToAsn1(bag.cert) : bag.asn1),
      ),
    }));
  const keys = bags.filter(({ type }) =>
    type === pki.oids.keyBag || type === pki.oids.pkcs8ShroudedKeyBag
  ).map((bag) => {
    const id = idOf(bag);
    const info = bag.key
      ? pki.wrapRsaPrivateKey(pki.privateKeyToAsn1(bag.key))
      : bag.asn1;
    const own = certificates.find((each) => id !== "" && each.id === id) ??
      certificates[0];
    return {
      name: bag.attributes?.friendlyName?.[0] ?? "",
      privateKey: toPem("PRIVATE KEY", printDer(forge, info)),
      chain: own ? chainOf(own.pem, certificates.map(({ pem }) => pem)) : "",
    };
  });
  // The keys of a trust store may have been left out; their certificates have an id.
  const hasKeys = keys.length > 0 || certificates.some(({ id }) => id !== "");
  return {
    keys,
    authorities: [
      ...certificates.filter(({ id, isTrusted }) =>
        isTrusted || id !== "" || !hasKeys
      )
        .map(({ pem }) => pem),
      ...keys.flatMap(({ chain }) => pemBlocks(chain)[0]?.text ?? []),
    ],
  };
}

/** The library's errors have no codes or classes, so this matches their text. */
async function readBags(
  forge: Forge,
  bytes: Uint8Array,
  passwords: StorePasswords,
): Promise<Bag[]> {
  const { store } = passwords;
  const read = (from: Uint8Array) =>
    forge.pkcs12.pkcs12FromAsn1(parseDer(forge, from), false, store?.reveal())
      .safeContents.flatMap(({ safeBags }) => safeBags);
  try {
    bytes = withoutPbmac(bytes, store?.reveal() ?? "");
    try {
      return read(bytes);
    } catch (error) {
      // The library checks the MAC before it reads any entry.
      if (/MAC/.test((error as Error).message)) throw error;
      return read(await withPlainKeys(bytes, passwords));
    }
  } catch (error) {
    if (error instanceof StoreError) throw error;
    // Its messages name functions of the library.
    throw /mac|password|decrypt/i.test((error as Error).message)
      ? new StoreError(
        store === null ? "it has a password" : "its password is wrong",
        "store",
      )
      : new StoreError("it is corrupt", null);
  }
}

/**
 * Rewrites a store for the library, which knows neither secret keys nor a key password:
 * secret keys are left out, and private keys are decrypted. The MAC is dropped.
 */
async function withPlainKeys(
  bytes: Uint8Array,
  { store, key, isTrustStore }: StorePasswords,
): Promise<Uint8Array> {
  const children = (value: DerValue) => derValues(value.content);
  const itemsOf = (info: DerValue) =>
    children(children(children(children(info)[1])[0])[0]);
  const dataOf = (items: readonly Uint8Array[]) =>
    der(
      Tag.SEQUENCE,
      oid(DATA),
      der(EXPLICIT, der(Tag.OCTET_STRING, der(Tag.SEQUENCE, ...items))),
    );
  const rewriteBag = async (bag: DerValue): Promise<Uint8Array[]> => {
    const [type, value, ...attributes] = children(bag);
    const kind = readOid(type.content);
    if (kind !== SHROUDED_KEY_BAG) {
      return kind === SECRET_BAG ? [] : [bag.whole];
    }
    if (isTrustStore) return [];
    const plain = await openPrivateKey(
      value.content,
      (key ?? store)?.reveal() ?? "",
    );
    if (plain === null) {
      throw new StoreError("the password of its key is wrong", "key");
    }
    return [
      der(
        Tag.SEQUENCE,
        oid(KEY_BAG),
        der(EXPLICIT, plain),
        ...attributes.map(({ whole }) => whole),
      ),
    ];
  };
  const [version, safes] = children(derValues(bytes)[0]);
  const rewritten = await Promise.all(
    itemsOf(safes).map(async (safe) =>
      readOid(children(safe)[0].content) === DATA
        ? dataOf((await Promise.all(itemsOf(safe).map(rewriteBag))).flat())
        : safe.whole
    ),
  );
  return der(Tag.SEQUENCE, version.whole, dataOf(rewritten));
}

/** The id that links a key to its certificate. */
function idOf({ attributes }: Bag): string {
  return attributes?.localKeyId?.[0] ?? "";
}

/** A certificate followed by its issuers; a store also holds unrelated ones. */
function chainOf(own: string, all: readonly string[]): string {
  const chain = [own];
  for (const last of chain) {
    const { issuer } = parseCertificate(derOf(last));
    const next = all.find((pem) =>
      !chain.includes(pem) &&
      bytesEqual(parseCertificate(derOf(pem)).subject.whole, issuer.whole)
    );
    if (next !== undefined) chain.push(next);
  }
  return chain.join("");
}
