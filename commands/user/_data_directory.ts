// Checks that the `--data` of `kq user` is the only place where a cluster stores its users.

import { hasQuorumData, readVoters } from "../../core/broker/kraft/storage.ts";
import { CHECKPOINT_FILES } from "../../core/log/directories/checkpoint_kinds.ts";
import type { Disk } from "../../core/platform/host/host.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";

/**
 * The directory of a standalone broker's metadata.
 *
 * @param mayCreate Whether a directory that no broker has used is accepted.
 * @throws {UsageError} If the users are stored elsewhere, or on other nodes too.
 */
export function standaloneMetadataDirectory(
  disk: Disk,
  directory: string,
  mayCreate: boolean,
): string {
  const path = `${directory}/coordinator`;
  // Even a listing logs a session, which would make this voter diverge from the others.
  if ((readVoters(disk, path)?.members.size ?? 0) > 1) {
    throw new UsageError(
      `--data: "${directory}" belongs to one of several controllers, whose metadata would diverge: ` +
        "use -b on the running cluster, or kq broker start --apply",
    );
  }
  if (hasQuorumData(disk, path)) return path;
  const isUsed =
    disk.stat(`${directory}/${CHECKPOINT_FILES.recoveryPoint}`) !== null;
  if (mayCreate && !isUsed) return path;
  throw new UsageError(
    `--data: "${directory}" has no metadata of a standalone broker: correct the path, or use -b or --zookeeper`,
  );
}
