// The replicas that a log cleaner cannot compact, for kq doctor's check of the data.

import { called, figureOf } from "../brokers/broker_metrics.ts";
import { nameList } from "../cli/item_errors.ts";
import { type Findings, ofEach } from "./check.ts";
import type { ExaminedCluster } from "./examined_cluster.ts";

const GAUGE = "uncleanable-partitions-count";

/** These are notes, because other checks report the cause: a full disk, or a corrupt replica. */
export function noteUncleanableLogs(
  cluster: ExaminedCluster,
): Promise<Findings> {
  return ofEach(cluster.brokers, async ({ id }) => {
    const mbeans = await cluster.beans(
      id,
      `kafka.log:type=LogCleanerManager,name=${GAUGE},*`,
    );
    if (!figureOf(called(mbeans ?? [], GAUGE), "Value")) return [];
    const hosted = cluster.topics.flatMap(({ partitions }) => partitions)
      .filter(({ replicas }) => replicas.includes(id));
    const results = await cluster.admin.describeCompaction(hosted, {
      brokerId: id,
    });
    const uncleanable = results.filter(({ value }) => value?.uncleanableReason);
    const byReason = Map.groupBy(
      uncleanable,
      ({ value }) => value!.uncleanableReason,
    );
    return Array.from(byReason, ([reason, logs]) => {
      const names = nameList(
        logs.map(({ topic, partition }) => `${topic}:${partition}`),
      );
      return {
        note:
          `broker ${id} cannot compact ${names}: ${reason} (kq compact status --uncleanable)`,
      };
    });
  });
}
