// The znode of a delegation token: /delegation_token/tokens/ID.
//
// Source: KIP-48; observed in a ZooKeeper that Apache Kafka 3.9.1 uses.

import { decodeUtf8, encodeUtf8 } from "../../platform/base/bytes.ts";
import { decodeName, encodeName } from "./entity_admin.ts";

export const TOKENS = "/delegation_token/tokens";

/** The stored fields of a token; principals as `User:NAME`. */
export interface DelegationToken {
  readonly id: string;
  readonly owner: string;
  /** The principal that requested it. */
  readonly requester: string;
  /** The principals that may renew it besides the owner. */
  readonly renewers: readonly string[];
  readonly issuedMs: number;
  /** The expiry time, unless it is renewed. */
  readonly expiresMs: number;
  /** The latest time to which it can be renewed. */
  readonly endsMs: number;
}

export function encodeToken(token: DelegationToken): Uint8Array {
  return encodeUtf8(JSON.stringify({
    version: 3,
    owner: encodeName(token.owner),
    tokenRequester: encodeName(token.requester),
    renewers: token.renewers.map(encodeName),
    issueTimestamp: token.issuedMs,
    maxTimestamp: token.endsMs,
    expiryTimestamp: token.expiresMs,
    tokenId: token.id,
  }));
}

/** `null` if it is corrupt. */
export function decodeToken(data: Uint8Array): DelegationToken | null {
  try {
    const json = JSON.parse(decodeUtf8(data));
    const owner = decodeName(json.owner);
    const requester = decodeName(json.tokenRequester ?? json.owner);
    if (owner === null || requester === null) return null;
    return {
      id: json.tokenId,
      owner,
      requester,
      renewers: json.renewers.map(decodeName),
      issuedMs: json.issueTimestamp,
      endsMs: json.maxTimestamp,
      expiresMs: json.expiryTimestamp,
    };
  } catch {
    return null;
  }
}
