// The stored format of an export, version 1: the names of its files, and the metadata of a committed
// offset that announces a file. See docs/internals/formats.md.

import {
  partitionKey,
  type TopicPartition,
} from "../../core/client/metadata.ts";
import type { ObjectStore } from "../../core/platform/objects/object_store.ts";

/** The offsets of one file; `to` is exclusive. */
export interface FileRange extends TopicPartition {
  readonly from: number;
  readonly to: number;
}

export interface ExportedFile extends FileRange {
  readonly name: string;
}

const NAME = /^([^/]+)-(\d+)-(\d{12,})-(\d{12,})\.[a-z]+$/;
const ANNOUNCEMENT = /^kq-export-1:(\d+)$/;

export function fileName(
  { topic, partition, from, to }: FileRange,
  format: string,
): string {
  const [first, last] = [from, to - 1].map((offset) =>
    String(offset).padStart(12, "0")
  );
  const extension = /(json|ndjson|yaml|csv|parquet)$/.exec(format)?.[0];
  return `${topic}-${partition}-${first}-${last}.${extension ?? "txt"}`;
}

/** The file with the highest offsets of each partition, by `partitionKey`. */
export async function lastFiles(
  store: ObjectStore,
): Promise<Map<string, ExportedFile>> {
  const files = new Map<string, ExportedFile>();
  for await (const { key: name } of store.list("")) {
    const match = NAME.exec(name);
    if (match === null) continue;
    const [partition, from, last] = match.slice(2).map(Number);
    const file = { name, topic: match[1], partition, from, to: last + 1 };
    const key = partitionKey(file);
    if (file.to > (files.get(key)?.to ?? 0)) files.set(key, file);
  }
  return files;
}

/** The metadata for a commit of the file's first offset. */
export function announcement({ to }: FileRange): string {
  return `kq-export-1:${to}`;
}

/** The end of the file that a commit has announced; `null` if it has not. */
export function announcedEnd(metadata: string): number | null {
  const match = ANNOUNCEMENT.exec(metadata);
  return match && Number(match[1]);
}
