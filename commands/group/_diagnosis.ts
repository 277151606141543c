// The diagnosis in the output of kq group describe, with the facts that it rests on.

import type { Admin } from "../../core/client/admin.ts";
import type { Cluster } from "../../core/client/cluster.ts";
import { partitionKey } from "../../core/client/metadata.ts";
import {
  diagnose,
  type Diagnosis,
} from "../../core/coordinators/groups/progress/diagnosis.ts";
import type {
  PartitionFacts,
} from "../../core/coordinators/groups/progress/facts.ts";
import { escapeMatches, UNSEEN } from "../../core/platform/base/escapes.ts";
import { sum } from "../../core/platform/base/sum.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { wrapCell } from "../../core/tools/cli/formats/fit_table.ts";
import { errorText, nameList } from "../../core/tools/cli/item_errors.ts";
import type { Row } from "../../core/tools/cli/formats/rows.ts";
import {
  isDiagnosable,
  type Observations,
  type ObservedFacts,
  observedFacts,
  sampledFacts,
  type SecondSample,
} from "../../core/tools/groups/group_facts.ts";
import {
  type GroupLag,
  isActive,
  isHidden,
  type PartitionLag,
  totalLag,
} from "../../core/tools/groups/groups.ts";
import { SHARE } from "../../core/tools/groups/group_positions.ts";
import { REDRIVE_GROUP } from "../../core/tools/queues/dead_letters.ts";

/** Without them, the output is incomplete only if a flag asks for them. */
export async function readObservations(
  context: CommandContext,
  cluster: Cluster,
  lags: readonly GroupLag[],
  flags: {
    readonly output: string;
    readonly activity: boolean;
    readonly history: boolean;
  },
): Promise<Observations> {
  const groups = flags.output === "name" ? [] : lags.map(({ group }) => group);
  const observations = await observedFacts(
    cluster,
    groups.filter(isDiagnosable),
    flags.history,
  );
  const isAsked = flags.activity || flags.history;
  for (const [id, error] of observations.errors) {
    const text = `cannot read the groups' activity from broker ${id}: ${
      errorText(error)
    }`;
    if (isAsked) context.incomplete(text);
    else context.note(`warning: ${text}`);
  }
  const rejected = groups.filter(({ group }) =>
    observations.rejected.has(group)
  );
  for (const [id, own] of Map.groupBy(rejected, (each) => each.coordinator)) {
    const names = nameList(own.map(({ group }) => group));
    context.note(
      `note: broker ${id} has no memory left to observe ${
        own.length === 1 ? "group" : "the groups"
      } ${names}, so there is no activity or history, and the diagnosis rests on offsets alone; that budget grows with the broker's memory limit`,
    );
  }
  for (const { group, coordinator } of isAsked ? groups : []) {
    if (
      observations.groups.has(group) || observations.rejected.has(group) ||
      observations.errors.has(coordinator)
    ) {
      continue;
    }
    context.note(
      `note: the activity and history of group ${group} are unknown; a kq broker observes a group once it has a consumer that commits offsets`,
    );
  }
  return observations;
}

/** `null` for a group whose members do not commit offsets, or read only hidden topics. A queue has one while no worker takes its records. */
export function diagnosisOf(
  lag: GroupLag,
  observed: ObservedFacts | undefined,
  second: SecondSample | undefined,
  flags: { readonly sample?: number; readonly history: boolean },
): Diagnosis | null {
  const { group } = lag;
  if (group.group === REDRIVE_GROUP) return null;
  const isIdleQueue = group.type === SHARE && !isActive(group) &&
    !!totalLag(lag.partitions);
  if (!isDiagnosable(group) && !isIdleQueue) return null;
  // The coordinator learns nothing from a leader of an earlier version. A stall in the other partitions
  // still counts, as it does for doctor and the event.
  const isUsable = observed !== undefined &&
    (observed.partitions.every(({ end }) => end !== null) ||
      diagnose(observed).isStalled);
  const partitions = lag.partitions.filter((row) => !isHidden(row));
  const facts = isUsable
    ? {
      ...observed,
      isHistoryShown: flags.history,
      abortedCount: abortedCountOf(partitions, observed),
    }
    : {
      ...sampledFacts({ ...lag, partitions }, second),
      sampleMs: Math.max(flags.sample ?? 0, second?.elapsedMs ?? 0),
      mayCountAborted: partitions.some((row) => row.lag && row.mayEndInAbort),
    };
  const diagnosis = diagnose(facts);
  if (!observed?.isPartial && partitions.length === lag.partitions.length) {
    return diagnosis;
  }
  return facts.partitions.every(({ client }) => client === null) ? null : {
    ...diagnosis,
    summary:
      `${diagnosis.summary} Topics that you may not describe are left out.`,
  };
}

/** The lag of the table in which a group coordinator has found only aborted records and markers. */
function abortedCountOf(
  rows: readonly PartitionLag[],
  { partitions }: ObservedFacts,
): number {
  const all = new Map(partitions.map((facts) => [partitionKey(facts), facts]));
  return sum(rows.map((row) => {
    const { lag, committed, end } = all.get(partitionKey(row)) ?? {};
    const isAborted = row.mayEndInAbort && lag === 0 && end === row.end &&
      committed === row.committed;
    return isAborted ? row.lag ?? 0 : 0;
  }));
}

/** Notes what to check if a group that an application should have does not exist. */
export async function explainMissingGroup(
  { noteAtEnd }: CommandContext,
  admin: Admin,
  name: string,
): Promise<void> {
  // The note is only advice, so it does without a list that cannot be read.
  const groups = await admin.listGroups().catch(() => []);
  const similar = groups.map(({ group }) => group)
    .filter((group) => group.startsWith(name));
  if (similar.length > 1) {
    noteAtEnd(
      `note: the groups ${
        nameList(similar)
      } exist; an application that takes a new group.id at each start does not find its committed offsets`,
    );
  } else {
    noteAtEnd(
      "note: if its consumer is running, check its group.id, and that its topics exist; " +
        "kq cluster events --topic TOPIC also covers consumers that join no group",
    );
  }
}

/** Returns a function from a partition to the fields about its consumer's last fetch and commit. */
export function activityIn(
  observed: ObservedFacts | undefined,
): (place: GroupLag["partitions"][number]) => Row {
  const all = new Map<string, PartitionFacts>(
    observed?.partitions.map((facts) => [partitionKey(facts), facts]),
  );
  const seconds = (timeMs: number | null = null): number | null =>
    timeMs === null ? null : timeMs / 1000;
  return (place) => {
    const facts = all.get(partitionKey(place));
    return {
      consumer: facts?.client ?? null,
      position: facts?.position ?? null,
      startedAt: facts?.startedAt ?? null,
      lastFetchSeconds: seconds(facts?.fetchAgoMs),
      lastCommitSeconds: seconds(facts?.commitAgoMs),
    };
  };
}

/** A terminal gets it below the tables. In a pipe, standard error gets it if something is wrong that they do not show. */
export async function printDiagnosis(
  { out, note }: CommandContext,
  { group, members }: {
    readonly group: string;
    readonly members: readonly unknown[];
  },
  { kind, summary, nextStep }: Diagnosis,
): Promise<void> {
  const lines = [`${group}: ${summary}`, ...nextStep === null ? [] : [nextStep]]
    .map((line) => escapeMatches(line, UNSEEN));
  const hasCause = kind !== "unknown" &&
    (kind !== "no-consumer" || members.length > 0);
  if (out.isTerminal) {
    await out.line(
      `\n${lines.flatMap((line) => wrapCell(line, out.width)).join("\n")}`,
    );
  } else if (nextStep !== null && hasCause) note(`note: ${lines.join(" ")}`);
}
