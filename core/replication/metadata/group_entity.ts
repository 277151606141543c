// The znode of a group's settings: /config/groups/NAME. A group id may contain any
// character, so NAME is URL-encoded like the names of users.

import { encodeName } from "./entity_admin.ts";
import type { ConfigEntity } from "./znode_layout.ts";

export function groupEntity(groupId: string): ConfigEntity {
  // "." and ".." are not valid znode names.
  const name = /^\.\.?$/.test(groupId)
    ? groupId.replaceAll(".", "%2E")
    : encodeName(groupId);
  return { kind: "groups", name };
}

/** The group id of a znode's name; `null` if `groupEntity` cannot have produced it. */
export function groupIdOf(name: string): string | null {
  try {
    const groupId = decodeURIComponent(name);
    return groupEntity(groupId).name === name ? groupId : null;
  } catch (error) {
    if (error instanceof URIError) return null;
    throw error;
  }
}
