// Decodes what PostgreSQL sends: replication messages with `pgoutput` inside, and the rows of `COPY`.
// Values stay text, so that they keep all their digits.
//
// Source: PostgreSQL's manual: "Streaming Replication Protocol", "Logical Replication Message
// Formats" (version 1), and "COPY", "Text Format".

import {
  readInt16,
  readInt32,
  readInt64,
  readWideInt64,
  writeInt64,
} from "../../platform/base/big_endian.ts";
import { decodeUtf8, decodeUtf8At } from "../../platform/base/bytes.ts";
import type { Column, Lsn, TableName } from "../../platform/host/postgres.ts";

/** The text of each column. `undefined` is a large value that an update has not changed. */
export type Tuple = (string | null | undefined)[];

export interface Relation extends TableName {
  readonly kind: "relation";
  readonly id: number;
  readonly columns: readonly Column[];
  /** The columns of the replica identity; `null` if that is the whole row. */
  readonly key: readonly string[] | null;
}

export interface Begin {
  readonly kind: "begin";
  readonly commitLsn: Lsn;
  /** The time of the commit, since 1970. */
  readonly timeUs: number;
  readonly xid: number;
}

export interface RowChange {
  readonly kind: "insert" | "update" | "delete";
  readonly lsn: Lsn;
  readonly relationId: number;
  /** The old key, or the whole old row. An update has it only if the replica identity asks for it. */
  readonly before: Tuple | null;
  readonly after: Tuple | null;
}

export type Message =
  | Relation
  | Begin
  | RowChange
  | { readonly kind: "truncate"; readonly relationIds: readonly number[] }
  | { readonly kind: "commit"; readonly endLsn: Lsn }
  | { readonly kind: "origin"; readonly lsn: Lsn; readonly name: string }
  | {
    readonly kind: "keepalive";
    readonly lsn: Lsn;
    readonly wantsReply: boolean;
  }
  | { readonly kind: "type" };

export class MalformedMessageError extends Error {
  override readonly name = "MalformedMessageError";
  constructor(reason: string) {
    super(
      `PostgreSQL sent a replication message that kq cannot decode: ${reason}`,
    );
  }
}

/** From 1970 to 2000, where PostgreSQL's times begin. */
export const POSTGRES_EPOCH_US = 946_684_800_000_000;

class Reader {
  position = 0;

  constructor(readonly bytes: Uint8Array) {}

  /** Returns the position of the next `size` bytes, and moves past them. */
  take(size: number): number {
    if (size < 0 || size > this.bytes.length - this.position) {
      throw new MalformedMessageError("it ends too early");
    }
    return (this.position += size) - size;
  }

  letter(): string {
    return String.fromCharCode(this.bytes[this.take(1)]);
  }

  int32(): number {
    return readInt32(this.bytes, this.take(4));
  }

  id(): number {
    return this.int32() >>> 0;
  }

  columnCount(): number {
    return readInt16(this.bytes, this.take(2)) & 0xffff;
  }

  lsn(): Lsn {
    const lsn = readWideInt64(this.bytes, this.take(8));
    if (typeof lsn === "number" && lsn >= 0) return lsn;
    throw new MalformedMessageError("a WAL position is beyond 8 PiB");
  }

  text(size: number): string {
    const start = this.take(size);
    try {
      return decodeUtf8At(this.bytes, start, size);
    } catch {
      throw new MalformedMessageError(
        `a text of ${size} bytes is not UTF-8, or is too long`,
      );
    }
  }

  name(): string {
    const name = this.text(
      this.bytes.indexOf(0, this.position) - this.position,
    );
    this.take(1);
    return name;
  }

  tuple(): Tuple {
    const tuple: Tuple = [];
    for (let count = this.columnCount(); count > 0; count--) {
      const kind = this.letter();
      if (kind === "t") tuple.push(this.text(this.int32()));
      else if (kind === "n") tuple.push(null);
      else if (kind === "u") tuple.push(undefined);
      else throw unknown("column", kind);
    }
    return tuple;
  }
}

function unknown(subject: string, kind: string): Error {
  return new MalformedMessageError(
    `the ${subject} type ${kind.charCodeAt(0)} is unexpected`,
  );
}

/** @throws {MalformedMessageError} */
export function decodeMessage(bytes: Uint8Array): Message {
  const reader = new Reader(bytes);
  const kind = reader.letter();
  if (kind !== "w" && kind !== "k") throw unknown("message", kind);
  const lsn = reader.lsn();
  reader.take(kind === "w" ? 16 : 8);
  const message: Message = kind === "w"
    ? decodeOutput(reader, lsn)
    : { kind: "keepalive", lsn, wantsReply: reader.letter() !== "\0" };
  if (reader.position < bytes.length) {
    throw new MalformedMessageError("it has extra bytes");
  }
  return message;
}

function decodeOutput(reader: Reader, lsn: Lsn): Message {
  const kind = reader.letter();
  switch (kind) {
    case "B":
      return {
        kind: "begin",
        commitLsn: reader.lsn(),
        timeUs: readInt64(reader.bytes, reader.take(8)) + POSTGRES_EPOCH_US,
        xid: reader.id(),
      };
    case "C": {
      reader.take(9);
      const endLsn = reader.lsn();
      reader.take(8);
      return { kind: "commit", endLsn };
    }
    case "I":
    case "U":
    case "D":
      return decodeRowChange(reader, kind, lsn);
    case "T": {
      const count = reader.id(), relationIds: number[] = [];
      reader.take(1);
      while (relationIds.length < count) relationIds.push(reader.id());
      return { kind: "truncate", relationIds };
    }
    case "R":
      return decodeRelation(reader);
    case "O":
      return { kind: "origin", lsn: reader.lsn(), name: reader.name() };
    case "Y":
      reader.take(reader.bytes.length - reader.position);
      return { kind: "type" };
    default:
      throw unknown("pgoutput message", kind);
  }
}

function decodeRowChange(
  reader: Reader,
  kind: "I" | "U" | "D",
  lsn: Lsn,
): RowChange {
  const relationId = reader.id();
  let part = reader.letter(), before: Tuple | null = null;
  if (kind !== "I" && (part === "K" || part === "O")) {
    before = reader.tuple();
    if (kind === "D") {
      return { kind: "delete", lsn, relationId, before, after: null };
    }
    part = reader.letter();
  }
  if (part !== "N" || kind === "D") throw unknown("tuple", part);
  return {
    kind: kind === "I" ? "insert" : "update",
    lsn,
    relationId,
    before,
    after: reader.tuple(),
  };
}

function decodeRelation(reader: Reader): Relation {
  const id = reader.id(), schema = reader.name(), name = reader.name();
  const isFull = reader.letter() === "f";
  const columns: Column[] = [], key: string[] = [];
  for (let count = reader.columnCount(); count > 0; count--) {
    const isKey = (reader.bytes[reader.take(1)] & 1) === 1;
    const column = {
      name: reader.name(),
      typeId: reader.id(),
      modifier: reader.int32(),
    };
    columns.push(column);
    if (isKey) key.push(column.name);
  }
  return {
    kind: "relation",
    id,
    schema,
    name,
    columns,
    key: isFull ? null : key,
  };
}

/** A standby status update. The server may delete the WAL before `confirmedLsn`. */
export function encodeStatus(
  receivedLsn: Lsn,
  confirmedLsn: Lsn,
  nowMs: number,
): Uint8Array {
  const bytes = new Uint8Array(34);
  bytes[0] = "r".charCodeAt(0);
  [receivedLsn, confirmedLsn, confirmedLsn, nowMs * 1000 - POSTGRES_EPOCH_US]
    .forEach((value, index) => writeInt64(bytes, 1 + 8 * index, value));
  return bytes;
}

const COPY_ESCAPES: Readonly<Record<string, string>> = {
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v",
};

/** One line of `COPY … TO STDOUT`. */
export function decodeCopyRow(bytes: Uint8Array): Tuple {
  const line = decodeUtf8(bytes), tuple: Tuple = [];
  const hasEscapes = line.includes("\\");
  for (let start = 0; start < line.length;) {
    const tab = line.indexOf("\t", start),
      end = tab === -1 ? line.length - 1 : tab;
    const text = line.slice(start, end);
    tuple.push(
      !hasEscapes
        ? text
        : text === "\\N"
        ? null
        : text.replace(/\\(.)/g, (_, letter) => COPY_ESCAPES[letter] ?? letter),
    );
    start = end + 1;
  }
  return tuple;
}
