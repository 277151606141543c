// Tracks whether a broker has lost data between its registrations (KIP-966).
//
//   /admin/kq_broker_start_ID   {"version":1,"intact_since":N,"synced_since":N,"tails_since":N,
//                                "disk_since":N,"started_ms":N}
//
// The znode is written in the same multi as the registration, so its mzxid is the
// broker's latest epoch. A broker that starts compares that epoch with the one that its
// log directories were last used under. They differ after a power cut, on an empty
// disk, and on an old copy of a directory. Two diverged histories of the metadata can
// assign the same epoch, so the broker also compares the start time of the process that got it.

import type {
  ZnodeClient,
  ZnodeOperation,
} from "../../platform/coordination/znode_client.ts";
import { isZkError } from "../../platform/wire/zookeeper/errors.ts";
import type { BrokerImage, BrokerStart } from "./cluster_image.ts";
import { encodeJson, LayoutError, parseObject } from "./znode_layout.ts";

/** Stands for the epoch of the registration itself, which is unknown until it is written. */
const THIS_EPOCH = -1;

/** Of an ISR member with no recorded epoch, as after a metadata recovery or a partial undelete. It is never trusted. */
export const UNKNOWN_EPOCH = 0;

/** Lower than every broker epoch. */
const FIRST_EPOCH = 1;

/** What a broker found in its log directories when it started. */
export interface StorageReport {
  /**
   * - `intact`: a clean shutdown, or only the process ended.
   * - `synced`: only writes that did not wait for the disk may be lost, as after a power cut.
   * - `unclean`: any write may be lost.
   * - `empty`: there are no logs at all.
   */
  readonly kind: "intact" | "synced" | "unclean" | "empty";
  /** The broker epoch that the directories were last used under; -1 if unknown. */
  readonly lastEpoch: number;
  /** When the process that had `lastEpoch` started, if that is known. */
  readonly lastStartedMs?: number;
  /** Whether the only replica of some partition may have lost its tail, whatever `kind` is. */
  readonly hasShortLog?: boolean;
}

type StartEpochs = Required<Omit<BrokerStart, "minIsr">>;

type StoredStart = Awaited<ReturnType<ZnodeClient["get"]>>;

/** The previous registration of a broker. */
interface PreviousStart extends StartEpochs {
  readonly epoch: number;
  /** When its process started; earlier versions do not record it. */
  readonly startedMs: unknown;
}

/** Decides what the next registration reports. `previous` is `null` after an upgrade. */
function decideStart(
  { kind, lastEpoch, lastStartedMs, hasShortLog }: StorageReport,
  previous: PreviousStart | null,
): StartEpochs {
  const isOwn = previous === null ||
    previous.epoch === lastEpoch &&
      (lastStartedMs === undefined || previous.startedMs === lastStartedMs);
  const isIntact = kind === "intact" && isOwn;
  const since = (name: keyof StartEpochs, holds: boolean): number =>
    holds ? previous?.[name] ?? FIRST_EPOCH : THIS_EPOCH;
  return {
    intactSince: since("intactSince", isIntact),
    syncedSince: since("syncedSince", isIntact || kind === "synced"),
    tailsSince: since("tailsSince", isIntact && !hasShortLog),
    diskSince: since("diskSince", kind !== "empty"),
  };
}

/**
 * Returns what to report, and the write that must go with the registration. The write fails
 * with BAD_VERSION if another start has been recorded since.
 */
export async function prepareStart(
  znodes: ZnodeClient,
  brokerId: number,
  report: StorageReport,
  startedMs: number,
): Promise<{ readonly epochs: StartEpochs; readonly write: ZnodeOperation }> {
  const path = startPath(brokerId);
  const stored = await readOrCreate(znodes, path);
  const epochs = decideStart(report, parsePrevious(path, stored));
  const data = encodeJson({
    version: 1,
    intact_since: epochs.intactSince,
    synced_since: epochs.syncedSince,
    tails_since: epochs.tailsSince,
    disk_since: epochs.diskSince,
    started_ms: startedMs,
  });
  const { version } = stored.stat;
  return { epochs, write: { kind: "set", path, data, version } };
}

/** Creates the znode, empty, if it is missing. */
async function readOrCreate(
  znodes: ZnodeClient,
  path: string,
): Promise<StoredStart> {
  if (await znodes.exists(path) === null) {
    try {
      await znodes.multi([
        { kind: "create", path, data: null, mode: "persistent" },
      ]);
    } catch (error) {
      if (!isZkError(error, "NODE_EXISTS")) throw error;
    }
  }
  return await znodes.get(path);
}

function parsePrevious(
  path: string,
  { data, stat }: StoredStart,
): PreviousStart | null {
  if (data.length === 0) return null;
  const epoch = Number(stat.mzxid);
  let json: Record<string, unknown> = {};
  try {
    json = parseObject(path, data);
  } catch (error) {
    if (!(error instanceof LayoutError)) throw error;
  }
  const epochIn = (value: unknown) =>
    typeof value === "number" && value !== THIS_EPOCH ? value : epoch;
  return {
    epoch,
    startedMs: json.started_ms,
    intactSince: epochIn(json.intact_since),
    syncedSince: epochIn(json.synced_since ?? json.intact_since),
    tailsSince: epochIn(json.tails_since ?? json.intact_since),
    diskSince: epochIn(json.disk_since),
  };
}

type Registered = Pick<BrokerImage, "epoch" | "start">;

/**
 * Whether a broker still has everything that it wrote under an earlier broker epoch.
 * A broker that does not report its start (Apache Kafka, older kq) is trusted.
 */
export function isIntactSince(broker: Registered, epoch: number): boolean {
  return broker.start === undefined ||
    epoch >= resolve(broker.start.intactSince, broker);
}

/** As `isIntactSince`, for the writes that waited for the disk. A snapshot of a running broker passes too. */
export function isSyncedSince(broker: Registered, epoch: number): boolean {
  return broker.start !== undefined &&
    epoch >= resolve(broker.start.syncedSince, broker);
}

/** Whether a partition that has its only replica on a broker may have lost its tail since an earlier broker epoch. */
export function mayHaveLostTails(broker: Registered, epoch: number): boolean {
  const since = broker.start?.tailsSince;
  return since !== undefined && epoch < resolve(since, broker);
}

/**
 * Whether a broker has started on an empty disk since an earlier broker epoch.
 * If that epoch is unknown, only the current registration counts.
 */
export function hasNewDiskSince(broker: Registered, epoch: number): boolean {
  if (broker.start === undefined) return false;
  const since = resolve(broker.start.diskSince, broker);
  return epoch === UNKNOWN_EPOCH
    ? since === broker.epoch
    : epoch >= FIRST_EPOCH && epoch < since;
}

function resolve(since: number, { epoch }: Registered): number {
  return since === THIS_EPOCH ? epoch : since;
}

/** The epoch of a broker's latest registration; -1 if none is recorded. */
export async function readLatestEpoch(
  znodes: ZnodeClient,
  brokerId: number,
): Promise<number> {
  const stat = await znodes.exists(startPath(brokerId));
  return stat === null || stat.dataLength === 0 ? -1 : Number(stat.mzxid);
}

function startPath(brokerId: number): string {
  return `/admin/kq_broker_start_${brokerId}`;
}
