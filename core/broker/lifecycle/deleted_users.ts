// Closes the connections of deleted SCRAM users, and with them their console views and
// SQL queries. A new password closes nothing, so that it can be rolled out gradually.

import { SCRAM_MECHANISMS } from "../../platform/security/sasl/scram_credential.ts";
import type { ConfigOverrides } from "../../replication/metadata/cluster_image.ts";
import type { ClientEntityConfig } from "../../replication/metadata/entity_admin.ts";
import type { Broker } from "../api/broker.ts";
import type { BrokerConnection } from "../dispatch/broker_connection.ts";

function hasPassword(config: ConfigOverrides): boolean {
  return SCRAM_MECHANISMS.some(({ name }) => config.has(name));
}

/** @param entities All stored users, as they were just read. */
export async function disconnectDeletedUsers(
  { cluster, monitoring }: Broker,
  entities: readonly ClientEntityConfig[],
): Promise<void> {
  const users = new Set(
    entities.filter(({ config }) => hasPassword(config)).map(({ entity }) =>
      entity.user
    ),
  );
  const byUser = Map.groupBy(
    monitoring.parts.connections(),
    ({ attachment }) =>
      (attachment as BrokerConnection | null)?.login?.scramUser ?? null,
  );
  for (const [user, connections] of byUser) {
    if (user === null || users.has(user)) continue;
    // It may have been created after the list was read.
    if (hasPassword(await cluster.clientEntity({ user }))) continue;
    for (const each of connections) {
      each.closeRoutinely(`its user ${JSON.stringify(user)} was deleted`);
    }
  }
}
