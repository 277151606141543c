// The check of kq doctor for tiered storage: what fails, what is behind, and why.

import { MINUTE_MS } from "../../platform/base/units.ts";
import type { MbeanValues } from "../../client/admin/mbeans.ts";
import { type Check, type Finding, ofEach } from "./check.ts";
import { NotAvailableError } from "./examined_cluster.ts";

/** Work that is due may wait this long, or three task intervals, without a finding. */
const STALLED_MS = 5 * MINUTE_MS;
/** Findings of one broker that are listed. */
const LISTED_MAX = 5;

export const tieredCheck: Check = {
  name: "tiered-storage",
  ofCluster: (cluster) =>
    ofEach(cluster.brokers, async ({ id }) => {
      const beans = await cluster.beans(id, "kq:type=TieredPartition,*");
      if (beans === null) {
        throw new NotAvailableError("only kq brokers report this");
      }
      if (beans.length === 0) return [];
      const texts = await cluster.brokerTexts(id);
      const intervalMs = Number(
        texts.get("remote.log.manager.task.interval.ms"),
      );
      const limitMs = Math.max(STALLED_MS, 3 * intervalMs || 0);
      const found = beans.flatMap((bean) => judge(id, bean, limitMs) ?? []);
      // Not a finding, because it lasts as long as retention. The `data` check has the event.
      const notes = beans
        .filter(({ attributes }) => Number(attributes.SetAsideOffsets) > 0)
        .map(({ keys, attributes }) => ({
          note:
            `broker ${id}: ${keys.topic}-${keys.partition}: ${attributes.SetAsideOffsets} offsets in tiered storage ` +
            "are set aside until retention deletes them; the broker's log names the objects",
        }));
      if (found.length <= LISTED_MAX) return [...notes, ...found];
      return [...notes, ...found.slice(0, LISTED_MAX), {
        ...found[LISTED_MAX],
        what: `broker ${id}: ${
          found.length - LISTED_MAX
        } more tiered partitions fail or are behind`,
      }];
    }),
};

function judge(
  brokerId: number,
  { keys, attributes }: MbeanValues,
  limitMs: number,
): Finding | null {
  const who = `broker ${brokerId}: ${keys.topic}-${keys.partition}`;
  const { MissingOffsets, CopyLagBytes, HeldBytes, StalledMs } = attributes;
  if (Number(MissingOffsets) > 0) {
    return {
      what: `${who}: ${MissingOffsets} offsets are missing from tiered storage`,
      why: "consumers cannot read these records",
      mend:
        "restore the objects, or delete the records; see docs/operate/tiered-storage.md",
    };
  }
  const backlog =
    `${CopyLagBytes} bytes to copy, ${HeldBytes} bytes past local retention`;
  if (attributes.Error !== "") {
    return {
      what: `${who}: ${attributes.Error} (${backlog})`,
      why: "local disks fill up, and old records may be unreadable",
      mend:
        "fix the store or its credentials, or restore a lost object; see docs/operate/tiered-storage.md",
    };
  }
  if (Number(StalledMs) < limitMs) return null;
  const minutes = Math.floor(Number(StalledMs) / MINUTE_MS);
  return {
    what:
      `${who}: no progress for ${minutes} minutes, because ${attributes.Reason} (${backlog})`,
    why:
      "local segments are deleted only after they are copied, so disks fill up",
    mend: "see docs/operate/tiered-storage.md",
  };
}
