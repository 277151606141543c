// Reads and changes which brokers of a kq cluster are in maintenance.
//
// Reads use an MBean, because that needs no permission to describe configs.

import type { Admin } from "../../client/admin.ts";
import type { MbeanValues } from "../../client/admin/mbeans.ts";
import { ConfigResourceType } from "../../client/admin/types.ts";
import {
  MAINTENANCE_KEY,
  parseMaintenance,
} from "../../replication/metadata/maintenance.ts";
import { type Undo, undoBy } from "../change/undo.ts";
import { called, mbeansOf } from "./broker_metrics.ts";

export const MAINTENANCE_MBEAN = "kq:type=Availability";

export interface Maintenance {
  /** The brokers in maintenance, online or not. */
  readonly ids: readonly number[];
  /** The brokers that run Apache Kafka or an older kq, and would ignore it as controller. */
  readonly unsupported: readonly number[];
}

/** Brokers that enter or leave maintenance. */
export interface MaintenanceChange {
  readonly ids: readonly number[];
  readonly isStart: boolean;
}

/** The brokers in maintenance, by the MBeans of any brokers; `null` if none reports that. */
export function maintenanceOf(mbeans: readonly MbeanValues[]): number[] | null {
  const lists = called(mbeans, "Availability").flatMap(({ attributes }) =>
    attributes.MaintenanceBrokers ?? []
  );
  return lists.length === 0
    ? null
    : [...parseMaintenance(lists.join())].sort((a, b) => a - b);
}

export async function readMaintenance(
  admin: Admin,
  liveIds: readonly number[],
): Promise<Maintenance> {
  const reports = await Promise.all(
    liveIds.map(async (id) => ({
      id,
      ...await mbeansOf(admin, id, [MAINTENANCE_MBEAN]),
    })),
  );
  return {
    ids: maintenanceOf(reports.flatMap(({ mbeans }) => mbeans)) ?? [],
    unsupported: reports.filter(({ mbeans, error }) =>
      error === null && maintenanceOf(mbeans) === null
    ).map(({ id }) => id),
  };
}

export async function changeMaintenance(
  admin: Admin,
  { ids, isStart }: MaintenanceChange,
  validateOnly: boolean = false,
): Promise<void> {
  if (ids.length === 0) return;
  const [{ error }] = await admin.incrementalAlterConfigs([{
    resource: { type: ConfigResourceType.broker, name: "" },
    changes: [{
      name: MAINTENANCE_KEY,
      operation: isStart ? "append" : "subtract",
      value: ids.join(),
    }],
  }], { validateOnly });
  if (error !== null) throw error;
}

/** It leaves the maintenance of other brokers as it is by then. */
export function maintenanceUndo({ ids, isStart }: MaintenanceChange): Undo {
  return undoBy(...ids.map((id) => ({
    command: "config set",
    args: [
      "broker",
      "default",
      `${MAINTENANCE_KEY}${isStart ? "-" : "+"}=${id}`,
    ],
  })));
}

export function maintenanceLine(id: number): string {
  return `broker ${id} is in maintenance (kq broker promote ${id} ends it)`;
}
