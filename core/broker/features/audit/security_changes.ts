// Audited changes to ACLs, users, delegation tokens and quotas.

import {
  alterClientQuotasRequest,
  alterClientQuotasResponse,
} from "../../../platform/wire/kafka/messages/alter_client_quotas.ts";
import {
  alterUserScramCredentialsRequest,
  alterUserScramCredentialsResponse,
} from "../../../platform/wire/kafka/messages/alter_user_scram_credentials.ts";
import {
  createAclsRequest,
  createAclsResponse,
} from "../../../platform/wire/kafka/messages/create_acls.ts";
import {
  createDelegationTokenRequest,
  createDelegationTokenResponse,
} from "../../../platform/wire/kafka/messages/create_delegation_token.ts";
import {
  deleteAclsRequest,
  deleteAclsResponse,
} from "../../../platform/wire/kafka/messages/delete_acls.ts";
import {
  expireDelegationTokenRequest,
  expireDelegationTokenResponse,
} from "../../../platform/wire/kafka/messages/expire_delegation_token.ts";
import {
  renewDelegationTokenRequest,
  renewDelegationTokenResponse,
} from "../../../platform/wire/kafka/messages/renew_delegation_token.ts";
import {
  exportScramCredentialsRequest,
  exportScramCredentialsResponse,
  importScramCredentialsRequest,
  importScramCredentialsResponse,
} from "../../../platform/wire/kafka/messages/backup.ts";
import { mapConcurrently } from "../../../platform/base/concurrency.ts";
import {
  operations,
  patternTypes,
  permissions,
  resourceTypes,
  wordOf,
} from "../../../platform/security/acl/rule.ts";
import { SCRAM_MECHANISMS } from "../../../platform/security/sasl/scram_credential.ts";
import type { ConfigOverrides } from "../../../replication/metadata/cluster_image.ts";
import type { ClientEntity } from "../../../replication/metadata/entity_admin.ts";
import type { Broker } from "../../api/broker.ts";
import { clientEntityOf, isQuotaKey } from "../../quotas/client_quotas.ts";
import { named, resources, unnamed } from "./attempted_changes.ts";
import { auditRow, type Change, valuesOf } from "./change.ts";
import type { AuditValues } from "../../../platform/logging/audit_event.ts";
import { encodeHex, encodeUtf8 } from "../../../platform/base/bytes.ts";
import { hash } from "../../../platform/base/hash.ts";

const READS_IN_FLIGHT_MAX = 32;

interface Acl {
  readonly resourceType: number;
  readonly principal: string;
  readonly host: string;
  readonly operation: number;
  readonly permissionType: number;
}

function aclValues(acl: Acl, patternType: number | undefined): AuditValues {
  return valuesOf([
    ["principal", acl.principal],
    ["permission", wordOf(permissions, acl.permissionType)],
    ["operation", wordOf(operations, acl.operation)],
    ["resourceType", wordOf(resourceTypes, acl.resourceType)],
    ["patternType", wordOf(patternTypes, patternType ?? patternTypes.Literal)],
    ["host", acl.host],
  ]);
}

/** The stored configs of entities. One that is invalid or unreadable is `null`; the handler reports why. */
function readEntities<T>(
  { cluster }: Broker,
  items: readonly T[],
  entityOf: (item: T) => ClientEntity,
): Promise<(ConfigOverrides | null)[]> {
  return mapConcurrently(
    items,
    READS_IN_FLIGHT_MAX,
    (item) =>
      Promise.try(() => cluster.clientEntity(entityOf(item))).catch(() => null),
  );
}

/** Credentials appear only as "set". */
async function observeUsers(
  broker: Broker,
  changes: readonly {
    readonly name: string;
    readonly mechanism: string;
    readonly isSet: boolean;
  }[],
): Promise<(user: string, errorCode: number) => Change> {
  const byUser = Map.groupBy(changes, ({ name }) => name);
  const users = [...byUser.keys()];
  const stored = await readEntities(broker, users, (user) => ({ user }));
  const configs = new Map(users.map((user, index) => [user, stored[index]]));
  return (user, errorCode) => {
    const own = byUser.get(user)!;
    const config = configs.get(user);
    return {
      resource: user,
      before: config
        ? valuesOf(
          own.map((
            { mechanism },
          ) => [mechanism, config.has(mechanism) ? "set" : null]),
        )
        : undefined,
      after: valuesOf(
        own.map(({ mechanism, isSet }) => [mechanism, isSet ? "set" : null]),
      ),
      errorCode,
    };
  };
}

function quotaResource(
  entity: readonly { entityType: string; entityName: string | null }[],
): string {
  return entity.map(({ entityType, entityName }) =>
    `${entityType}=${entityName ?? "<default>"}`
  ).join(",");
}

function tokenExpiry(
  { errorCode, expiryTimestampMs }: {
    readonly errorCode: number;
    readonly expiryTimestampMs?: unknown;
  },
): Change[] {
  // The request names the token only by its secret.
  return [{
    resource: "",
    after: valuesOf([["expiresMs", expiryTimestampMs]]),
    errorCode,
  }];
}

/**
 * A digest of the credentials that each connection has last received. Sending them again
 * discloses nothing, and an event would give `kq backup create --follow` a change to back up.
 */
const lastExports = new WeakMap<object, string>();

export const SECURITY_ROWS = [
  auditRow(
    "acl.create",
    [createAclsRequest, createAclsResponse],
    ({ creations }) => resources(creations.map((acl) => acl.resourceName)),
    ({ creations }) =>
      function* ({ results }) {
        for (const [index, acl] of creations.entries()) {
          yield {
            resource: acl.resourceName,
            after: aclValues(acl, acl.resourcePatternType),
            errorCode: results[index].errorCode,
          };
        }
      },
  ),
  auditRow(
    "acl.delete",
    [deleteAclsRequest, deleteAclsResponse],
    ({ filters }) =>
      resources(filters.map((filter) => filter.resourceNameFilter ?? "")),
    ({ filters }) =>
      function* ({ filterResults }) {
        for (
          const [index, { errorCode, matchingAcls }] of filterResults.entries()
        ) {
          if (errorCode) {
            yield {
              resource: filters[index].resourceNameFilter ?? "",
              errorCode,
            };
          }
          for (const acl of matchingAcls) {
            yield {
              resource: acl.resourceName,
              before: aclValues(acl, acl.patternType),
              errorCode: acl.errorCode,
            };
          }
        }
      },
  ),
  auditRow(
    "user.alter",
    [alterUserScramCredentialsRequest, alterUserScramCredentialsResponse],
    ({ deletions, upsertions }) => named([...deletions, ...upsertions]),
    async ({ deletions, upsertions }, { broker }) => {
      const changeOf = await observeUsers(
        broker,
        [...deletions, ...upsertions].map((each, index) => ({
          name: each.name,
          mechanism:
            SCRAM_MECHANISMS.find(({ type }) => type === each.mechanism)
              ?.name ?? "unknown",
          isSet: index >= deletions.length,
        })),
      );
      return ({ results }) =>
        results.map(({ user, errorCode }) => changeOf(user, errorCode));
    },
  ),
  auditRow(
    "user.import",
    [importScramCredentialsRequest, importScramCredentialsResponse],
    ({ credentials }) => named(credentials),
    async ({ credentials }, { broker }) => {
      const changeOf = await observeUsers(
        broker,
        credentials.map(({ name, mechanism }) => ({
          name,
          mechanism,
          isSet: true,
        })),
      );
      return ({ errorCode }) =>
        Array.from(
          new Set(credentials.map(({ name }) => name)),
          (user) => changeOf(user, errorCode),
        );
    },
  ),
  auditRow(
    "user.export",
    [exportScramCredentialsRequest, exportScramCredentialsResponse],
    unnamed,
    (_, { connection }) => ({ errorCode, credentials }) => {
      const digest = encodeHex(
        hash("SHA-256", encodeUtf8(JSON.stringify(credentials ?? []))),
      );
      if (!errorCode) {
        if (lastExports.get(connection) === digest) return [];
        lastExports.set(connection, digest);
      }
      const after = valuesOf([["credentials", credentials?.length]]);
      return [{ resource: "", after, errorCode }];
    },
  ),
  auditRow(
    "token.create",
    [createDelegationTokenRequest, createDelegationTokenResponse],
    unnamed,
    () => ({ errorCode, tokenId, principalName, expiryTimestampMs }) => [
      {
        resource: tokenId,
        after: valuesOf([["owner", principalName], [
          "expiresMs",
          expiryTimestampMs,
        ]]),
        errorCode,
      },
    ],
  ),
  auditRow(
    "token.renew",
    [renewDelegationTokenRequest, renewDelegationTokenResponse],
    unnamed,
    () => tokenExpiry,
  ),
  auditRow(
    "token.expire",
    [expireDelegationTokenRequest, expireDelegationTokenResponse],
    unnamed,
    () => tokenExpiry,
  ),
  auditRow(
    "quota.alter",
    [alterClientQuotasRequest, alterClientQuotasResponse],
    ({ entries }) =>
      resources(entries.map(({ entity }) => quotaResource(entity))),
    async ({ entries }, { broker }) => {
      const stored = await readEntities(
        broker,
        entries,
        ({ entity }) => clientEntityOf(entity),
      );
      return (response) =>
        entries.map(({ entity, ops }, index) => {
          const config = stored[index];
          return {
            resource: quotaResource(entity),
            // A user's config also holds its credentials.
            before: config
              ? valuesOf(
                ops.filter(({ key }) => isQuotaKey(key)).map((
                  { key },
                ) => [key, config.get(key)]),
              )
              : undefined,
            after: valuesOf(
              ops.map(({ key, value, remove }) => [key, remove ? null : value]),
            ),
            errorCode: response.entries[index].errorCode,
          };
        });
    },
  ),
];
