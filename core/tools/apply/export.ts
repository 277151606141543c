// Describes a cluster in the format of `kq apply`.

import type { Admin } from "../../client/admin.ts";
import { isUnsupported } from "../../client/client_error.ts";
import {
  operations,
  patternTypes,
  permissions,
  wordOf,
} from "../../platform/security/acl/rule.ts";
import { isManagedSetting, readGroups, readTopics } from "./cluster_state.ts";
import {
  ACL_RESOURCES,
  DEFAULT_ENTITY,
  QUOTA_ENTITIES,
  quotaName,
  SECTIONS,
} from "./definition.ts";
import { aclName, readAcls } from "../admin/acls.ts";

type Section = typeof SECTIONS[number];

/** Sorted, so that two exports of one cluster are equal. Sections that the cluster lacks are left out. */
export async function exportCluster(
  admin: Admin,
  sections: readonly Section[],
  note: (line: string) => void,
): Promise<Partial<Record<Section, object[]>>> {
  const exporters = { topics, groups, users, acls, quotas };
  const document: Partial<Record<Section, object[]>> = {};
  for (const section of SECTIONS.filter((each) => sections.includes(each))) {
    try {
      document[section] = await exporters[section](admin);
    } catch (error) {
      const { errorName, message } = error as Error & { errorName?: string };
      if (!isUnsupported(error) && errorName !== "SECURITY_DISABLED") {
        throw error;
      }
      note(`${section} are not exported: ${message}`);
    }
  }
  // Without the section, the file also applies to clusters that have no group settings.
  if (document.groups?.length === 0 && sections.length > 1) {
    delete document.groups;
  }
  return document;
}

function sorted<T>(items: Iterable<T>, keyOf: (item: T) => string): T[] {
  return [...items].sort((a, b) => keyOf(a) < keyOf(b) ? -1 : 1);
}

async function topics(admin: Admin): Promise<object[]> {
  const all = await readTopics(admin, (_name, topic) => !topic.isInternal);
  return sorted(all, ([name]) => name).filter(([, topic]) => !topic.isInternal)
    .map(([name, { replicaCounts, config }]) => {
      const settings = sorted(config, ([key]) => key).filter(([key, value]) =>
        value !== null && !isManagedSetting(key)
      );
      return {
        name,
        partitions: replicaCounts.length,
        replicationFactor: new Set(replicaCounts).size === 1
          ? replicaCounts[0]
          : undefined,
        config: settings.length === 0
          ? undefined
          : Object.fromEntries(settings),
      };
    });
}

async function groups(admin: Admin): Promise<object[]> {
  return sorted(await readGroups(admin, null), ([name]) => name).map((
    [name, config],
  ) => ({
    name,
    config: Object.fromEntries(sorted(config, ([key]) => key)),
  }));
}

async function users(admin: Admin): Promise<object[]> {
  const taken = new Set<string>();
  // Names such as a.b and a_b would share a variable, and so a password.
  const variableOf = (name: string) => {
    const base = `PASSWORD_${name.toUpperCase().replaceAll(/\W/g, "_")}`;
    let variable = base;
    for (let count = 2; taken.has(variable); count++) {
      variable = `${base}_${count}`;
    }
    taken.add(variable);
    return variable;
  };
  return sorted(await admin.listUsers(), ({ name }) => name).map((
    { name, credentials },
  ) => ({
    name,
    password: { env: variableOf(name) },
    mechanisms: credentials.map(({ mechanism }) => mechanism).sort(),
    iterations: credentials[0]?.iterations,
  }));
}

async function acls(admin: Admin): Promise<object[]> {
  const groups = Map.groupBy(
    sorted(await readAcls(admin), aclName),
    (acl) => aclName({ ...acl, operation: 0 }),
  );
  return [...groups.values()].map((group) => {
    const [acl] = group;
    const kind = wordOf(ACL_RESOURCES, acl.resourceType);
    return {
      principal: acl.principal,
      operations: group.map(({ operation }) =>
        wordOf(operations, operation) ?? operation
      ),
      [kind ?? acl.resourceType]: kind === "cluster" ? true : acl.resourceName,
      pattern: acl.resourcePatternType === patternTypes.Prefixed
        ? "prefixed"
        : undefined,
      permission: acl.permissionType === permissions.Deny ? "deny" : undefined,
      host: acl.host === "*" ? undefined : acl.host,
    };
  });
}

async function quotas(admin: Admin): Promise<object[]> {
  return sorted(await admin.describeQuotas(), ({ entity }) => quotaName(entity))
    .map(({ entity, values }) => ({
      ...Object.fromEntries(
        Object.entries(QUOTA_ENTITIES).flatMap(([key, type]) =>
          entity.filter(({ entityType }) => entityType === type).map((
            { entityName },
          ) => [key, entityName ?? DEFAULT_ENTITY])
        ),
      ),
      ...Object.fromEntries(sorted(Object.entries(values), ([key]) => key)),
    }));
}
