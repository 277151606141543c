// Handles a client's first frame, which requests a new session or resumes an existing
// one.
//
//   protocolVersion: int; lastZxidSeen: long; timeOut: int; sessionId: long;
//   passwd: buffer; readOnly: boolean, from newer clients only
//
// Source: ZooKeeper's published jute files (3.8), `ConnectRequest`.

import { Reader } from "../../platform/wire/reader.ts";
import { juteCodec } from "../../platform/wire/zookeeper/jute.ts";
import { connectRequest } from "../../platform/wire/zookeeper/records.ts";

export interface ConnectRequest {
  readonly lastZxidSeen: bigint;
  /** The requested session timeout, in milliseconds. */
  readonly timeoutMs: number;
  /** 0n for a new session. */
  readonly sessionId: bigint;
  readonly password: Uint8Array;
  /** Whether the client accepts a read-only server; `null` if the field is absent. */
  readonly readOnly: boolean | null;
}

/** @throws {DecodeError} If the bytes are not a valid connect request. */
export function decodeConnect(frame: Uint8Array): ConnectRequest {
  const reader = new Reader(frame);
  const request = juteCodec(connectRequest).decode(reader);
  return {
    lastZxidSeen: request.lastZxidSeen,
    timeoutMs: request.timeOut,
    sessionId: request.sessionId,
    password: request.passwd?.slice() ?? new Uint8Array(0),
    readOnly: reader.remaining > 0 ? reader.bool() : null,
  };
}
