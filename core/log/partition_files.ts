// The names of partition folders and of the files in them.
//
//   folder    = topic "-" partition
//   deleted   = topic "-" partition "." 32 hex digits "-delete"
//   reassigned = topic "-" partition "." 32 hex digits "-future"
//   set aside = topic "-" partition "." 32 hex digits "-stray"

import { LOG_SUFFIX } from "./segment/segment.ts";

const FOLDER = /^([A-Za-z0-9._-]{1,249})-(0|[1-9]\d{0,9})$/;
const STRAY_FOLDER = /^(.+)\.[0-9a-f]{32}-stray$/;
const NAME_MAX = 255;

export const DELETE_SUFFIX = "-delete";
const FUTURE_SUFFIX = "-future";
const STRAY_SUFFIX = "-stray";

/** A partition, by its topic's name. */
export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

export function partitionName(topic: string, partition: number): string {
  return `${topic}-${partition}`;
}

/** The partition that a folder's name denotes; `null` for any other name, or a deleted log's. */
export function parsePartitionName(name: string): TopicPartition | null {
  if (name.endsWith(DELETE_SUFFIX) || name.endsWith(FUTURE_SUFFIX)) {
    if (/\.[0-9a-f]{32}-(delete|future)$/.test(name)) return null;
  }
  const match = FOLDER.exec(name);
  if (match === null) return null;
  const partition = Number(match[2]);
  if (partition >= 2 ** 31) return null;
  return { topic: match[1], partition };
}

/** The name of a folder that waits to be removed. @param unique 32 hex digits. */
export function deletedName(partition: TopicPartition, unique: string): string {
  return suffixedName(partition, unique, DELETE_SUFFIX);
}

/** The name of a folder that a log is moved into. @param unique 32 hex digits. */
export function futureName(partition: TopicPartition, unique: string): string {
  return suffixedName(partition, unique, FUTURE_SUFFIX);
}

/** Whether a future log's folder has room for the whole name, which identifies it after a crash. */
export function fitsFutureName(partition: TopicPartition): boolean {
  const name = partitionName(partition.topic, partition.partition);
  return futureName(partition, "0".repeat(32)).startsWith(`${name}.`);
}

/** The name of a folder that no broker reads, and only an operator removes. @param unique 32 hex digits. */
export function strayName(partition: TopicPartition, unique: string): string {
  return suffixedName(partition, unique, STRAY_SUFFIX);
}

function suffixedName(
  { topic, partition }: TopicPartition,
  unique: string,
  ending: string,
): string {
  const suffix = `.${unique}${ending}`;
  const name = partitionName(topic, partition);
  return name.slice(0, NAME_MAX - suffix.length) + suffix;
}

/** The partition of a future log's folder; `null` for any other name. */
export function parseFutureName(name: string): TopicPartition | null {
  const match = /^(.+)\.[0-9a-f]{32}-future$/.exec(name);
  return match === null ? null : parsePartitionName(match[1]);
}

/** The partition of a folder that is set aside; `null` for any other name, or a shortened one. */
export function parseStrayName(name: string): TopicPartition | null {
  const match = name.length < NAME_MAX ? STRAY_FOLDER.exec(name) : null;
  return match === null ? null : parsePartitionName(match[1]);
}

/** Whether a folder that is set aside may be a topic's, with a name that was shortened to fit. */
export function mayBeShortenedStray(name: string, topic: string): boolean {
  const stem = name.length < NAME_MAX ? null : STRAY_FOLDER.exec(name)?.[1];
  return typeof stem === "string" &&
    stem.startsWith(`${topic}-`.slice(0, stem.length));
}

/** The base offset in a segment file's name; `null` for any other name. */
export function parseFileOffset(
  name: string,
  suffix: string = LOG_SUFFIX,
): number | null {
  if (!name.endsWith(suffix)) return null;
  const digits = name.slice(0, -suffix.length);
  if (!/^\d{20}$/.test(digits)) return null;
  const offset = Number(digits);
  return Number.isSafeInteger(offset) ? offset : null;
}

/** Whether macOS or Windows has put a file into a folder for its own use. */
export function isDesktopFile(name: string): boolean {
  return /^(\._.*|\.DS_Store|Thumbs\.db|desktop\.ini)$/.test(name);
}
