// The undo of adding or removing an ACL.

import type { AclEntry } from "../../client/admin/acls_and_quotas.ts";
import {
  operations,
  operationsOf,
  patternTypes,
  permissions,
  resourceTypes,
  wordOf,
} from "../../platform/security/acl/rule.ts";
import { cannotRestore, type Undo, undoBy } from "../change/undo.ts";
import { aclMistake, aclName } from "./acls.ts";

/** `TransactionalId` as it is typed: `transactional-id`. */
export function inWords(word: string): string {
  return word.replace(/(?<=[a-z])(?=[A-Z])/g, "-").toLowerCase();
}

/** The command that adds or removes exactly this ACL. */
export function aclUndo(verb: "add" | "remove", entry: AclEntry): Undo {
  const type = wordOf(resourceTypes, entry.resourceType)!;
  const operation = wordOf(operations, entry.operation)!;
  const isValid = aclMistake(entry) === null &&
    (operation === "All" || operationsOf[type].includes(operation));
  if (!isValid) {
    return cannotRestore(
      `the ACL ${aclName(entry)}, which kq acl add rejects`,
    );
  }
  return undoBy({
    command: `acl ${verb}`,
    args: [entry.principal, inWords(operation)],
    flags: {
      [type === "User" ? "user-principal" : inWords(type)]:
        type === "Cluster" || entry.resourceName,
      prefix: entry.resourcePatternType === patternTypes.Prefixed,
      deny: entry.permissionType === permissions.Deny,
      host: entry.host,
      // If the removal opens the resource, it was open before the change too.
      ...verb === "remove" && { "if-exists": true, force: true, yes: true },
    },
  });
}
