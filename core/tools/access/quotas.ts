// Finds quota entities that are written like ACL principals, and so limit no client.

import type { QuotaEntityPart } from "../../client/admin/acls_and_quotas.ts";

/** Why a quota would not apply, and what to write instead; `null` if it would. */
export function quotaMistake(
  entity: readonly QuotaEntityPart[],
): string | null {
  for (const { entityType, entityName: name } of entity) {
    if (name?.endsWith("*")) {
      return `* is not a wildcard in a quota: name one ${entityType}, or set the default quota`;
    }
    if (entityType === "user" && name?.startsWith("User:")) {
      return `a quota takes a user name without "User:": write ${
        JSON.stringify(name.slice("User:".length))
      }`;
    }
  }
  return null;
}
