// The file by which kq takes over the metadata folder of a KRaft node.
//
//   {"version":1,"state":"adopted","epoch":7}
//
// Once kq has served, Kafka's metadata log is out of date, and Kafka would remove the
// topics that it does not know. The file's name prevents that start: Kafka takes it for
// a snapshot and exits with `For input string: "run_kq_kraft_export_"`.

import { decodeUtf8Lossy, encodeUtf8 } from "../../platform/base/bytes.ts";
import { ConfigError } from "../../platform/config/config_error.ts";
import type { Disk } from "../../platform/host/host.ts";
import { ADOPTION_MARKER, metadataFolder } from "./kraft_directory.ts";
import {
  makeDirectoryDurably,
  readWhole,
  replaceFile,
} from "../../platform/host/replace_file.ts";

export type Marker =
  /** This node has not served yet, so Kafka's files are still current. */
  | { readonly state: "adopting" }
  /** The last epoch and `metadata.version` of the adopted log; missing if the cluster began on kq. */
  | {
    readonly state: "adopted";
    readonly epoch?: number;
    readonly metadataVersion?: number;
  }
  /** The export is decided. `snapshot` is the file to keep; `null` on a broker-only node. */
  | { readonly state: "exporting"; readonly snapshot: string | null };

/** @throws {ConfigError} If the file is corrupt or has a newer version. */
export function readMarker(disk: Disk, directory: string): Marker | null {
  const path = markerPath(directory);
  const bytes = readWhole(disk, path);
  if (bytes === null) return null;
  try {
    const json = JSON.parse(decodeUtf8Lossy(bytes));
    const isKnown = ["adopting", "adopted", "exporting"].includes(json?.state);
    if (isKnown && json.version === 1) return json;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  throw new ConfigError(
    `"${path}" is corrupt or was written by a newer kq; restore it, or use that release`,
  );
}

/** What to do about an export that has begun. */
export const FINISH_EXPORT =
  "finish it with kq kraft export on every node; kq can then adopt the data again";

/** @throws {ConfigError} If kq's files may be partly removed. */
export function rejectInterruptedExport(
  marker: Marker | null,
  directory: string,
): void {
  if (marker?.state !== "exporting") return;
  throw new ConfigError(
    `The export of "${directory}" to Apache Kafka was interrupted; ${FINISH_EXPORT}`,
  );
}

export async function writeMarker(
  disk: Disk,
  directory: string,
  marker: Marker,
): Promise<void> {
  await makeDirectoryDurably(disk, metadataFolder(directory));
  const bytes = encodeUtf8(JSON.stringify({ version: 1, ...marker }));
  await replaceFile(disk, markerPath(directory), bytes);
}

export async function removeMarker(
  disk: Disk,
  directory: string,
): Promise<void> {
  disk.remove(markerPath(directory));
  await disk.syncDirectory(metadataFolder(directory));
}

function markerPath(directory: string): string {
  return `${metadataFolder(directory)}/${ADOPTION_MARKER}`;
}
