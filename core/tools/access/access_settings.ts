// Reads the brokers' authorization settings, and finds ACL removals that would grant access.

import type { Admin } from "../../client/admin.ts";
import type { AclEntry } from "../../client/admin/acls_and_quotas.ts";
import { ConfigResourceType } from "../../client/admin/types.ts";
import { superUsersOf } from "../../platform/config/broker/broker_checks.ts";
import type { AccessSettings } from "../../platform/security/acl/decide.ts";
import { patternTypes } from "../../platform/security/acl/rule.ts";
import { aclName, readAcls } from "./acls.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import type { Harm } from "../cli/harm.ts";
import { ExitError } from "../cli/usage_error.ts";
import {
  BEFORE_CHANGE,
  notChecked,
  unsupportedCheck,
} from "../cli/check_result.ts";

export const SUPER_USERS = "super.users";
export const WHERE_NO_RULE = "allow.everyone.if.no.acl.found";

/** The broker settings that affect authorization besides the ACLs. */
export async function accessSettingsOf(
  context: CommandContext,
  admin: Admin,
): Promise<AccessSettings> {
  return (await readSettings(context, admin, false)).settings;
}

/** @param isRemoval Whether a resource is about to lose its last ACL. */
async function readSettings(
  context: CommandContext,
  admin: Admin,
  isRemoval: boolean,
): Promise<{ readonly settings: AccessSettings; readonly mayBeOpen: boolean }> {
  const { nodes: [{ id }] } = await admin.describeCluster();
  const [{ error, entries }] = await admin.describeConfigs([{
    type: ConfigResourceType.broker,
    name: String(id),
  }], { keys: [SUPER_USERS, WHERE_NO_RULE] });
  const value = (key: string) =>
    entries.find(({ name }) => name === key)?.value ?? null;
  // Apache Kafka hides the value, or leaves the setting out.
  const isReported = entries.some(({ name, isSensitive }) =>
    name === SUPER_USERS && !isSensitive
  );
  if (error !== null || !isReported) {
    // Apache Kafka lists this setting only if it is set.
    const mayOpen = isRemoval &&
      entries.some(({ name }) => name === WHERE_NO_RULE);
    context.notChecked(
      (error !== null || mayOpen ? notChecked : unsupportedCheck)(
        `${SUPER_USERS} and ${WHERE_NO_RULE}`,
        `broker ${id} does not report them${
          error ? ` (${error.message})` : ""
        }, so the result is based on ACLs only`,
      ),
      BEFORE_CHANGE,
    );
  }
  return {
    settings: {
      superUsers: superUsersOf(value(SUPER_USERS) ?? ""),
      allowsWhereNoRule: value(WHERE_NO_RULE) === "true",
    },
    mayBeOpen: error !== null ||
      entries.some(({ name, value, isSensitive }) =>
        name === WHERE_NO_RULE && (isSensitive || value === "true")
      ),
  };
}

/**
 * Warns if a resource would lose its last ACL, and the brokers then allow everything.
 *
 * @throws {ExitError} For that in a dry run, so that the review of a change fails too.
 */
export async function openedResourceHarms(
  context: CommandContext,
  admin: Admin,
  { removed, added = [], isDryRun }: {
    readonly removed: readonly AclEntry[];
    readonly added?: readonly AclEntry[];
    readonly isDryRun: boolean;
  },
): Promise<Harm[]> {
  if (removed.length === 0) return [];
  const names = new Set(removed.map(aclName));
  const remaining = [...await readAcls(admin), ...added]
    .filter((entry) => !names.has(aclName(entry)));
  const opened = removed.find((entry) =>
    !remaining.some((other) => covers(other, entry))
  );
  if (opened === undefined) return [];
  const { settings, mayBeOpen } = await readSettings(context, admin, true);
  if (settings.allowsWhereNoRule) {
    const text = `${isPrefixed(opened) ? "the prefix " : ""}${
      JSON.stringify(opened.resourceName)
    } would have no ACL left, and ${WHERE_NO_RULE}=true then opens it to all users: add another ACL first`;
    if (isDryRun) {
      throw new ExitError(ExitCode.REFUSED, `${text}, or use --force`);
    }
    context.note(`warning: ${text}`);
  }
  return mayBeOpen ? ["widen access"] : [];
}

/** True if `outer` applies to every resource that `inner` applies to. */
function covers(outer: AclEntry, inner: AclEntry): boolean {
  if (outer.resourceType !== inner.resourceType) return false;
  if (isPrefixed(outer)) {
    return inner.resourceName.startsWith(outer.resourceName);
  }
  return outer.resourceName === "*" ||
    (outer.resourceName === inner.resourceName && !isPrefixed(inner));
}

function isPrefixed({ resourcePatternType }: AclEntry): boolean {
  return resourcePatternType === patternTypes.Prefixed;
}
