// Identifies the snapshots and logs in `version-2` by their names.
//
//   snapshot.ZXID    snapshot.ZXID.gz    snapshot.ZXID.snappy    log.ZXID
//
// ZXID is in hex. ZooKeeper ignores any suffix: `snapshot.5.old` is a snapshot of 5.
// Here it is one, too, but nothing is ever appended to such a log.
//
// Source: ZooKeeper 3.9, checked against what 3.4 to 3.9 write.

/** A snapshot or a log. */
export interface DataFile {
  readonly name: string;
  /** For a snapshot, the last transaction before it began; for a log, its first. */
  readonly zxid: bigint;
}

/** The compression of a snapshot. */
export type SnapshotPacking = "none" | "gzip" | "snappy";

type Kind = "snapshot" | "log";

const SUFFIXES = { none: "", gzip: ".gz", snappy: ".snappy" } as const;

/** Snapshots, oldest first. */
export function snapshotFiles(names: readonly string[]): DataFile[] {
  return filesOf(names, "snapshot");
}

/** Logs, oldest first. */
export function logFiles(names: readonly string[]): DataFile[] {
  return filesOf(names, "log");
}

function filesOf(names: readonly string[], kind: Kind): DataFile[] {
  const files = names.flatMap((name) => {
    const zxid = zxidOfName(name, kind);
    return zxid === null ? [] : [{ name, zxid }];
  });
  // Of two with one zxid, the one with the plain name is the newer.
  return files.sort((a, b) =>
    a.zxid < b.zxid ? -1 : a.zxid > b.zxid ? 1 : b.name.length - a.name.length
  );
}

/** Names that begin like those of snapshots and logs, but contain no zxid. */
export function namesWithoutZxid(names: readonly string[]): string[] {
  return names.filter((name) =>
    /^(snapshot|log)\./.test(name) && !isUnfinished(name) &&
    zxidOfName(name, "snapshot") === null && zxidOfName(name, "log") === null
  );
}

/** The zxid in a file's name, or null if the file is of another kind. */
export function zxidOfName(name: string, kind: Kind): bigint | null {
  const match = /^([a-z]+)\.([0-9a-fA-F]{1,16})(\.|$)/.exec(name);
  if (match === null || match[1] !== kind || isUnfinished(name)) return null;
  return BigInt.asIntN(64, BigInt(`0x${match[2]}`));
}

/** A file's name for a zxid. */
export function nameOfZxid(
  kind: Kind,
  zxid: bigint,
  packing: SnapshotPacking = "none",
): string {
  const hex = BigInt.asUintN(64, zxid).toString(16);
  return `${kind}.${hex}${SUFFIXES[packing]}`;
}

/** Whether a name is the canonical name of a log with its zxid. */
export function isOwnName({ name, zxid }: DataFile): boolean {
  return name === nameOfZxid("log", zxid);
}

/** The compression that a snapshot's name indicates. */
export function packingOf(name: string): SnapshotPacking {
  const last = name.slice(name.lastIndexOf(".")).toLowerCase();
  if (last === SUFFIXES.gzip) return "gzip";
  return last === SUFFIXES.snappy ? "snappy" : "none";
}

/** A temporary file, written by ZooKeeper and kq alike, and renamed once it is complete. */
function isUnfinished(name: string): boolean {
  return name.endsWith(".tmp");
}
