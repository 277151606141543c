// Reads and changes which brokers of a kq cluster are drained, in maintenance or removed.
//
// Reads use an MBean, because that needs no permission to describe configs.

import type { Admin } from "../../client/admin.ts";
import type { MbeanValues } from "../../client/admin/mbeans.ts";
import { ConfigResourceType } from "../../client/admin/types.ts";
import {
  parseIdList,
  REMOVED_KEY,
} from "../../replication/metadata/broker_marks.ts";
import { MAINTENANCE_KEY } from "../../replication/metadata/maintenance.ts";
import { type Undo, undoBy } from "../change/undo.ts";
import { called, mbeansOf } from "./broker_metrics.ts";

export const MARKS_MBEAN = "kq:type=Availability";

const ATTRIBUTES = {
  drained: "DrainedBrokers",
  maintenance: "MaintenanceBrokers",
  removed: "RemovedBrokers",
} as const;

/** The marks that are a list of ids in a setting of the whole cluster. */
const KEYS = { maintenance: MAINTENANCE_KEY, removed: REMOVED_KEY } as const;

type MarkName = keyof typeof ATTRIBUTES;

export interface Mark {
  /** The brokers that have the mark, online or not. */
  readonly ids: readonly number[];
  /** The brokers that do not report it, because they run Apache Kafka or an older kq. */
  readonly unsupported: readonly number[];
}

export type Marks = Readonly<Record<MarkName, Mark>>;

/** Brokers that get a mark, or lose it. */
export interface MarkChange {
  readonly mark: keyof typeof KEYS;
  readonly ids: readonly number[];
  readonly isSet: boolean;
}

/** The brokers with a mark, by the MBeans of any brokers; `null` if none reports that. */
export function markedBrokers(
  mbeans: readonly MbeanValues[],
  mark: MarkName,
): number[] | null {
  const lists = called(mbeans, "Availability").flatMap(({ attributes }) =>
    attributes[ATTRIBUTES[mark]] ?? []
  );
  return lists.length === 0
    ? null
    : [...parseIdList(lists.join())].sort((a, b) => a - b);
}

export async function readMarks(
  admin: Admin,
  liveIds: readonly number[],
): Promise<Marks> {
  const reports = await Promise.all(
    liveIds.map(async (id) => ({
      id,
      ...await mbeansOf(admin, id, [MARKS_MBEAN]),
    })),
  );
  const read = (mark: MarkName): Mark => ({
    ids: markedBrokers(reports.flatMap(({ mbeans }) => mbeans), mark) ?? [],
    unsupported: reports.filter(({ mbeans, error }) =>
      error === null && markedBrokers(mbeans, mark) === null
    ).map(({ id }) => id),
  });
  return {
    drained: read("drained"),
    maintenance: read("maintenance"),
    removed: read("removed"),
  };
}

export async function changeMark(
  admin: Admin,
  { mark, ids, isSet }: MarkChange,
  validateOnly: boolean = false,
): Promise<void> {
  if (ids.length === 0) return;
  const [{ error }] = await admin.incrementalAlterConfigs([{
    resource: { type: ConfigResourceType.broker, name: "" },
    changes: [{
      name: KEYS[mark],
      operation: isSet ? "append" : "subtract",
      value: ids.join(),
    }],
  }], { validateOnly });
  if (error !== null) throw error;
}

/** The change that clears a mark from those of `ids` that have it. */
export function clearingOf(
  marks: Marks,
  mark: MarkChange["mark"],
  ids: readonly number[],
): MarkChange {
  return {
    mark,
    ids: ids.filter((id) => marks[mark].ids.includes(id)),
    isSet: false,
  };
}

/** It leaves the marks of other brokers as they are by then. */
export function markUndo({ mark, ids, isSet }: MarkChange): Undo {
  return undoBy(...ids.map((id) => ({
    command: "config set",
    args: ["broker", "default", `${KEYS[mark]}${isSet ? "-" : "+"}=${id}`],
  })));
}

export function maintenanceLine(id: number): string {
  return `broker ${id} is in maintenance (kq broker promote ${id} ends it)`;
}
