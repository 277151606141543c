// `.kq-registration`, in the first log directory, records a broker's last registration,
// so that its next start need not wait for the old session to expire.
//
//   0 LF
//   <what Disk.bootId says: boot, device and inode; empty if unknown> LF
//   <broker id> <broker epoch> LF
//   <when the broker started, in milliseconds since 1970> LF
//   <what Disk.mountId says; empty if unknown> LF
//
// Why this is safe: the reader holds the directory lock, so the process that wrote the
// file has ended. It is the same directory under the same running kernel, so it is not
// a copy of a directory whose process still runs elsewhere. If any of this cannot be
// verified, as after a power cut, startup waits for the session to expire, unless the node
// is the quorum's only voter.

import { decodeUtf8Lossy, encodeUtf8 } from "../../platform/base/bytes.ts";
import { type Disk, HostError } from "../../platform/host/host.ts";
import {
  readWhole,
  writeFileUnsynced,
} from "../../platform/host/replace_file.ts";
import type {
  BrokerEndpoint,
  BrokerImage,
} from "../../replication/metadata/cluster_image.ts";
import type { MetadataQuorum } from "../common/metadata_quorum.ts";

const NAME = ".kq-registration";

/** Records a registration. A full or failing disk is left for the log writes to detect. */
export function noteRegistration(
  disk: Disk,
  directory: string,
  { brokerId, epoch, startedMs }: {
    readonly brokerId: number;
    readonly epoch: number;
    readonly startedMs: number;
  },
): void {
  const life = disk.bootId(directory) ?? "";
  const mount = disk.mountId(directory) ?? "";
  try {
    writeFileUnsynced(
      disk,
      `${directory}/${NAME}`,
      encodeUtf8(`0\n${life}\n${brokerId} ${epoch}\n${startedMs}\n${mount}\n`),
    );
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
  }
}

/** When the broker that registered under `epoch` started. Earlier releases do not record it. */
export function startTimeOf(
  disk: Disk,
  directory: string,
  epoch: number,
): number | undefined {
  const found = readWhole(disk, `${directory}/${NAME}`);
  const match = found &&
    /^0\n.*\n\d+ (\d+)\n([\d.]+)\n/.exec(decodeUtf8Lossy(found));
  return match && Number(match[1]) === epoch ? Number(match[2]) : undefined;
}

/** The broker epoch of the last run on this directory, if that run has certainly ended. */
export function endedRegistration(
  disk: Disk,
  directory: string,
  brokerId: number,
): number | null {
  const life = disk.bootId(directory);
  const found = life === null ? null : readWhole(disk, `${directory}/${NAME}`);
  if (found === null) return null;
  const [version, foundLife, registration] = decodeUtf8Lossy(found).split("\n");
  if (version !== "0" || foundLife !== life) return null;
  const match = /^(\d+) (\d+)$/.exec(registration ?? "");
  return match !== null && Number(match[1]) === brokerId
    ? Number(match[2])
    : null;
}

/** As `endedRegistration`, if the file system has stayed mounted too, so that all writes of that run are kept. */
export function killedRegistration(
  disk: Disk,
  directory: string,
  brokerId: number,
): number | null {
  const found = readWhole(disk, `${directory}/${NAME}`);
  const mount = found && decodeUtf8Lossy(found).split("\n")[4];
  return mount === disk.mountId(directory)
    ? endedRegistration(disk, directory, brokerId)
    : null;
}

/**
 * The epoch of a registration that an earlier run of the quorum's only voter has left. That run
 * has ended, because this process has locked the metadata. A copy of the directory has its own.
 * The addresses tell it from a broker that was given this node's id by mistake.
 */
export function soleVoterRegistration(
  quorum: MetadataQuorum | undefined,
  registered: BrokerImage | undefined,
  endpoints: readonly BrokerEndpoint[],
): number | null {
  const zxid = quorum?.kind === "controllers" ? quorum.soleVoterZxid : null;
  if (zxid === null || registered === undefined) return null;
  const addressesOf = (all: readonly BrokerEndpoint[]): string =>
    all.map(({ host, port }) => `${host}:${port}`).sort().join();
  return registered.epoch <= zxid &&
      addressesOf(registered.endpoints) === addressesOf(endpoints)
    ? registered.epoch
    : null;
}
