// Mirror topics: they keep their source's offsets, and only their mirror writes to them.

import type { PartitionLog } from "../../../log/partition_log.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { BrokerFeature } from "../../api/feature.ts";
import type { AppendSource } from "../../append/admission.ts";
import { mirrorPartitions } from "./mirror_partitions.ts";
import { MIRROR_STATE_SETTINGS } from "./managed_settings.ts";

export const mirrorTopicsFeature: BrokerFeature = {
  apis: [mirrorPartitions],
  managedSettings: MIRROR_STATE_SETTINGS,
  start: () => ({ appendCheck: { name: "Mirroring", check: checkWritable } }),
};

function checkWritable(
  { config, topic }: PartitionLog,
  { isMirror }: AppendSource,
): void {
  const state = config["mirror.state"];
  if (isMirror || (state !== "copy" && state !== "closed")) return;
  if (config["mirror.source"]?.startsWith("backup:")) {
    throw new KafkaError(
      "POLICY_VIOLATION",
      `Topic ${topic} is being restored: wait for kq backup restore, or run it again to resume.`,
    );
  }
  throw new KafkaError(
    "POLICY_VIOLATION",
    `Topic ${topic} is a mirror topic (mirror.state=${state}): write to its ` +
      "source, or fail over with kq mirror promote.",
  );
}
