// Copies ACLs, and for a whole cluster also users and quotas. Nothing is deleted, and no
// password is replaced.

import type { Direction, Stage } from "./direction.ts";
import { intervalMs } from "./flow_config.ts";
import { mirroredAcls, type TopicSet } from "./acls.ts";
import { readKind } from "../inventory/inventory.ts";
import { aclName, readAcls } from "../access/acls.ts";
import { operations, permissions } from "../../platform/security/acl/rule.ts";
import { throwFirst } from "../../client/results.ts";
import type { QuotaDescription } from "../../client/admin/acls_and_quotas.ts";
import { quotaName } from "../inventory/quota_name.ts";
import type { ScramUser } from "../../client/admin/types.ts";
import {
  exportCredentials,
  type ExportedCredential,
  importCredentials,
} from "../inventory/credentials.ts";
import { canKeepOffsets } from "./sink/mirror_calls.ts";
import { readProtectedUsers } from "../inventory/prepare_restore.ts";
import { isDenied, lacksFeature } from "../inventory/read_errors.ts";

/** A failback copies none: what the source lacks may have been revoked there. */
export function copiesAccess({ flow, isBack }: Direction): boolean {
  return !isBack && intervalMs(flow.config, "sync.topic.acls") !== null;
}

/** Whether the user asked for more than read access, as `--all-acls` does. */
export function copiesAllAccess(direction: Direction): boolean {
  const { config } = direction.flow;
  return copiesAccess(direction) && config["mirror.all"] &&
    config["mirror.all.acls"];
}

/** Users come after ACLs, so that none can authenticate before its limits exist. */
export async function copyAccess(
  direction: Direction,
  topics: TopicSet,
  stage: Stage,
): Promise<void> {
  await copyAcls(direction, topics, stage);
  const { names, config } = direction.flow;
  if (!names.isWholeCluster || !config["mirror.all.acls"]) return;
  await copyQuotas(direction, stage);
  await copyUsers(direction);
}

async function copyAcls(
  { flow, from, to }: Direction,
  topics: TopicSet,
  stage: Stage,
): Promise<void> {
  const acls = await readKind(from, "acls") ?? [];
  const missing = mirroredAcls(
    flow,
    acls,
    topics,
    stage,
  );
  if (missing.size === 0) return;
  const originals = new Set(acls.map(aclName));
  for (const acl of await readAcls(to)) {
    missing.delete(aclName(acl));
    // After a failback, the target has All where it would get only Read.
    const read = aclName({ ...acl, operation: operations.Read });
    if (acl.operation === operations.All && !originals.has(read)) {
      missing.delete(read);
    }
  }
  // Deny ACLs go first, so that a failure never leaves an allow ACL without them.
  for (const type of [permissions.Deny, permissions.Allow]) {
    const batch = [...missing.values()].filter((acl) =>
      acl.permissionType === type
    );
    if (batch.length === 0) continue;
    throwFirst((await to.createAcls(batch)).map((error) => ({ error })));
  }
}

/** Whether a quota applies to everyone, and so would slow the mirror down. */
export function isDefaultQuota({ entity }: QuotaDescription): boolean {
  return entity.every(({ entityName }) => entityName === null);
}

/** Each quota with only the values that the other cluster lacks. */
export function missingQuotas(
  quotas: readonly QuotaDescription[],
  present: readonly QuotaDescription[],
): QuotaDescription[] {
  const byName = new Map(
    present.map(({ entity, values }) => [quotaName(entity), values]),
  );
  return quotas.map(({ entity, values }) => ({
    entity,
    values: Object.fromEntries(
      Object.entries(values).filter(([key, value]) =>
        byName.get(quotaName(entity))?.[key] !== value
      ),
    ),
  }));
}

async function copyQuotas(
  { from, to }: Direction,
  stage: Stage,
): Promise<void> {
  const quotas = (await readKind(from, "quotas") ?? []).filter((quota) =>
    stage === "cutover" || !isDefaultQuota(quota)
  );
  if (quotas.length === 0) return;
  for (
    const { entity, values } of missingQuotas(quotas, await to.describeQuotas())
  ) {
    const changes = new Map(Object.entries(values));
    if (changes.size > 0) await to.alterQuotas(entity, changes);
  }
}

/**
 * The credentials of those users that can be copied: only between kq clusters, and by a super
 * user. No password is set for the receiving cluster's nodes and super users.
 */
export async function transferableCredentials(
  { from, to }: Direction,
  users: readonly ScramUser[],
): Promise<ExportedCredential[]> {
  if (users.length === 0 || !await canKeepOffsets(from)) return [];
  const protectedUsers = await readProtectedUsers(to);
  const names = new Set(
    users.map(({ name }) => name).filter((name) =>
      protectedUsers?.has(name) === false
    ),
  );
  if (names.size === 0) return [];
  const credentials = await exportCredentials(from).catch((error) => {
    if (lacksFeature(error) || isDenied(error)) return [];
    throw error;
  });
  return credentials.filter(({ name }) => names.has(name));
}

async function copyUsers(direction: Direction): Promise<void> {
  const users = await readKind(direction.from, "users") ?? [];
  if (users.length === 0) return;
  const present = new Set(
    (await readKind(direction.to, "users"))?.map(({ name }) => name),
  );
  const missing = await transferableCredentials(
    direction,
    users.filter(({ name }) => !present.has(name)),
  );
  if (missing.length > 0) await importCredentials(direction.to, missing);
}
