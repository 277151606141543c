// Finds segments between those that the manifest lists. A copy that does not delete files,
// such as a second rsync pass, leaves segments there that compaction has since merged.

import type { Host } from "../../platform/host/host.ts";
import type { LogIdentity } from "../log_parts.ts";
import { syncedEndOffset } from "../manifest/find_gaps.ts";
import type { Doubt } from "../manifest/log_integrity.ts";
import type { ManifestEntry } from "../manifest/manifest_file.ts";
import { strayName } from "../partition_files.ts";
import type { Segment } from "../segment/segment.ts";
import type { SegmentList } from "../segment/segment_list.ts";
import { folderOf } from "../../platform/host/paths.ts";

/**
 * Moves unlisted segments to a `-stray` folder if they would hide records of an intact segment.
 * Otherwise they stay, because an operator may have put back a file whose loss was reported.
 *
 * @throws {HostError}
 */
export function checkUnlistedSegments(
  host: Host,
  segments: SegmentList,
  log: LogIdentity & {
    readonly expected?: ManifestEntry;
    readonly isCompacted: boolean;
  },
): Doubt | undefined {
  const sizes = new Map(
    log.expected?.segments?.map(([base, , size]) => [base, size]),
  );
  const endOffset = syncedEndOffset(log.expected);
  const isUnlisted = ({ baseOffset }: Segment): boolean =>
    baseOffset < endOffset && !sizes.has(baseOffset);
  const all = [...segments.all()];
  const unlisted = all.filter(isUnlisted);
  if (unlisted.length === 0) return undefined;
  const hidesRecords = all.slice(1).some((segment, index) => {
    const before = all[index];
    return isUnlisted(segment) &&
      sizes.get(before.baseOffset) === before.sizeBytes &&
      before.scanEndOffset() > segment.baseOffset;
  });
  // kq 0.10 does not list empty segments.
  const first = unlisted.find(({ sizeBytes }) => hidesRecords || sizeBytes > 0);
  if (first === undefined) return undefined;
  const offset = first.baseOffset;
  const reason = `the manifest does not list "${first.log.path}"`;
  if (!hidesRecords) return log.isCompacted ? { offset, reason } : undefined;

  const moved = new Set(unlisted.filter((each) => each !== all[0]));
  for (const segment of segments.removeFrom(0)) {
    if (!moved.has(segment)) segments.push(segment);
  }
  const folder = moveToStray(host, log, [...moved]);
  return {
    offset,
    reason: `${reason}; the unlisted segments were moved to "${folder}"`,
  };
}

/** Keeps the records of segments that have left a log. @returns The new folder. @throws {HostError} */
export function moveToStray(
  host: Host,
  log: LogIdentity,
  segments: readonly Segment[],
): string {
  const folder = `${folderOf(log.place.path)}/${
    strayName(log, host.randomBytes(16).toHex())
  }`;
  host.disk.makeDirectory(folder);
  for (const segment of segments) {
    host.disk.rename(segment.log.path, `${folder}/${segment.log.name}`);
    segment.remove();
  }
  return folder;
}
