// Finds the group of a Kafka Streams application that sets `group.protocol=streams`.

import type { Admin, GroupDescription } from "../../core/client/admin.ts";
import { hasName } from "../../core/tools/inventory/read_errors.ts";

/** Returns `null` if the application has no group, or one of another type. */
export async function findStreamsGroup(
  admin: Admin,
  application: string,
): Promise<GroupDescription | null> {
  const [{ error, value }] = await admin.describeGroups([application]);
  if (hasName(error, "GROUP_ID_NOT_FOUND")) return null;
  if (error !== null) throw error;
  if (value!.type !== "streams") return null;
  // The classic protocol's hosts are shown without Kafka's slash, too.
  const members = value!.members.map((member) => ({
    ...member,
    host: member.host.replace(/^\//, ""),
  }));
  return { ...value!, members };
}
