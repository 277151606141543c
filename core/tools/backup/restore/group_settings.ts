// Restores the settings of groups.

import { readGroups } from "../../apply/cluster_state.ts";
import type { Admin } from "../../../client/admin.ts";
import { ConfigResourceType } from "../../../client/admin/types.ts";
import { isUnsupported } from "../../../client/client_error.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import { type Job, retrying } from "../errors.ts";
import type { GroupSettings } from "../snapshot.ts";
import { throwFirst } from "../../../client/results.ts";

/**
 * A setting that a group already has is kept unless `overwrites`. If the cluster rejects
 * a group's settings, they are left out with a warning.
 */
export async function restoreGroupSettings(
  job: Job,
  admin: Admin,
  groups: readonly GroupSettings[],
  overwrites: boolean,
): Promise<void> {
  for (const { group, configs } of groups) {
    await retrying(job, async () => {
      const existing = (await readGroups(admin, [group])).get(group);
      const changes = Object.entries(configs)
        .filter(([name]) => overwrites || !existing?.has(name))
        .map(([name, value]) => ({ name, value, operation: "set" as const }));
      if (changes.length === 0) return;
      const resource = { type: ConfigResourceType.group, name: group };
      throwFirst(await admin.incrementalAlterConfigs([{ resource, changes }]));
    }).catch((error) => {
      const isRejected = error instanceof KafkaError && !error.retriable;
      if (!isRejected && !isUnsupported(error)) throw error;
      job.note(
        `warning: the settings of group ${JSON.stringify(group)} are left ` +
          `out: ${error.message}`,
      );
    });
  }
}
