// Checks whether a restore would give back access that a cluster in use has revoked.

import type { Admin } from "../../../client/admin.ts";
import { permissions } from "../../../platform/security/acl/rule.ts";
import { SCHEMAS_TOPIC } from "../../../processing/schemas/registry/registry.ts";
import { aclName, readAcls } from "../../access/acls.ts";
import { notChecked } from "../../cli/check_result.ts";
import type { Harm } from "../../cli/harm.ts";
import { nameList } from "../../cli/item_errors.ts";
import { exportCredentials } from "../../inventory/credentials.ts";
import { readProtectedUsers } from "../../inventory/prepare_restore.ts";
import { isDenied, lacksFeature } from "../../inventory/read_errors.ts";
import type { AccessSettings, UserCredential } from "../snapshot.ts";
import type { CheckingJob, PlannedTopic } from "./target.ts";

/** Warns of the backup's users, passwords and allow ACLs that the cluster lacks, unless the cluster is new. */
export async function revivedAccessHarms(
  job: CheckingJob,
  admin: Admin,
  { users, acls }: AccessSettings,
  planned: readonly PlannedTopic[],
  overwrites: boolean,
): Promise<Harm[]> {
  const restored = users.filter(({ credential }) => credential !== null);
  const allowed = acls.filter((acl) =>
    acl.permissionType === permissions.Allow
  );
  const finders = Object.entries({
    "users that may have been deleted": restored.length > 0 &&
      (async () => lacking(restored, await admin.listUsers(), nameOf)),
    "passwords that may have been changed": restored.length > 0 &&
      overwrites && (() => formerPasswords(admin, restored)),
    "ACLs that may have been deleted": allowed.length > 0 &&
      (async () => lacking(allowed, await readAcls(admin), aclName)),
  }).flatMap(([what, find]) => find ? [{ what, find }] : []);
  if (finders.length === 0 || !await isInUse(admin, planned)) return [];
  const harms: Harm[] = [];
  for (const { what, find } of finders) {
    try {
      const revived = await find();
      if (revived.length === 0) continue;
      job.note(
        `warning: this cluster is in use, and the restore adds ${what} on purpose: ${
          nameList(revived)
        }; --skip-access omits them`,
      );
    } catch (error) {
      // Such a cluster rejects them too, and the restore reports that.
      if (lacksFeature(error)) continue;
      if (!isDenied(error)) throw error;
      job.notChecked(
        notChecked(`whether the restore adds ${what}`, error as Error),
      );
    }
    harms.push("widen access");
  }
  return harms;
}

function nameOf({ name }: { readonly name: string }): string {
  return name;
}

/** The names of the wanted items that do not exist. */
function lacking<T>(
  wanted: readonly T[],
  existing: readonly T[],
  name: (item: T) => string,
): string[] {
  return [...new Set(wanted.map(name)).difference(new Set(existing.map(name)))];
}

/** The existing users whose password `--overwrite` would replace with another. */
async function formerPasswords(
  admin: Admin,
  restored: readonly UserCredential[],
): Promise<string[]> {
  const kept = await readProtectedUsers(admin);
  if (kept === null) return [];
  const current = await exportCredentials(admin);
  const names = new Set(current.map(nameOf)).difference(kept);
  const credentials = new Set(current.map(({ credential }) => credential));
  const changed = restored.filter(({ name, credential }) =>
    names.has(name) && !credentials.has(credential!)
  );
  return [...new Set(changed.map(nameOf))];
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
