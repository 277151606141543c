// The notation of the permission tables, and the check that all of them share.

import type {
  Operation,
  ResourceType,
} from "../../core/platform/security/acl/rule.ts";
import {
  type Grant,
  tenantGrants,
} from "../../core/testing/fixtures/tenant_world.ts";
import type { Permissions } from "../../core/tools/cli/permissions.ts";

/** In the name of a resource, `@` stands for the tenant's prefix. */
export type Needs = Permissions["needs"];

/** Each resource of a test is named by its prefix and this. */
const SUFFIXES: Partial<Record<ResourceType, string>> = {
  Topic: "t",
  Group: "g",
  TransactionalId: "x",
};

export function grantsOf(needs: Needs, prefix: string): Grant[] {
  return needs.split(", ").filter((need) => need !== "").map((need) => {
    const [operation, type, name] = need.split(" ") as [
      Operation,
      ResourceType,
      string?,
    ];
    return [
      operation,
      type,
      name?.replace("@", prefix) ??
        (type === "Cluster" ? "kafka-cluster" : prefix + SUFFIXES[type]),
    ];
  });
}

/** Runs a row's operation with some ACLs, and returns `null` if it works, or else why not. */
export type Attempt = (grants: readonly Grant[]) => Promise<string | null>;

/**
 * Tries a row as a user without ACLs, as another tenant, without each of its permissions,
 * with exactly these, and as the tenant that owns the prefix.
 *
 * @param prepare Creates the row's resources. It is called again after the operation worked.
 * @param hasSpare True if some permissions are needed only in other situations than the test's.
 * @returns What contradicts the row.
 */
export async function checkRow(
  needs: Needs,
  prepare: () => Promise<{ prefix: string; attempt: Attempt }>,
  hasSpare = false,
): Promise<string[]> {
  const all = needs.split(", ").filter((need) => need !== "");
  const isOwn = all.every((need) =>
    /^\w+ (Topic|Group|TransactionalId)( @[\w*-]+)?$/.test(need)
  );
  const cases: [
    name: string,
    grants: (prefix: string) => Grant[],
    works: boolean,
  ][] = [
    ["no ACLs", () => [], all.length === 0],
  ];
  if (all.length > 0) {
    cases.push([
      "another tenant's prefix",
      () => tenantGrants("other-"),
      false,
    ]);
    for (const need of all.length > 1 && !hasSpare ? all : []) {
      const rest = all.filter((each) => each !== need).join(", ");
      cases.push([
        `all but ${need}`,
        (prefix) => grantsOf(rest, prefix),
        false,
      ]);
    }
    cases.push(["its own prefix", tenantGrants, isOwn], [
      `exactly ${needs}`,
      (prefix) => grantsOf(needs, prefix),
      true,
    ]);
  }
  const problems: string[] = [];
  let prepared = null;
  for (const [name, grants, works] of cases) {
    prepared ??= await prepare();
    const failure = await prepared.attempt(grants(prepared.prefix));
    if (failure === null) prepared = null;
    if (works !== (failure === null)) {
      problems.push(
        works ? `fails with ${name}: ${failure}` : `works with ${name}`,
      );
    }
  }
  return problems;
}

/** The message for names that have no row, or rows that name nothing. */
export function unmatchedRows(
  names: readonly string[],
  rows: object,
  file: string,
  example: string,
): string[] {
  return [
    ...names.filter((name) => !Object.hasOwn(rows, name)).map((name) =>
      `Add a row to scripts/permissions/${file}, then run scripts/reference: "${name}": ${example}`
    ),
    ...Object.keys(rows).filter((name) => !names.includes(name)).map((name) =>
      `Remove the row "${name}" from scripts/permissions/${file}`
    ),
  ];
}
