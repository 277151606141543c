// Cordoned brokers, which get no new replicas because they are being drained. kq
// brokers read this from a setting and exclude them when they place replicas
// themselves.

import type { Admin } from "../../client/admin.ts";
import {
  type ConfigChange,
  type ConfigResource,
  ConfigResourceType,
  type LogDirDescription,
} from "../../client/admin/types.ts";
import { apiRows } from "../../platform/wire/kafka/api_keys.ts";
import { type Effects, errorsOf } from "../change/effects.ts";
import { NEW_REPLICAS_KEY } from "../../replication/metadata/broker_marks.ts";

export function cordonChange(isOpen: boolean): ConfigChange {
  return isOpen
    ? { name: NEW_REPLICAS_KEY, operation: "delete", value: null }
    : { name: NEW_REPLICAS_KEY, operation: "set", value: "false" };
}

/** Those of these online brokers that have the setting. */
export async function cordonableBrokers(
  admin: Admin,
  ids: readonly number[],
): Promise<ConfigResource[]> {
  const described = await admin.describeConfigs(
    ids.map((id) => ({ type: ConfigResourceType.broker, name: `${id}` })),
    { keys: [NEW_REPLICAS_KEY] },
  );
  return described.filter(({ entries }) =>
    entries.some(({ name, value }) =>
      name === NEW_REPLICAS_KEY && value !== null
    )
  ).map(({ resource }) => resource);
}

/**
 * Cordons brokers, or lifts their cordon. A broker that does not respond is not cordoned: it may be dead.
 *
 * @returns False if the cluster is not kq, or is an older kq, and does not support
 *   this.
 */
export async function setAcceptsReplicas(
  admin: Admin,
  ids: readonly number[],
  isOpen: boolean,
  effects: Effects,
): Promise<boolean> {
  const brokers = await admin.apiVersions();
  const isOfKq = brokers.every(({ apis, error }) =>
    error !== null || apis.some(({ key }) => key === apiRows.MovePartitions.key)
  );
  if (!isOfKq) return false;
  const live = ids.filter((id) =>
    brokers.some(({ node, error }) =>
      node.id === id && (isOpen || error === null)
    )
  );
  const requests = live.map((id) => ({
    resource: { type: ConfigResourceType.broker, name: `${id}` },
    changes: [cordonChange(isOpen)],
  }));
  const results = await effects.track(
    live.map(cordonOf),
    () => admin.incrementalAlterConfigs(requests),
    errorsOf,
  );
  const errors = results.flatMap(({ error }) => error ?? []);
  const isUnknown = errors.some(({ errorName }) =>
    errorName === "INVALID_CONFIG" || errorName === "INVALID_REQUEST"
  );
  if (isUnknown) return false;
  for (const error of errors) throw error;
  return true;
}

export function acceptsReplicas(
  { error, isCordoned }: LogDirDescription,
): boolean {
  return error === null && !isCordoned;
}

/** The subject of opening or cordoning a broker. */
export function cordonOf(id: number | string): string {
  return `${NEW_REPLICAS_KEY} of broker ${id}`;
}
