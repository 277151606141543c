// What Linux adds to an accepted socket: polled reads, and sends straight from files.

import type { FileRange } from "../../platform/base/file_range.ts";
import { KIB } from "../../platform/base/units.ts";
import { type Connection, HostError } from "../../platform/host/host.ts";
import {
  currentPathOf,
  lostRange,
} from "../../platform/host/linux/send_file.ts";
import type { SimRandom } from "./random.ts";
import { SimFileNode, type SimTree } from "./tree.ts";

/** A range is read in steps, so that its file can change while it is sent. */
const STEP_BYTES = 64 * KIB;

export interface SocketPaths {
  /** Whether the next wait for input is polled; `null` if none ever is. */
  readonly isPolling: (() => boolean) | null;
  /** The files that ranges are sent from; `null` if responses must copy them. */
  readonly files: SimTree | null;
}

/** Linux starts and stops polling with the load, so some machines alternate. */
export function chooseSocketPaths(
  random: SimRandom,
  files: SimTree,
): SocketPaths {
  const polledShare = random.pick([0, 0.5, 1]);
  return {
    isPolling: polledShare === 0 ? null : () => random.chance(polledShare),
    files: random.chance(0.5) ? files : null,
  };
}

/** Implements `Connection.writePieces`. */
export async function writePieces(
  io: Connection,
  files: SimTree,
  pieces: readonly (Uint8Array | FileRange)[],
): Promise<void> {
  for (const piece of pieces) {
    if (piece instanceof Uint8Array) await io.write(piece);
    else await writeRange(io, files, piece);
  }
}

async function writeRange(
  io: Connection,
  files: SimTree,
  range: FileRange,
): Promise<void> {
  const path = currentPathOf(range);
  const file = path === null ? undefined : files.find(path);
  if (!(file instanceof SimFileNode)) throw lostRange(range, "deleted");
  const end = range.position + range.sizeBytes;
  for (let at = range.position; at < end; at += STEP_BYTES) {
    if (range.origin?.isTruncated) throw lostRange(range, "truncated");
    const bytes = new Uint8Array(Math.min(STEP_BYTES, end - at));
    if (file.content.read(bytes, at) < bytes.length) {
      throw new HostError(
        "other",
        `Cannot send "${path}" at ${at}: it ends there`,
      );
    }
    await io.write(bytes);
  }
}
