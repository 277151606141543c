// Checks whether a restore would bring back records that this cluster has erased.

import type { Admin } from "../../../client/admin.ts";
import { describeErasures } from "../../../client/erasures.ts";
import { notChecked } from "../../cli/check_result.ts";
import type { Harm } from "../../cli/harm.ts";
import { nameList } from "../../cli/item_errors.ts";
import { isDenied } from "../../inventory/read_errors.ts";
import { LogErasures } from "../format/erasure_epochs.ts";
import type { Snapshot } from "../snapshot.ts";
import type { CheckingJob } from "./target.ts";

const HARM: Harm = "bring back erased records";

/** @param names The snapshot's topics whose records are written. */
export async function erasedRecordHarms(
  job: CheckingJob,
  admin: Admin,
  { clusterId, topics }: Snapshot,
  names: readonly string[],
): Promise<Harm[]> {
  if (names.length === 0 || clusterId !== admin.cluster.metadata.clusterId) {
    return [];
  }
  let erasures;
  try {
    erasures = await describeErasures(admin.cluster, names);
  } catch (error) {
    if (!isDenied(error)) throw error;
    job.notChecked(
      notChecked("whether the backup has erased records", error as Error),
    );
    return [HARM];
  }
  const affected = topics.filter(({ name, topicId, partitions }) =>
    names.includes(name) &&
    partitions.some((partition, index) =>
      partition.hasErased?.(new LogErasures(erasures, topicId, index))
    )
  ).map(({ name }) => name);
  if (affected.length === 0) return [];
  job.note(
    `warning: this backup is older than an erasure in ${
      nameList(affected)
    }, and may have the erased records; choose a later backup, or repeat kq topic erase after the restore`,
  );
  return [HARM];
}
