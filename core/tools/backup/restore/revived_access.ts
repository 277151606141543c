// Checks whether a restore would give back access that a cluster in use has revoked.

import type { Admin } from "../../../client/admin.ts";
import { permissions } from "../../../platform/security/acl/rule.ts";
import { SCHEMAS_TOPIC } from "../../../processing/schemas/registry/registry.ts";
import { aclName, readAcls } from "../../access/acls.ts";
import { notChecked } from "../../cli/check_result.ts";
import type { Harm } from "../../cli/harm.ts";
import { nameList } from "../../cli/item_errors.ts";
import { isDenied, lacksFeature } from "../../inventory/read_errors.ts";
import type { AccessSettings } from "../snapshot.ts";
import type { CheckingJob, PlannedTopic } from "./target.ts";

/** Warns of the backup's users and allow ACLs that the cluster lacks, unless the cluster is new. */
export async function revivedAccessHarms(
  job: CheckingJob,
  admin: Admin,
  { users, acls }: AccessSettings,
  planned: readonly PlannedTopic[],
): Promise<Harm[]> {
  const wanted = {
    users: users.filter(({ credential }) => credential !== null)
      .map(({ name }) => name),
    ACLs: acls.filter((acl) => acl.permissionType === permissions.Allow)
      .map(aclName),
  };
  if (wanted.users.length + wanted.ACLs.length === 0) return [];
  if (!await isInUse(admin, planned)) return [];
  const readers = {
    users: async () => (await admin.listUsers()).map(({ name }) => name),
    ACLs: async () => (await readAcls(admin)).map(aclName),
  };
  const harms: Harm[] = [];
  for (const kind of ["users", "ACLs"] as const) {
    if (wanted[kind].length === 0) continue;
    try {
      const existing = new Set(await readers[kind]());
      const revived = [...new Set(wanted[kind]).difference(existing)];
      if (revived.length === 0) continue;
      job.note(
        `warning: this cluster is in use, and the restore adds ${kind} that may have been deleted on purpose: ${
          nameList(revived)
        }; --skip-access omits them`,
      );
    } catch (error) {
      // Such a cluster rejects them too, and the restore reports that.
      if (lacksFeature(error)) continue;
      if (!isDenied(error)) throw error;
      job.notChecked(
        notChecked(`whether the restore revives ${kind}`, error as Error),
      );
    }
    harms.push("widen access");
  }
  return harms;
}

/** Whether the cluster has a topic, also in its trash, that neither its brokers nor this restore created. */
async function isInUse(
  admin: Admin,
  planned: readonly PlannedTopic[],
): Promise<boolean> {
  const own = new Set(
    planned.filter(({ action }) => action === "resume" || action === "done")
      .map(({ name }) => name),
  );
  const isUsers = ({ name }: { readonly name: string }): boolean =>
    !name.startsWith("__") && name !== SCHEMAS_TOPIC && !own.has(name);
  if ((await admin.listTopics()).some(isUsers)) return true;
  const trash = await admin.listDeletedTopics().catch((error) => {
    if (lacksFeature(error) || isDenied(error)) return [];
    throw error;
  });
  return trash.some(isUsers);
}
