// Authorization for znodes: authenticated identities, ACLs, and their schemes.
//
//   scheme   a client's identity            what an ACL may name
//   world    –                              anyone
//   auth     –                              all identities of the client that sets the ACL
//   digest   user:base64(sha1(user:pass))   the same
//   ip       its address                    an address, or address/bits
//   x509     the subject of its certificate the same
//   sasl     its authenticated name         a name, if SASL users are configured
//   super    ""                             –: may do everything
//
// Digests are SHA-1 without salt: they keep mistakes out, not attackers.
//
// Source: ZooKeeper documentation, "ZooKeeper access control using ACLs".

import { encodeBase64 } from "../../platform/base/bytes.ts";
import { hash } from "../../platform/base/hash.ts";
import { ZkError } from "../../platform/wire/zookeeper/errors.ts";
import type {
  Acl,
  aclId,
  RecordOf,
} from "../../platform/wire/zookeeper/records.ts";
import { DEFAULT_RULES, type Rules } from "./rules.ts";
import { subjectOf } from "../../platform/security/tls/subject.ts";
import { Permission } from "./acl_cache.ts";
import {
  addressBits,
  inNetwork,
  parseNetwork,
} from "../../platform/base/ip_network.ts";

/** An authenticated identity of a client. */
export type Identity = RecordOf<typeof aclId>;

/** May do everything to everything. */
export const SUPER: Identity = { scheme: "super", id: "" };

/**
 * Whether one of the identities has the permission.
 *
 * @param acl `null` or empty permits everything, as for the initial znodes.
 * @param permission One of `Permission`, or several added up: any will do.
 */
export function isPermitted(
  acl: readonly Acl[] | null,
  permission: number,
  identities: readonly Identity[],
): boolean {
  if (acl === null || acl.length === 0) return true;
  if (identities.some(({ scheme }) => scheme === SUPER.scheme)) return true;
  return acl.some(({ perms, id }) =>
    (perms & permission) !== 0 &&
    (isAnyone(id) || identities.some((each) => matches(each, id)))
  );
}

/**
 * The ACL as it is stored: without duplicates, then with `auth` replaced by the client's
 * identities.
 *
 * @throws {ZkError} INVALID_ACL if it is empty, or names no identity.
 */
export function resolveAcl(
  path: string,
  acl: readonly Acl[] | null,
  identities: readonly Identity[],
  rules: AclRules = DEFAULT_RULES,
): readonly Acl[] {
  const resolved: Acl[] = [];
  for (const entry of withoutRepeats(acl ?? [])) {
    const { perms, id } = entry;
    if (isAnyone(id)) resolved.push(entry);
    else if (id.scheme === "auth") {
      const proven = identities.filter(isProven);
      if (proven.length === 0) throw new ZkError("INVALID_ACL", path);
      for (const each of proven) resolved.push({ perms, id: each });
    } else if (isValid(id, rules)) {
      resolved.push(entry);
    } else throw new ZkError("INVALID_ACL", path);
  }
  if (resolved.length === 0) throw new ZkError("INVALID_ACL", path);
  return resolved;
}

function withoutRepeats(acl: readonly Acl[]): readonly Acl[] {
  return acl.filter((entry, index) =>
    acl.findIndex(({ perms, id }) =>
      perms === entry.perms && isSame(id, entry.id)
    ) === index
  );
}

/** Shows the hashes in an ACL as `x`, unless the client may see them. */
export function maskDigests(
  acl: readonly Acl[],
  identities: readonly Identity[],
): readonly Acl[] {
  if (isPermitted(acl, Permission.admin, identities)) return acl;
  return acl.map((entry) => {
    const { scheme, id } = entry.id;
    if (scheme !== "digest") return entry;
    return { ...entry, id: { scheme, id: `${id.split(":", 1)[0]}:x` } };
  });
}

/**
 * The identities that the bytes of an auth packet prove.
 *
 * @param superDigest `user:base64` of the super user; `null` for none.
 * @returns `null` if the scheme is unknown, including x509 and sasl, which have no
 * providers. No new identity for `ip`, which a client has anyway.
 */
export function authenticate(
  scheme: string,
  auth: Uint8Array,
  superDigest: string | null,
): readonly Identity[] | null {
  if (scheme === "ip") return [];
  if (scheme !== "digest") return null;
  const id = digestOf(auth);
  const identity = { scheme, id };
  return id === superDigest ? [SUPER, identity] : [identity];
}

/** `user:base64(sha1(user:password))` of `user:password`. */
export function digestOf(userAndPassword: Uint8Array): string {
  const colon = userAndPassword.indexOf(0x3a);
  const user = colon < 0 ? userAndPassword : userAndPassword.subarray(0, colon);
  const sha1 = hash("SHA-1", userAndPassword);
  return `${new TextDecoder().decode(user)}:${encodeBase64(sha1)}`;
}

/**
 * The identities that a verified certificate proves.
 *
 * @param superSubject The subject of the super user; `null` for none.
 */
export function certifiedIdentities(
  certificate: Uint8Array,
  superSubject: string | null,
): readonly Identity[] {
  const id = subjectOf(certificate);
  const identity = { scheme: "x509", id };
  return id === superSubject ? [SUPER, identity] : [identity];
}

/** The identity that every client gets from its address. */
export function addressIdentity(host: string): Identity {
  return { scheme: "ip", id: host };
}

function isAnyone({ scheme, id }: Identity): boolean {
  return scheme === "world" && id === "anyone";
}

function isSame(a: Identity, b: Identity): boolean {
  return a.scheme === b.scheme && a.id === b.id;
}

/** An address is too weak an identity to own a znode. */
function isProven({ scheme }: Identity): boolean {
  return scheme !== "ip" && scheme !== "world";
}

function matches(identity: Identity, named: Identity): boolean {
  if (identity.scheme !== named.scheme) return false;
  if (identity.id === named.id) return true;
  // The user who authenticates with this name, as in ZooKeeper.
  if (named.scheme === "sasl") return identity.id === "super";
  if (named.scheme !== "ip") return false;
  const network = parseNetwork(named.id);
  const address = addressBits(identity.id);
  return network !== null && address !== null && inNetwork(address, network);
}

type AclRules = Pick<Rules, "furtherSchemes" | "saslUsers">;

function isValid(
  { scheme, id }: Identity,
  { furtherSchemes, saslUsers = [] }: AclRules,
): boolean {
  if (scheme !== "ip" && !furtherSchemes.includes(scheme)) return false;
  switch (scheme) {
    case "digest":
      return id.split(":").length === 2;
    case "ip":
      return parseNetwork(id) !== null;
    case "sasl":
      // An unknown name with a realm is a Kerberos principal: NAME[/HOST]@REALM.
      return saslUsers.includes(id) || !id.includes("@") ||
        /^[^/@]*(\/[^/@]*)?@[^/@]*$/.test(id);
    case "x509":
      return true;
    default:
      return false;
  }
}
