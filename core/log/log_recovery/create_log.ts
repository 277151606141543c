// Creates the log of a new partition.

import { HostError } from "../../platform/host/host.ts";
import { markRenewed } from "../directories/recreated_logs.ts";
import { LeaderEpochs } from "../leader_epochs.ts";
import type { LogEnvironment, LogIdentity } from "../log_parts.ts";
import { partitionName } from "../partition_files.ts";
import { PartitionLog } from "../partition_log.ts";
import { ProducerSnapshots } from "../producers/producer_snapshots.ts";
import { ProducerState } from "../producers/producer_state.ts";
import { RecentStates } from "../producers/recent_states.ts";
import { Segment } from "../segment/segment.ts";
import { SegmentList } from "../segment/segment_list.ts";
import { newSegmentOptions } from "../segment/segment_writer.ts";

/**
 * Creates the folder and the first segment of a new partition.
 *
 * @param topicId Base64url; `null` if topics have none.
 * @param options `isRenewed`: the checkpoints may describe another log with this name.
 * @throws {HostError} If the disk failed; what was created is removed again.
 */
export function createLog(
  environment: LogEnvironment,
  identity: LogIdentity,
  topicId: string | null,
  { isRenewed = false }: { readonly isRenewed?: boolean } = {},
): PartitionLog {
  const { host, pool } = environment;
  const { place } = identity;
  try {
    host.disk.makeDirectory(place.path);
    if (isRenewed) markRenewed(host.disk, place.path);
    const segments = new SegmentList();
    segments.push(
      Segment.create(
        newSegmentOptions(host, pool, { ...identity, baseOffset: 0 }),
      ),
    );
    const producers = new ProducerState(
      partitionName(identity.topic, identity.partition),
    );
    const log = new PartitionLog(environment, identity, {
      segments,
      logStartOffset: 0,
      logEndOffset: 0,
      recoveryPoint: 0,
      highWatermark: 0,
      epochs: new LeaderEpochs(),
      savedEpochs: null,
      areEpochsSynced: false,
      producers,
      recentStates: new RecentStates(producers),
      snapshots: new ProducerSnapshots(host.disk, place, []),
      topicId: null,
      isNew: true,
    });
    if (topicId !== null) log.assignTopicId(topicId);
    return log;
  } catch (error) {
    removeQuietly(environment, place.path);
    throw error;
  }
}

/** A failed start must not leave a folder that the next one mistakes for a log. */
function removeQuietly(environment: LogEnvironment, path: string): void {
  try {
    environment.host.disk.removeTree(path);
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
  }
}
