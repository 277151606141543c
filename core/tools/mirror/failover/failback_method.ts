// What the two failback methods have in common.

import type { MirrorState } from "../sink/mirror_calls.ts";
import { intervalMs } from "../flow_config.ts";
import type { Missing } from "../offsets/lag.ts";
import type { FlowClients } from "../clients.ts";
import type { RateLimit } from "../rate_limit.ts";
import { copyReplicas, newCopy, stageOf, syncSettings } from "../topic_sync.ts";
import type { MirroredTopic } from "../mirrored_topic.ts";
import { maxBatchBytes, returnedSettings } from "../topic_settings.ts";
import type { TopicMapping } from "../partition.ts";
import { StaleState } from "../topic_errors.ts";
import { knownTopic, refresh } from "../../../client/topic_lookups.ts";
import { throwFirst } from "../../../client/results.ts";
import type { GroupOffset } from "../../inventory/groups.ts";
import { NO_SETTINGS } from "../../inventory/settings.ts";
import { orThrow } from "../../inventory/read_errors.ts";
import { describe } from "../../inventory/topics.ts";
import { createInternalTopics } from "../../../client/admin/internal_topics.ts";
import { withRetries } from "./copy_records.ts";

/** One topic's failback; each step can be repeated. */
export interface FailbackMethod {
  readonly mirrored: MirroredTopic;
  /** Records of the source that were never mirrored. */
  readonly tail: readonly Missing[];
  /** Whether the tail is dropped. Otherwise it stays, and groups that continued in the mirror topic skip it. */
  readonly truncates: boolean;
  /** Whether both clusters have the same offsets afterwards. */
  readonly keepsOffsets: boolean;
  /** The number of records to copy back. */
  readonly toCopy: number;
  /** Copies back the mirror topic's current records while its clients keep running. */
  copyBack(offsets: readonly GroupOffset[]): Promise<void>;
  /** Copies back the remaining records; no more may be written afterwards. */
  close(): Promise<void>;
  /** The source offset at which a consumer of the closed mirror topic continues. */
  translate(partition: number, offset: number): number | null;
  /** Makes the promoted topic a mirror topic again, and opens the source topic to clients. */
  finish(): Promise<void>;
}

export interface FailbackContext {
  /** From the target to the source. */
  readonly back: FlowClients;
  readonly rateLimit: RateLimit;
  readonly note: (line: string) => void;
}

/** Active clients block the operation. */
export class InUse extends Error {}

/**
 * Ensures that the source has a topic with the mirror topic's partitions and settings.
 * @param mirrorState For a topic that has to be created.
 */
export async function reverseMapping(
  back: FlowClients,
  { topic, copy, original }: MirroredTopic,
  mirrorState: MirrorState,
): Promise<TopicMapping> {
  const home = back.target, partitionCount = copy!.partitions.length;
  if (original === null) {
    const replicationFactor = await copyReplicas(back, topic, copy!);
    const newTopic = { name: topic, replicationFactor };
    const wanted = newCopy(back, newTopic, copy!, NO_SETTINGS, mirrorState);
    throwFirst(await createInternalTopics(home, [wanted]));
  } else if (original.partitions.length < partitionCount) {
    throwFirst(await home.createPartitions([{ name: topic, partitionCount }]));
  }
  const made = await withRetries(back, async () => {
    await refresh(home, [topic]);
    if ((knownTopic(home, topic)?.partitions.length ?? 0) < partitionCount) {
      throw new StaleState(`${topic} is not created yet`);
    }
    return orThrow((await describe(home, [topic]))[0])!;
  });
  const isNew = original === null;
  if (isNew || intervalMs(back.flow.config, "sync.topic.configs") !== null) {
    const settings = isNew
      ? copy!.settings
      : returnedSettings(copy!, made.settings);
    await syncSettings(back, settings, made, stageOf(mirrorState), isNew);
  }
  return {
    topic: copy!.name,
    topicId: copy!.topicId,
    partitionCount,
    copy: topic,
    copyId: made.topicId,
    mirrorSource: null,
    maxBatchBytes: maxBatchBytes(made.settings),
    isNew: true,
  };
}
