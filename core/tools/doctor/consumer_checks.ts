// kq doctor checks for problems that block consumers.

import { partitionKey } from "../../client/metadata.ts";
import { type Check, commandOn, type Findings, ofEach } from "./check.ts";
import { diagnose } from "../../coordinators/groups/progress/diagnosis.ts";
import {
  type ExaminedCluster,
  lagGaps,
  NotAvailableError,
} from "./examined_cluster.ts";
import { SHARE } from "../groups/group_positions.ts";
import { isDiagnosable } from "../groups/group_facts.ts";
import { REDRIVE_GROUP } from "../queues/dead_letters.ts";
import { queueFindings } from "./queue_check.ts";
import { deadLetterFindings } from "./dead_letter_check.ts";
import { type GroupLag, sumOf } from "../groups/groups.ts";
import {
  findOwners,
  openTransactions,
  producersOf,
} from "../transactions/transactions.ts";
import { MINUTE_MS } from "../../platform/base/units.ts";
import { byTopic } from "../../platform/base/by_topic.ts";
import { isUnsupported } from "../../client/client_error.ts";

const RETENTION = "offsets.retention.minutes";
const JOB_PAUSE_MS = 5 * MINUTE_MS;

export const readerChecks: readonly Check[] = [{
  name: "idle-groups",
  ofCluster: (cluster) => {
    const nowMs = cluster.host.clock.wallMs();
    return ofGroupsBehind(
      cluster,
      async ({ group: { group }, partitions }, lag) => {
        const what = `group ${
          JSON.stringify(group)
        } has no members and a lag of ${lag}`;
        return !await isNearRetention(cluster, partitions, nowMs)
          ? await hasJustClosed(cluster, group) ? [] : [{ note: what }]
          : [{
            what,
            why: "retention may delete those records before they are consumed",
            mend: `start its consumers; see ${
              commandOn("kq group describe", group)
            }`,
          }];
      },
    );
  },
}, {
  name: "stalled-groups",
  isAdvisory: true,
  ofCluster: stalledGroups,
}, {
  name: "offset-retention",
  ofCluster: (cluster) => {
    const nowMs = cluster.host.clock.wallMs();
    return ofGroupsBehind(cluster, (each) =>
      // The state of a share group does not expire.
      each.group.type === SHARE ? [] : longPause(cluster, each, nowMs));
  },
}, {
  name: "dead-letters",
  ofCluster: deadLetterFindings,
}, {
  name: "queues",
  ofCluster: queueFindings,
}, {
  name: "transactions",
  ofCluster: hangingTransactions,
}];

async function stalledGroups(cluster: ExaminedCluster): Promise<Findings> {
  const { groups, errors, isSupported } = await cluster.observations();
  const findings = [...groups.values()].flatMap((facts) => {
    const { isStalled, summary, nextStep } = diagnose(facts);
    return !isStalled ? [] : {
      what: `group ${JSON.stringify(facts.groupId)} is stalled`,
      why: summary.slice(0, -1).replace(
        /^[A-Z](?=[a-z]* )/,
        (letter) => letter.toLowerCase(),
      ),
      mend: nextStep!,
    };
  });
  const missingCount =
    (await cluster.groups()).filter((each) =>
      each.state === "Stable" && isDiagnosable(each) &&
      each.group !== REDRIVE_GROUP && !groups.has(each.group) &&
      !errors.has(each.coordinator)
    ).length;
  const unobserved = new NotAvailableError(
    isSupported
      ? `groups that their coordinator has no memory left to observe: ${missingCount}; that budget grows with the broker's memory limit`
      : "only kq brokers observe groups",
  );
  return [
    ...findings,
    ...errors.values(),
    ...missingCount > 0 ? [unobserved] : [],
  ];
}

/** Whether the group's last member closed a moment ago, as that of a periodic job does. */
async function hasJustClosed(
  cluster: ExaminedCluster,
  group: string,
): Promise<boolean> {
  const { departure } = (await cluster.observations()).groups.get(group) ?? {};
  return departure?.dropoutCount === 0 && departure.agoMs < JOB_PAUSE_MS;
}

async function ofGroupsBehind(
  cluster: ExaminedCluster,
  look: (group: GroupLag, lag: number) => Findings | Promise<Findings>,
): Promise<Findings> {
  return ofEach(await cluster.idleGroups(), async (group) => {
    if (group.error !== null) throw group.error;
    const lag = sumOf(group.partitions.map(({ lag }) => lag)) ?? 0;
    return [...lag === 0 ? [] : await look(group, lag), ...lagGaps(group)];
  });
}

/** Brokers do not report how long a group has been idle, so its oldest unread record is used instead. */
async function longPause(
  cluster: ExaminedCluster,
  { group: { group, coordinator }, partitions }: GroupLag,
  nowMs: number,
): Promise<Findings> {
  const minutes = Number(
    (await cluster.brokerTexts(coordinator)).get(RETENTION),
  );
  const isLong = await hasUnreadBefore(
    cluster,
    partitions,
    nowMs - minutes * 60_000 / 2,
  );
  return !isLong ? [] : [{
    what: `group ${JSON.stringify(group)} has left records unread for more ` +
      `than half of ${RETENTION} (${minutes})`,
    why:
      "after that time its offsets expire, and it skips or reprocesses records",
    mend: "raise that setting, or save its offsets: " +
      commandOn("kq offset export", group),
  }];
}

/** Whether unread records have used half of their retention time, or can be deleted at any age. */
async function isNearRetention(
  cluster: ExaminedCluster,
  partitions: GroupLag["partitions"],
  nowMs: number,
): Promise<boolean> {
  for (const [topic, own] of byTopic(partitions.filter(({ lag }) => lag))) {
    const texts = await cluster.topicTexts(topic).catch((error) => {
      if (isUnsupported(error)) return null;
      throw error;
    });
    if (texts === null) return true;
    if (!texts.get("cleanup.policy")?.includes("delete")) continue;
    if (Number(texts.get("retention.bytes")) >= 0) return true;
    const retentionMs = Number(texts.get("retention.ms"));
    if (
      retentionMs >= 0 &&
      await hasUnreadBefore(cluster, own, nowMs - Math.floor(retentionMs / 2))
    ) return true;
  }
  return false;
}

async function hasUnreadBefore(
  cluster: ExaminedCluster,
  partitions: GroupLag["partitions"],
  timeMs: number,
): Promise<boolean> {
  if (!(timeMs > 0)) return false;
  const younger = await cluster.offsetsAt(timeMs);
  // Compaction and retention may have removed the records at the committed offset.
  const oldest = await cluster.offsetsAt(0);
  return partitions.some((each) => {
    const first = younger.get(partitionKey(each));
    if (!each.lag || first === undefined) return false;
    // They may also have run between the two lookups.
    const start = oldest.get(partitionKey(each)) ?? NaN;
    if (first === start || (first >= 0 && first < start)) return false;
    return first < 0 || first > each.end! - each.lag;
  });
}

async function hangingTransactions(
  cluster: ExaminedCluster,
): Promise<Findings> {
  const { admin, brokers, partitions, host } = cluster;
  const results = await producersOf(admin, partitions, undefined, {
    openOnly: true,
  });
  const errors = results.flatMap(({ error }) => error ?? []);
  const open = openTransactions(results);
  if (open.length === 0) return errors;
  const texts = await cluster.brokerTexts(brokers[0].id);
  const beforeMs = host.clock.wallMs() -
    Number(texts.get("transaction.max.timeout.ms"));
  const old = open.filter(({ producer }) =>
    producer.lastTimestampMs < beforeMs
  );
  const hanging = (await findOwners(admin, old)).filter(({ owner }) => !owner);
  return [
    ...errors,
    ...hanging.map(({ transaction: { topic, partition, producer } }) => {
      const offset = producer.currentTransactionStartOffset;
      const place = `${topic}:${partition}`;
      return {
        what: `a transaction hangs in ${place} from offset ${offset}`,
        why: "read_committed consumers are blocked behind it",
        mend: commandOn(
          `kq txn abort --dry-run --start-offset ${offset}`,
          place,
        ),
      };
    }),
  ];
}
