// The undo of a plan of `kq apply`.

import { type Admin, ConfigResourceType } from "../../client/admin.ts";
import { aclUndo } from "../access/acl_undo.ts";
import { quotaUndo } from "../access/quota_undo.ts";
import {
  cannotRestore,
  joinUndos,
  type Undo,
  undoBy,
  undoOf,
} from "../change/undo.ts";
import { configUndo } from "../configs/config_undo.ts";
import { deletionUndo } from "../configs/topic_deletion.ts";
import { type Change, isDenyAcl, subjectOf } from "./plan.ts";

/** Covers everything but reassignments. A created topic stays, because it may have records by then. */
export async function planUndo(
  admin: Admin,
  changes: readonly Change[],
): Promise<Undo> {
  const parts: Undo[] = [];
  for (const change of changes.toSorted((a, b) => rankOf(a) - rankOf(b))) {
    parts.push(undoOf(subjectOf(change), await changeUndo(admin, change)));
  }
  const deleted = changes.filter(({ step }) => step.type === "deleteTopic").map(
    ({ name }) => name,
  );
  if (deleted.length > 0) {
    parts.push(
      await deletionUndo(admin, await admin.describeTopics(deleted), false),
    );
  }
  return joinUndos(parts);
}

/** Deny ACLs return first and go last, so that a partial undo grants nothing extra. */
function rankOf(change: Change): number {
  if (change.kind !== "acl") return 0;
  return (change.action === "delete" ? -1 : 1) * (isDenyAcl(change) ? 2 : 1);
}

function changeUndo(
  admin: Admin,
  { action, name, step }: Change,
): Undo | Promise<Undo> {
  switch (step.type) {
    case "createTopic":
      return cannotRestore(
        "the list of topics, because it does not delete new topics",
      );
    case "addPartitions":
      return cannotRestore(
        `the partition count of topic ${name}, because partitions cannot be removed`,
      );
    case "configure":
    case "configureGroup": {
      const type =
        ConfigResourceType[step.type === "configure" ? "topic" : "group"];
      return configUndo(admin, [{ type, name }], step.changes, {
        skipsMissing: true,
      });
    }
    case "setUser":
    case "deleteUser":
      return action === "create"
        ? undoBy({
          command: "user delete",
          args: [name],
          flags: { "if-exists": true, yes: true },
        })
        : cannotRestore(
          `the credentials of user ${name}, because passwords cannot be read`,
        );
    case "createAcl":
      return aclUndo("remove", step.entry);
    case "deleteAcl":
      return aclUndo("add", step.entry);
    case "setQuota":
      return quotaUndo(step.entity, step.before, step.values);
    case "setReplicas":
    case "deleteTopic":
      return undoBy();
  }
}
