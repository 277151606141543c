// The stored state of users, client ids and addresses: SCRAM credentials and quotas, as
// configs in Kafka's own layout.
//
//   /config/users/U           /config/clients/C        /config/ips/A
//   /config/users/U/clients/C
//
// Names are percent-encoded; `<default>` applies to all entities without their own
// config.
//
// Source: observed in a ZooKeeper that Apache Kafka 3.9.1 uses.

import type {
  ZnodeClient,
  ZnodeOperation,
} from "../../platform/coordination/znode_client.ts";
import { isZkError } from "../../platform/wire/zookeeper/errors.ts";
import type { ConfigOverrides } from "./cluster_image.ts";
import {
  CONFIG_CHANGE_PREFIX,
  CONFIG_CHANGES,
  DEFAULT_ENTITY,
  encodeConfig,
  encodeConfigPathChange,
  parseConfig,
} from "./znode_layout.ts";

/** The entity that a config applies to; a name of `null` is the default entity. */
export interface ClientEntity {
  readonly user?: string | null;
  /** The client id of that user, if `user` is set. */
  readonly clientId?: string | null;
  /** Cannot be combined with the other fields. */
  readonly ip?: string | null;
}

/** The stored config of one entity. */
export interface ClientEntityConfig {
  readonly entity: ClientEntity;
  readonly config: ConfigOverrides;
}

/** The stored configs of all users, client ids and addresses, except empty ones. */
export async function readClientEntities(
  znodes: ZnodeClient,
): Promise<ClientEntityConfig[]> {
  const users = await names(znodes, "users");
  const entities: ClientEntity[] = [
    ...users.map((user) => ({ user })),
    ...(await names(znodes, "clients")).map((clientId) => ({ clientId })),
    ...(await names(znodes, "ips")).map((ip) => ({ ip })),
  ];
  const clientsOfUsers = await Promise.all(users.map(async (user) => {
    const clients = await names(znodes, `${entityPath({ user })}/clients`);
    return clients.map((clientId) => ({ user, clientId }));
  }));
  const all = await Promise.all(
    [...entities, ...clientsOfUsers.flat()].map(async (entity) => ({
      entity,
      config: await readClientEntity(znodes, entity),
    })),
  );
  return all.filter(({ config }) => config.size > 0);
}

/** The stored config of one entity; empty if there is none. */
export async function readClientEntity(
  znodes: ZnodeClient,
  entity: ClientEntity,
): Promise<ConfigOverrides> {
  const path = `/config/${entityPath(entity)}`;
  const kept = await find(znodes, path);
  return kept === null ? new Map() : parseConfig(path, kept.data);
}

/**
 * Changes the stored config of one entity and notifies all brokers. `change` is called
 * again after a concurrent change. If it throws, nothing changes.
 *
 * An empty config keeps its znode. A new one would begin at version 0 again, and a delayed
 * change could then restore a deleted password.
 */
export async function changeClientEntity(
  znodes: ZnodeClient,
  entity: ClientEntity,
  change: (now: ConfigOverrides) => ConfigOverrides,
): Promise<void> {
  const path = `/config/${entityPath(entity)}`;
  for (;;) {
    const kept = await find(znodes, path);
    const data = encodeConfig(
      change(kept === null ? new Map() : parseConfig(path, kept.data)),
    );
    const steps: ZnodeOperation[] = kept === null
      ? [
        ...await missingParents(znodes, entity),
        { kind: "create", path, data, mode: "persistent" },
      ]
      : [{ kind: "set", path, data, version: kept.stat.version }];
    try {
      await znodes.multi([...steps, {
        kind: "create",
        path: `${CONFIG_CHANGES}/${CONFIG_CHANGE_PREFIX}`,
        data: encodeConfigPathChange(entityPath(entity)),
        mode: "persistentSequential",
      }]);
      return;
    } catch (error) {
      if (!isZkError(error, "BAD_VERSION", "NODE_EXISTS", "NO_NODE")) {
        throw error;
      }
    }
  }
}

/** A user without a stored config may still have client ids. */
async function missingParents(
  znodes: ZnodeClient,
  entity: ClientEntity,
): Promise<ZnodeOperation[]> {
  const parts = entityPath(entity).split("/");
  const steps: ZnodeOperation[] = [];
  for (let count = 2; count < parts.length; count++) {
    const path = `/config/${parts.slice(0, count).join("/")}`;
    if (await znodes.exists(path) !== null) continue;
    steps.push({ kind: "create", path, data: null, mode: "persistent" });
  }
  return steps;
}

async function find(znodes: ZnodeClient, path: string) {
  try {
    return await znodes.get(path);
  } catch (error) {
    if (isZkError(error, "NO_NODE")) return null;
    throw error;
  }
}

/** The path of an entity below /config. */
export function entityPath({ user, clientId, ip }: ClientEntity): string {
  const parts: string[] = [];
  if (user !== undefined) parts.push("users", encodeName(user));
  if (clientId !== undefined) parts.push("clients", encodeName(clientId));
  if (ip !== undefined) parts.push("ips", encodeName(ip));
  return parts.join("/");
}

async function names(
  znodes: ZnodeClient,
  path: string,
): Promise<(string | null)[]> {
  try {
    const { names } = await znodes.children(`/config/${path}`);
    return names.sort().map(decodeName);
  } catch (error) {
    if (isZkError(error, "NO_NODE")) return [];
    throw error;
  }
}

/** As Java's URLEncoder does, except for the space and the asterisk. */
export function encodeName(name: string | null): string {
  if (name === null) return DEFAULT_ENTITY;
  // No znode can have these names.
  if (name === "." || name === "..") return name.replaceAll(".", "%2E");
  return encodeURIComponent(name).replace(
    /[!'()*~]/g,
    (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}

/** The inverse of `encodeName`. */
export function decodeName(name: string): string | null {
  return name === DEFAULT_ENTITY ? null : decodeURIComponent(name);
}
