// The rows of the file fault table: each kind of file in a node's directory, and each way to damage it.

import {
  bytesEqual,
  decodeUtf8Lossy,
  encodeUtf8,
} from "../../../platform/base/bytes.ts";
import { batchesIn } from "../../../platform/record/record_stream.ts";
import type { Volume } from "../../fixtures/kraft_world.ts";
import { check } from "../scenario.ts";
import { folderOf } from "../../../platform/host/paths.ts";

/** Returns a file's new content. It may change its argument. */
type Edit = (bytes: Uint8Array) => Uint8Array;
type Edits = Readonly<Record<string, Edit>>;

/** By path; `null` deletes the file. */
export type Changes = Map<string, Uint8Array | null>;

const DELTAS = { "lower": -1, "higher": 1, "much higher": 80 };

/** Changes each number that a pattern matches in a text file. */
function numbers(name: string, pattern: RegExp): Edits {
  return Object.fromEntries(
    Object.entries(DELTAS).map(([how, delta]) => [
      `${name} ${how}`,
      text(pattern, (found) => String(Math.max(0, Number(found) + delta))),
    ]),
  );
}

function text(
  pattern: RegExp,
  change: (found: string) => string = (found) => found === "1" ? "0" : "1",
): Edit {
  return (bytes) => encodeUtf8(decodeUtf8Lossy(bytes).replace(pattern, change));
}

/**
 * Changes the fields of the middle and of the last entry of a binary file.
 *
 * @param fields The position and the size of each field in an entry.
 */
function entries(
  positionsOf: (bytes: Uint8Array) => number[],
  fields: Record<string, readonly [at: number, sizeBytes: number]>,
): Edits {
  const edits: Record<string, Edit> = {};
  for (const [name, [at, sizeBytes]] of Object.entries(fields)) {
    const deltas = sizeBytes < 4 ? { changed: -2n } : {
      "lower": -2n,
      "higher": 2n,
      "much higher": 1n << BigInt(4 * sizeBytes + 2),
    };
    for (const [how, delta] of Object.entries(deltas)) {
      for (const which of ["middle", "last"]) {
        edits[`${which} ${name} ${how}`] = (bytes) => {
          const all = positionsOf(bytes);
          const start = all.at(which === "last" ? -1 : (all.length - 1) >> 1);
          if (start === undefined) return bytes;
          const field = bytes.subarray(start + at, start + at + sizeBytes);
          const value = BigInt.asUintN(
            8 * sizeBytes,
            BigInt(`0x${field.toHex()}`) + delta,
          );
          field.set(
            Uint8Array.fromHex(value.toString(16).padStart(2 * sizeBytes, "0")),
          );
          return bytes;
        };
      }
    }
  }
  edits["last entry missing"] = (bytes) =>
    bytes.subarray(0, positionsOf(bytes).at(-1));
  return edits;
}

function every(sizeBytes: number): (bytes: Uint8Array) => number[] {
  return ({ length }) =>
    Array.from({ length: length / sizeBytes }, (_, index) => index * sizeBytes);
}

/** For files with a checksum, or without fields. */
const ANY_BYTE: Edits = {
  "changed byte": (bytes) => {
    bytes[usedBytes(bytes) >> 1] ^= 0x80;
    return bytes;
  },
};
const CHECKPOINT: Edits = {
  "version": text(/^0/),
  "entry count": text(/(?<=^0\n)\d/),
};
const OFFSET_CHECKPOINT: Edits = {
  ...CHECKPOINT,
  "topic": text(/^[a-z_]/gm),
  "partition": text(/(?<= )\d(?= )/g),
  ...numbers("offset", /(?<= )\d+$/gm),
};

const SEGMENT_FILES: Record<string, Edits> = {
  ".log": entries(
    (bytes) => Array.from(batchesIn(bytes), ({ position }) => position),
    {
      "base offset": [0, 8],
      "length": [8, 4],
      "leader epoch": [12, 4],
      "magic": [16, 1],
    },
  ),
  ".index": entries(every(8), { "offset": [0, 4], "position": [4, 4] }),
  ".timeindex": entries(every(12), { "timestamp": [0, 8], "offset": [8, 4] }),
  ".txnindex": entries(every(34), {
    "version": [0, 2],
    "producer id": [2, 8],
    "first offset": [10, 8],
    "last offset": [18, 8],
    "stable offset": [26, 8],
  }),
  ".snapshot": { ...ANY_BYTE, "version": (bytes) => bytes.fill(9, 1, 2) },
};

/** For each kind of file, the changes of the fields that no checksum covers. */
const FIELDS: Record<string, Edits> = {
  ...Object.fromEntries(
    Object.entries(SEGMENT_FILES).flatMap((
      [suffix, edits],
    ) => [[`closed ${suffix}`, edits], [`active ${suffix}`, edits]]),
  ),
  "leader-epoch-checkpoint": {
    ...CHECKPOINT,
    ...numbers("first epoch", /^\d+(?= )/m),
    ...numbers("first offset", /(?<= )\d+/),
    ...numbers("last epoch", /\d+(?= \d+\n$)/),
    ...numbers("last offset", /\d+(?=\n$)/),
  },
  "partition.metadata": {
    "version": text(/0/),
    "start of the topic id": text(/(?<=id: )./),
    "end of the topic id": text(/.(?=.$)/),
  },
  "cleaner-offset-checkpoint": OFFSET_CHECKPOINT,
  "log-start-offset-checkpoint": OFFSET_CHECKPOINT,
  "recovery-point-offset-checkpoint": OFFSET_CHECKPOINT,
  "replication-offset-checkpoint": OFFSET_CHECKPOINT,
  "meta.properties": {
    "version": text(/(?<=version=)./),
    "cluster id": text(/(?<=cluster.id=)./),
    "node id": text(/(?<=(node|broker).id=)./),
  },
  ".kafka_cleanshutdown": {
    "version": text(/0/),
    ...numbers("broker epoch", /\d+(?=})/),
  },
  ".kq-boot": ANY_BYTE,
  ".kq-events": ANY_BYTE,
  ".kq-journal.a": ANY_BYTE,
  ".kq-journal.b": ANY_BYTE,
  ".kq-manifest": ANY_BYTE,
  ".kq-metadata": ANY_BYTE,
  ".kq-registration": {
    ...ANY_BYTE,
    "broker id": text(/^\d(?= \d+$)/m),
    ...numbers("broker epoch", /(?<=^\d )\d+$/m),
    "start time": text(/\d(?=[\d.]*\n.*\n$)/),
    "mount id": text(/\d(?=\n$)/),
  },
  ".lock": {},
  "kq-journal-in-use": {},
  "coordinator/.lock": {},
  "coordinator/.reserve": {},
  "coordinator/acceptedEpoch": numbers("epoch", /\d+/),
  "coordinator/currentEpoch": numbers("epoch", /\d+/),
  "coordinator/committedZxid": ANY_BYTE,
  "coordinator/zoo.cfg.dynamic": {
    "voter id": text(/(?<=server\.)2/, () => "6"),
    "host": text(/n(?=2:)/),
    "port": text(/(?<=n2:)\d/),
    "role": text(/p(?=articipant)/),
  },
  "coordinator/lineage": ANY_BYTE,
  "coordinator/snapshot": ANY_BYTE,
  "coordinator/log": {
    ...ANY_BYTE,
    "magic": (bytes) => bytes.fill(9, 0, 1),
    "version": (bytes) => bytes.fill(9, 7, 8),
    "database id": (bytes) => bytes.fill(9, 15, 16),
    "entry length": (bytes) => bytes.fill(9, 26, 27),
  },
};

const WHOLE_FILE: Edits = {
  "empty": () => new Uint8Array(),
  "cut short": (bytes) =>
    bytes.subarray(0, Math.max(0, (usedBytes(bytes) >> 1) - 1)),
};

/** Without the zeros of a preallocated file. */
function usedBytes(bytes: Uint8Array): number {
  return bytes.findLastIndex((byte) => byte !== 0) + 1;
}

/** @param current Decides which segment is the active one. */
export function kindOf(path: string, current: Volume): string {
  const name = path.slice(path.lastIndexOf("/") + 1);
  if (path.includes("/coordinator/")) {
    return `coordinator/${name.replace(/\.[0-9a-f]+$/, "")}`;
  }
  if (!/^\d{20}\./.test(name)) return name;
  const base = `${folderOf(path)}/${name.slice(0, 20)}`;
  const isClosed = current.keys().some((other) =>
    other > `${base}.log` && other.endsWith(".log") &&
    folderOf(other) === folderOf(path)
  );
  return `${isClosed ? "closed" : "active"} ${name.slice(20)}`;
}

/** @throws {SimFailure} If a node writes a kind of file that the table does not know. */
export function damagesOf(kind: string): string[] {
  check(
    kind in FIELDS,
    `The file fault table has no row for "${kind}": list its unprotected fields in damage.ts`,
  );
  return [
    "missing",
    ...Object.keys(WHOLE_FILE),
    "older version",
    "leftover",
    ...Object.keys(FIELDS[kind]),
  ];
}

/** Damages the files of one kind in every folder. It is empty if the damage does not apply to them. */
export function changesOf(
  { kind, damage }: { readonly kind: string; readonly damage: string },
  { current, old }: { readonly current: Volume; readonly old: Volume },
): Changes {
  const ofKind = (volume: Volume) =>
    [...volume].filter(([path]) => kindOf(path, current) === kind);
  if (damage === "leftover") {
    return new Map([
      ...ofKind(old).filter(([path]) => !current.has(path)),
      ...ofKind(current).map(([path, bytes]) =>
        [`${path}.tmp`, bytes] as const
      ),
    ]);
  }
  const changes: Changes = new Map();
  const files = ofKind(current);
  // One file of each folder, so that the others do not give the damage away.
  const lastFiles = new Map(files.map((file) => [folderOf(file[0]), file]));
  for (
    const [path, bytes] of damage === "older version"
      ? files
      : lastFiles.values()
  ) {
    const changed = damage === "missing"
      ? null
      : damage === "older version"
      ? old.get(path) ?? bytes
      : (WHOLE_FILE[damage] ?? FIELDS[kind][damage])(bytes.slice());
    if (changed === null || !bytesEqual(changed, bytes)) {
      changes.set(path, changed);
    }
  }
  return changes;
}
