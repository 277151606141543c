// The names of an export's files and folders, and the metadata of a committed offset that announces
// a range of offsets. See docs/internals/formats.md.

import type { TopicPartition } from "../../client/metadata.ts";
import { crc32OfText } from "../../platform/base/crc32.ts";
import { DAY_MS, HOUR_MS } from "../../platform/base/units.ts";
import type { ObjectStore } from "../../platform/objects/object_store.ts";

export type TimeFolders = "day" | "hour";

/** The offsets of one file, or of one file in each time folder; `to` is exclusive. */
export interface FileRange extends TopicPartition {
  readonly from: number;
  readonly to: number;
}

/** The files of one range. Its `topic` is spelled as in their names. */
export interface ExportedRange extends FileRange {
  readonly extension: string;
  readonly timeFolders: TimeFolders | null;
  readonly names: string[];
  readonly modifiedMs: number;
}

/** The columns that query engines derive from the time folders. */
export const FOLDER_COLUMNS = { day: ["dt"], hour: ["dt", "hr"] } as const;

const NAME =
  /^(dt=[^/]+\/(hr=[^/]+\/)?)?([^/]+)-(\d+)-(\d{12,})-(\d{12,})\.([a-z]+)$/;
const ANNOUNCEMENT = /^kq-export-1:(\d+)$/;
/** Leaves space for the offsets in a file name of 255 bytes. */
const TOPIC_LENGTH_MAX = 200;
const YEAR_10000_MS = Date.UTC(10_000, 0);
const HIVE_NULL = "__HIVE_DEFAULT_PARTITION__";

export function fileName(
  { topic, partition, from, to }: FileRange,
  format: string,
): string {
  const [first, last] = [from, to - 1].map((offset) =>
    String(offset).padStart(12, "0")
  );
  return `${stemOf(topic)}-${partition}-${first}-${last}.${
    extensionOf(format)
  }`;
}

export function extensionOf(format: string): string {
  return /json|ndjson|yaml|csv|parquet/.exec(format)?.[0] ?? "txt";
}

/** The value of `-o` that writes files with this extension. */
export function formatOfExtension(extension: string): string {
  return extensionOf(extension) === "txt" ? "text" : extension;
}

/** Query engines skip files that begin with `_` or a dot. No topic's name contains `@`. */
export function stemOf(topic: string): string {
  const visible = topic.replace(/^[_.]/, "@$&");
  return topic.length <= TOPIC_LENGTH_MAX
    ? visible
    : `${visible.slice(0, TOPIC_LENGTH_MAX)}@${
      crc32OfText(topic).toString(16)
    }`;
}

/** The day or hour of a timestamp, counted from 1970; -1 if it has no date. */
export function periodOf(timestampMs: number, folders: TimeFolders): number {
  return timestampMs < 0 || timestampMs >= YEAR_10000_MS
    ? -1
    : Math.floor(timestampMs / (folders === "day" ? DAY_MS : HOUR_MS));
}

/** Such as `dt=2026-12-17/hr=03/`, in UTC. */
export function folderOf(period: number, folders: TimeFolders): string {
  const time = new Date(period * (folders === "day" ? DAY_MS : HOUR_MS));
  const parts = time.toISOString().split(/[T:]/);
  return FOLDER_COLUMNS[folders].map((name, index) =>
    `${name}=${period < 0 ? HIVE_NULL : parts[index]}/`
  ).join("");
}

/** What the name of a file says, relative to its export's folder; `null` for other files. */
export function parseFileName(
  name: string,
): Omit<ExportedRange, "names" | "modifiedMs"> | null {
  const match = NAME.exec(name);
  if (match === null) return null;
  const [, day, hour, topic, partition, first, last, extension] = match;
  return {
    topic,
    partition: Number(partition),
    from: Number(first),
    to: Number(last) + 1,
    extension,
    timeFolders: hour ? "hour" : day ? "day" : null,
  };
}

/** The range with the highest offsets of each partition in a folder. */
export class LastRanges {
  readonly #ranges = new Map<string, ExportedRange>();

  static async list(store: ObjectStore): Promise<LastRanges> {
    const last = new LastRanges();
    for await (const { key: name, modifiedMs } of store.list("")) {
      const file = parseFileName(name);
      if (file === null) continue;
      const key = `${file.topic}:${file.partition}`;
      const known = last.#ranges.get(key);
      if (file.to === known?.to) known.names.push(name);
      else if (file.to > (known?.to ?? 0)) {
        last.#ranges.set(key, { ...file, names: [name], modifiedMs });
      }
    }
    return last;
  }

  /** @param topic Any topic if it is absent. */
  newest(topic?: string): ExportedRange | undefined {
    return [...this.#ranges.values()].filter((range) =>
      topic === undefined || [topic, stemOf(topic)].includes(range.topic)
    ).sort((a, b) => b.modifiedMs - a.modifiedMs)[0];
  }

  of({ topic, partition }: TopicPartition): ExportedRange | undefined {
    // 2.0.0 wrote each topic's name as it is.
    return this.#ranges.get(`${stemOf(topic)}:${partition}`) ??
      this.#ranges.get(`${topic}:${partition}`);
  }
}

/** The metadata of an export's other commits, by which its group can be recognized. */
export const EXPORT_METADATA = "kq-export-1";

/** The metadata for a commit of the range's first offset. */
export function announcement({ to }: FileRange): string {
  return `${EXPORT_METADATA}:${to}`;
}

/** The end of the range that a commit has announced; `null` if it has not. */
export function announcedEnd(metadata: string): number | null {
  const match = ANNOUNCEMENT.exec(metadata);
  return match && Number(match[1]);
}
