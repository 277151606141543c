// Permanent deletion of topics that are in the trash.

import type { Admin } from "../../core/client/admin.ts";
import { isUnsupported } from "../../core/client/client_error.ts";

/** Returns the topics that were in the trash; none on Apache Kafka, which has no trash. */
export async function purgeFromTrash(
  admin: Admin,
  names: readonly string[],
  isDryRun = false,
): Promise<string[]> {
  try {
    if (!isDryRun) return await admin.purgeDeletedTopics(names);
    const deleted = new Set(
      (await admin.listDeletedTopics()).map(({ name }) => name),
    );
    return names.filter((name) => deleted.has(name));
  } catch (error) {
    if (isUnsupported(error)) return [];
    throw error;
  }
}
