// What packets of the quorum port carry besides their type and zxid.
//
// kq appends a lineage to LEADERINFO and a flag to ACKEPOCH, and puts a digest into UPTODATE
// and some PINGs. ZooKeeper reads none of these.
//
// Source: observed between ZooKeeper 3.8 servers; testdata/quorum/.

import { DecodeError, Reader } from "../../platform/wire/reader.ts";
import { Writer } from "../../platform/wire/writer.ts";
import { concatBytes, NO_BYTES } from "../../platform/base/bytes.ts";
import type { ClientRequest } from "../server/replica.ts";
import { decodeLineage, encodeLineage, type Lineage } from "./lineage.ts";
import type { QuorumPacket } from "./packet_stream.ts";

/** The protocol version, which both sides send. */
export const PROTOCOL_VERSION = 0x10000;

/** What a learner reports about itself. */
export interface LearnerInfo {
  readonly serverId: number;
  readonly protocolVersion: number;
  readonly configVersion: bigint;
}

export function encodeLearnerInfo(info: LearnerInfo): Uint8Array {
  const writer = new Writer();
  writer.bigInt64(BigInt(info.serverId));
  writer.int32(info.protocolVersion);
  writer.bigInt64(info.configVersion);
  return writer.written();
}

/** @throws {DecodeError} If the learner is older than 3.4, or the bytes are invalid. */
export function decodeLearnerInfo(data: Uint8Array | null): LearnerInfo {
  const reader = new Reader(data ?? NO_BYTES);
  return {
    serverId: Number(reader.bigInt64()),
    protocolVersion: reader.int32(),
    configVersion: reader.remaining >= 8 ? reader.bigInt64() : 0n,
  };
}

export function encodeLeaderInfo(lineage: Lineage): Uint8Array {
  return concatBytes([encodeInt(PROTOCOL_VERSION), encodeLineage(lineage)]);
}

/** @returns `null` if the leader sent no lineage. @throws {DecodeError} */
export function decodeLeaderInfo(data: Uint8Array | null): Lineage | null {
  return data && data.length > 4 ? decodeLineage(data.subarray(4)) : null;
}

export interface AckEpoch {
  /** -1 if the learner has promised the leader's epoch before. */
  readonly currentEpoch: number;
  /** Whether the leader must send its whole tree, whatever the zxid. */
  readonly wantsTree: boolean;
  /** Whether its digest has differed from this leader's, and its own files confirm its tree. */
  readonly isDisputing: boolean;
}

const WANTS_TREE = 1;
const DISPUTES = 2;

export function encodeAckEpoch(ack: AckEpoch): Uint8Array {
  const epoch = encodeInt(ack.currentEpoch);
  const flag = ack.wantsTree ? WANTS_TREE : ack.isDisputing ? DISPUTES : null;
  return flag === null ? epoch : concatBytes([epoch, Uint8Array.of(flag)]);
}

/** @throws {DecodeError} */
export function decodeAckEpoch(data: Uint8Array | null): AckEpoch {
  return {
    currentEpoch: decodeInt(data),
    wantsTree: data![4] === WANTS_TREE,
    isDisputing: data![4] === DISPUTES,
  };
}

export function encodeInt(value: number): Uint8Array {
  const bytes = new Uint8Array(4);
  new DataView(bytes.buffer).setInt32(0, value);
  return bytes;
}

export function encodeLong(value: bigint): Uint8Array {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigInt64(0, value);
  return bytes;
}

/** Reads a long and what follows it. @throws {DecodeError} */
export function decodeLong(
  data: Uint8Array | null,
): { readonly value: bigint; readonly rest: Uint8Array } {
  const reader = new Reader(data ?? NO_BYTES);
  const value = reader.bigInt64();
  return { value, rest: reader.view(reader.remaining) };
}

/** @throws {DecodeError} */
export function decodeInt(data: Uint8Array | null): number {
  return new Reader(data ?? NO_BYTES).int32();
}

/** Session, number and operation, before a request's body. */
const REQUEST_HEADER_BYTES = 16;

/** Encodes a client's request for forwarding to the leader; its identities go in the packet. */
export function encodeRequest(request: ClientRequest): Uint8Array {
  const sizeBytes = REQUEST_HEADER_BYTES + request.body.length;
  const writer = new Writer(new Uint8Array(sizeBytes));
  writer.bigInt64(request.sessionId);
  writer.int32(request.cxid);
  writer.int32(request.opCode);
  writer.raw(request.body);
  return writer.written();
}

/** @throws {DecodeError} */
export function decodeRequest({ data, authinfo }: QuorumPacket): ClientRequest {
  const reader = new Reader(data ?? NO_BYTES);
  const sessionId = reader.bigInt64();
  const cxid = reader.int32();
  const opCode = reader.int32();
  const body = reader.view(reader.remaining);
  return { sessionId, cxid, opCode, body, identities: authinfo ?? [] };
}

/** Encodes the sessions that were active on a learner, and their timeouts. */
export function encodeSessions(
  sessions: Iterable<readonly [bigint, number]>,
): Uint8Array {
  const writer = new Writer();
  for (const [sessionId, timeoutMs] of sessions) {
    writer.bigInt64(sessionId);
    writer.int32(timeoutMs);
  }
  return writer.written();
}

/** @throws {DecodeError} */
export function decodeSessions(data: Uint8Array | null): [bigint, number][] {
  const reader = new Reader(data ?? NO_BYTES);
  const sessions: [bigint, number][] = [];
  while (reader.remaining >= 12) {
    sessions.push([reader.bigInt64(), reader.int32()]);
  }
  return sessions;
}

/** The leader's response about a session that reconnected to another server. */
export function encodeRevalidated(
  sessionId: bigint,
  isAlive: boolean,
): Uint8Array {
  const writer = new Writer();
  writer.bigInt64(sessionId);
  writer.bool(isAlive);
  return writer.written();
}

/** @throws {DecodeError} */
export function decodeRevalidated(
  data: Uint8Array | null,
): { readonly sessionId: bigint; readonly isAlive: boolean } {
  const reader = new Reader(data ?? NO_BYTES);
  return { sessionId: reader.bigInt64(), isAlive: reader.bool() };
}

/** The error for a packet type that the protocol does not allow at this point. */
export function unexpected(packet: QuorumPacket, wanted: string): DecodeError {
  return new DecodeError(
    `a packet of type ${packet.type} came, expected ${wanted}`,
    0,
  );
}
