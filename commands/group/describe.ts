// kq group describe

import type { Diagnosis } from "../../core/coordinators/groups/progress/diagnosis.ts";
import { command } from "../../core/tools/cli/command.ts";
import { clientConfig } from "../../core/tools/cli/connection.ts";
import {
  connectionFlags,
  listingFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import {
  isTableForPerson,
  type Row,
} from "../../core/tools/cli/formats/rows.ts";
import { createAdmin } from "../../core/client/admin.ts";
import { partitionKey } from "../../core/client/metadata.ts";
import {
  errorField,
  errorText,
  reportItems,
} from "../../core/tools/cli/item_errors.ts";
import {
  chosenGroups,
  deletedUnread,
  groupFlags,
  type GroupLag,
  isActive,
  memberLabel,
  reportUnknownLag,
  totalLag,
  unknownLag,
  warnOfSkippedRecords,
} from "../../core/tools/groups/groups.ts";
import { mapConcurrently } from "../../core/platform/base/concurrency.ts";
import {
  AGE_READS_MAX,
  type GroupSample,
  sampleGroups,
  type UnreadAges,
  unreadAges,
} from "./_lag_seconds.ts";
import { shareCountsOf } from "../../core/tools/groups/share_counts.ts";
import { isDenied } from "../../core/tools/inventory/read_errors.ts";
import { sayingWaits } from "../../core/tools/connection/wait_reporter.ts";
import {
  hiddenByAcls,
  noteHidden,
} from "../../core/tools/access/visibility.ts";
import { groupLags } from "../../core/tools/groups/group_lags.ts";
import { lastRebalances } from "../../core/tools/events/rebalances.ts";
import { hasName } from "../../core/tools/inventory/read_errors.ts";
import type { EventRecord } from "../../core/broker/features/console/rows.ts";
import type {
  Observations,
  ObservedFacts,
} from "../../core/tools/groups/group_facts.ts";
import {
  activityIn,
  diagnosisOf,
  explainMissingGroup,
  readObservations,
} from "./_diagnosis.ts";
import { type GroupDocument, printGroups } from "./_describe_output.ts";

/** How long the rates are sampled, if there is something to measure. */
const SAMPLE_MS = 1000;
/** With these, a part of the lag does not fall, however fast the rest is read. */
const BEHIND_KINDS: readonly Diagnosis["kind"][] = [
  "stuck",
  "too-slow",
  "hot-partition",
  "not-fetching",
  "not-committing",
  "not-advancing",
  "unread-partition",
];

export default command({
  details: `
    Ends with a diagnosis of the lag and the next step. In a pipe, a diagnosis that needs action goes
    to standard error; the JSON formats have it as "diagnosis". A kq broker observes the fetches and
    commits of each group. On Apache Kafka, the diagnosis rests on two samples of the offsets, and
    needs --sample 30s.

    The lag in seconds is the age of the oldest unread record. The time to drain is estimated from
    the commit and produce rates during a short sample; members that commit every 5 s need --sample
    10s. "?" means that nothing was committed during the sample, and "never" that the lag is not
    shrinking. For a share group, COMMITTED is the start offset, and the lag counts the records that
    are not finished yet. Its retried, dead-lettered, discarded and expired records are totals since
    its offsets were last reset. For the tasks of a streams group, see kq streams status.

    A terminal and the JSON formats also show the last rebalance and its cause, if the group's
    coordinator is a kq broker that has seen one. kq cluster events --group lists the earlier ones.`,
  args: [{
    name: "GROUP",
    doc: "A group; with --regex, a pattern",
    optional: true,
    many: true,
  }],
  flags: {
    ...groupFlags,
    members: { kind: "switch", doc: "Show members rather than partitions" },
    state: { kind: "switch", doc: "Show only the groups' state" },
    offsets: { kind: "switch", doc: "Show only partitions" },
    activity: {
      kind: "switch",
      doc:
        "Show each partition's fetch position, and the time since its last fetch and commit",
    },
    history: {
      kind: "switch",
      doc: "Show the lag of up to 24 hours, as its coordinator has observed it",
    },
    sample: {
      kind: "duration",
      doc: "How long to sample rates for the time to drain; 0s disables it",
    },
    ...listingFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Describe Group, Describe Topic" },
  examples: [
    "kq group describe billing",
    "kq group describe --all-groups --state -o json",
    "kq group describe billing --sample 10s",
    "kq group describe billing --activity",
  ],
  run: async (context, { flags, args }) => {
    const config = await clientConfig(context, flags);
    const admin = createAdmin(context.host, config);
    try {
      return await sayingWaits(context, admin.cluster, async () => {
        const names = await chosenGroups(context, admin, args, flags);
        const lags = await groupLags(admin, names, "skip");
        const found = lags.filter((lag) => lag.error === null);
        const sampleMs = flags.sample ?? SAMPLE_MS;
        const moving = found.filter(({ group, partitions }) =>
          unknownLag(partitions) === null &&
          (flags.sample !== undefined ||
            (isActive(group) && (totalLag(partitions) ?? 0) > 0))
        );
        const showsLag = !flags.members || flags.state || flags.offsets ||
          !["table", "wide", "csv", "raw-csv"].includes(flags.output);
        const showsRebalance = isTableForPerson(context.out, flags.output) ||
          ["json", "ndjson", "yaml"].includes(flags.output);
        const observe = (): Promise<Observations> =>
          readObservations(context, admin.cluster, found, flags);
        // A broker could mistake this command's own fetches for a member's, so it is asked
        // before them, or after a sample that the user has asked for.
        const early = flags.sample ? null : await observe();
        const [rebalances, ages, samples] = await Promise.all([
          lastRebalances(
            admin.cluster,
            showsRebalance ? found.map(({ group }) => group) : [],
            context.note,
          ),
          mapConcurrently(
            found,
            AGE_READS_MAX,
            ({ partitions }) =>
              unreadAges(
                context.host,
                admin,
                config,
                showsLag && flags.output !== "name" ? partitions : [],
              ),
          ),
          sampleMs === 0 || moving.length === 0
            ? new Map<string, GroupSample>()
            : sampleGroups(context.host, admin, moving, sampleMs),
        ]);
        const observations = early ?? await observe();
        for (const [index, { error }] of ages.entries()) {
          // A user with only Describe permission on a topic still gets the lag in records.
          if (error === null || isDenied(error)) continue;
          context.incomplete(
            `${
              found[index].group.group
            }: the lag in seconds is unknown: ${error.message}`,
          );
        }
        if (ages.some(({ error }) => isDenied(error))) {
          context.note(
            "note: the lag in seconds needs the Read permission on the group's topics",
          );
        }
        const groups = found.map((lag, index) => {
          const name = lag.group.group;
          const observed = observations.groups.get(name);
          return {
            ...documentOf(lag, ages[index], {
              sample: samples.get(name),
              flags,
              rebalance: rebalances.get(name),
              observed,
            }),
            ...flags.history && { history: historyOf(observed) },
          };
        });
        const failed = lags.filter((lag) => lag.error !== null);
        // OffsetFetch omits the topics that the user may not describe.
        const showsOffsets = flags.offsets || !(flags.state || flags.members);
        if (showsOffsets && await hiddenByAcls(admin, "topics") !== null) {
          context.out.isPartial = true;
          // The table names the topics that it covers, so only an empty one needs a reason.
          if (found.some(({ partitions }) => partitions.length === 0)) {
            noteHidden(context, "topics");
          }
        }
        await printGroups(context, flags, { groups, failed });
        for (const { group: { group }, partitions } of found) {
          reportUnknownLag(context, group, partitions);
          warnOfSkippedRecords(context, group, partitions);
        }
        if (lags.length === 1 && hasName(lags[0].error, "GROUP_ID_NOT_FOUND")) {
          await explainMissingGroup(context, admin, names[0]);
        }
        return reportItems(context, [
          ...found.map(({ group }) => ({ name: group.group, error: null })),
          ...failed,
        ]);
      });
    } finally {
      admin.close();
    }
  },
});

function documentOf(
  lag: GroupLag,
  { ages, error }: UnreadAges,
  { sample, flags, rebalance, observed }: {
    readonly sample?: GroupSample;
    readonly flags: { readonly sample?: number; readonly history: boolean };
    readonly rebalance?: EventRecord;
    readonly observed?: ObservedFacts;
  },
): GroupDocument {
  const { group, partitions } = lag;
  const rate = sample?.rate ?? null;
  const diagnosis = diagnosisOf(lag, observed, sample, flags);
  // One commit during a short sample looks like progress; the diagnosis rests on a longer time.
  const isBehind = BEHIND_KINDS.includes(diagnosis?.kind ?? "unknown");
  const isDoubtful = !!rate?.drainSeconds &&
    (diagnosis?.kind === "unknown" || diagnosis?.kind === "open-transaction") &&
    (diagnosis.partition !== null ||
      (observed !== undefined && flags.sample === undefined));
  const drainSeconds = isBehind || isDoubtful
    ? null
    : rate?.drainSeconds ?? null;
  const activityOf = activityIn(observed);
  const ageOf = (place: GroupLag["partitions"][number]) =>
    place.lag === 0
      ? 0
      : place.lag === null
      ? null
      : rounded((ages.get(partitionKey(place)) ?? NaN) / 1000);
  const isComplete = unknownLag(partitions) === null &&
    (error === null || isDenied(error));
  const seconds = partitions.map(ageOf).filter((age) => age !== null);
  return {
    group: group.group,
    state: group.state,
    type: group.type,
    protocolType: group.protocolType,
    assignor: group.assignor,
    epoch: group.epoch,
    coordinator: group.coordinator,
    memberCount: group.members.length,
    lag: totalLag(partitions),
    isComplete,
    deletedUnreadCount: deletedUnread(partitions),
    lagSeconds: seconds.length === 0 || !isComplete ||
        partitions.some((each) => each.lag && ageOf(each) === null)
      ? null
      : Math.max(...seconds),
    ...error && { lagSecondsError: errorText(error) },
    consumedPerSecond: rounded(rate?.consumedPerSecond),
    producedPerSecond: rounded(rate?.producedPerSecond),
    drainSeconds: rounded(drainSeconds),
    isDraining: rate === null || isDoubtful ? null : drainSeconds !== null,
    lastRebalance: rebalance
      ? {
        time: rebalance.lastTime,
        client: rebalance.client,
        cause: rebalance.cause,
      }
      : null,
    diagnosis,
    ...shareCountsOf(partitions),
    members: group.members.map((member) => ({
      memberId: member.memberId,
      instanceId: member.instanceId,
      clientId: member.clientId,
      host: member.host,
      epoch: member.epoch,
      partitionCount: member.partitions.length,
      partitions: member.partitions.map(({ topic, partition }) =>
        `${topic}:${partition}`
      ),
      ...member.tasks &&
        {
          activeTasks: taskNames(member, "active"),
          standbyTasks: taskNames(member, "standby"),
        },
    })),
    partitions: partitions.map((row) => ({
      topic: row.topic,
      partition: row.partition,
      committed: row.committed,
      start: row.start,
      end: row.end,
      lag: row.lag,
      lagSeconds: ageOf(row),
      ...shareCountsOf([row]),
      metadata: row.metadata,
      ...errorField(row.error ?? null),
      memberId: row.member?.memberId ?? null,
      member: row.member === null ? null : memberLabel(row.member),
      ...activityOf(row),
    })),
  };
}

function historyOf(observed: ObservedFacts | undefined): Row[] {
  return (observed?.history ?? []).map(({ timeMs, lag }) => ({
    time: new Date(timeMs).toISOString(),
    lag,
  }));
}

function taskNames(
  { tasks = [] }: GroupLag["group"]["members"][number],
  role: "active" | "standby",
): string[] {
  return tasks.filter((each) => each.role === role).map(({ task }) => task);
}

function rounded(value: number | null | undefined): number | null {
  return value === undefined || value === null || !Number.isFinite(value)
    ? null
    : Math.round(value * 1000) / 1000;
}
