// The kq doctor check for share groups that have lost records.

import { SHARE } from "../groups/group_positions.ts";
import { type GroupLag } from "../groups/groups.ts";
import { shareCountsOf } from "../groups/share_counts.ts";
import { commandOn, DAY_MS, type Findings, ofEach } from "./check.ts";
import { type ExaminedCluster, NotAvailableError } from "./examined_cluster.ts";
import { groupLags } from "../groups/group_lags.ts";

/** The totals never fall, so an older loss is only a note. */
const RECENT_MS = 7 * DAY_MS;

export async function queueFindings(
  cluster: ExaminedCluster,
): Promise<Findings> {
  const { admin, host } = cluster;
  const names = (await cluster.groups()).filter(({ type }) => type === SHARE)
    .map(({ group }) => group);
  return await ofEach(await groupLags(admin, names, "skip"), (group) => {
    if (group.error !== null) throw group.error;
    return findingsOf(group, host.clock.wallMs());
  });
}

function findingsOf(
  { group: { group }, partitions }: GroupLag,
  nowMs: number,
): Findings {
  const counts = shareCountsOf(partitions);
  if (counts === null) {
    return partitions.some(({ committed }) => committed !== null)
      ? [
        new NotAvailableError(
          "the brokers do not count discarded and expired records",
        ),
      ]
      : [];
  }
  if (Object.values(counts).every((count) => count === 0)) return [];
  const { inFlight, retried, deadLettered, discarded, expired } = counts;
  const name = `share group ${JSON.stringify(group)}`;
  const recent = shareCountsOf(
    partitions.filter(({ counts, committed, start }) =>
      (counts?.lastLossMs ?? -Infinity) > nowMs - RECENT_MS ||
      Number(committed ?? Infinity) < (start ?? 0)
    ),
  );
  return [
    {
      note:
        `${name}: ${inFlight} in flight, ${retried} retried, ${deadLettered} dead-lettered, ` +
        `${discarded} discarded, ${expired} expired`,
    },
    ...recent?.discarded
      ? [{
        what: `${name} has discarded ${discarded} of its records`,
        why:
          "without a dead-letter topic, rejected records and those out of attempts are never processed",
        mend: `set errors.deadletterqueue.topic.name on the group; ${
          commandOn("kq offset reset --share --all-topics --to-earliest", group)
        } previews a new delivery of all records, and --execute starts it`,
      }]
      : [],
    ...recent?.expired
      ? [{
        what:
          `retention or a purge has deleted ${expired} of the unprocessed records of ${name}`,
        why: "they are never processed, and no longer count as lag",
        mend:
          "raise the topic's retention.ms and retention.bytes, or add workers",
      }]
      : [],
  ];
}
