// `.kq-events`, in a log directory, holds a broker's event history. Each line is the CRC-32C of
// a JSON text in eight hex digits, a space, and that text.
//
//   the first line   the header, padded with spaces to 512 bytes, and overwritten in place
//   other lines      one entry each; of several lines with one `id`, the last wins
//
// A reader skips each line whose checksum is wrong, so corruption costs only the lines that it hits.

import { decodeUtf8Lossy, encodeUtf8 } from "../../../platform/base/bytes.ts";
import { crc32c } from "../../../platform/base/crc32c.ts";
import { EVENT_KINDS } from "../../../platform/logging/event_kinds.ts";
import type {
  EventEntry,
  SavedHistory,
} from "../../../platform/monitor/event_history.ts";

export const EVENT_FILE = ".kq-events";
/** One sector, which a disk writes atomically. */
export const HEADER_BYTES = 512;
const VERSION = 1;
const CHECKSUM_LENGTH = 8;

/** Times are since 1970. */
export interface EventFileHeader
  extends Pick<SavedHistory, "startedMs" | "droppedMs"> {
  /** The broker's last sign of life. */
  readonly aliveMs: number;
  /** False once the broker has shut down. */
  readonly isRunning: boolean;
}

export interface EventFileContent {
  /** `null` if it is corrupt. */
  readonly header: EventFileHeader | null;
  readonly entries: EventEntry[];
}

export function encodeHeader(header: EventFileHeader): Uint8Array {
  const json = JSON.stringify({ version: VERSION, ...header });
  return encodeUtf8(lineOf(json.padEnd(HEADER_BYTES - CHECKSUM_LENGTH - 2)));
}

export function encodeEntries(
  entries: readonly Readonly<EventEntry>[],
): Uint8Array {
  return encodeUtf8(
    entries.map((entry) => lineOf(JSON.stringify(entry))).join(""),
  );
}

/** A file of another version counts as empty. Kinds of events that this release lacks are skipped. */
export function decodeEventFile(bytes: Uint8Array): EventFileContent {
  const [header = null] = valuesOf<EventFileHeader & { version: number }>(
    bytes.subarray(0, HEADER_BYTES),
  );
  if (header !== null && header.version !== VERSION) {
    return { header: null, entries: [] };
  }
  const entries = valuesOf<EventEntry>(bytes.subarray(HEADER_BYTES))
    .filter(({ event }) => Object.hasOwn(EVENT_KINDS, event?.kind));
  const latest = new Map(entries.map((entry) => [entry.id, entry]));
  return { header, entries: [...latest.values()] };
}

function valuesOf<T>(bytes: Uint8Array): T[] {
  return decodeUtf8Lossy(bytes).split("\n").flatMap((line) => {
    const json = line.slice(CHECKSUM_LENGTH + 1);
    return json !== "" && line.startsWith(checksumOf(json))
      ? [JSON.parse(json)]
      : [];
  });
}

function lineOf(json: string): string {
  return `${checksumOf(json)} ${json}\n`;
}

function checksumOf(json: string): string {
  return (crc32c(encodeUtf8(json)) >>> 0).toString(16)
    .padStart(CHECKSUM_LENGTH, "0");
}
