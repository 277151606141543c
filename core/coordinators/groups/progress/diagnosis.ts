// Explains a group's lag. Commands, doctor, the console and the brokers' events
// all call `diagnose`, so they agree.

import { counted } from "../../../platform/base/counted.ts";
import { commandLine } from "../../../platform/base/command_call.ts";
import { FetchMatch } from "../../../platform/wire/kafka/messages/group_progress.ts";
import { CONNECTION_CLOSED, CONNECTION_OPEN } from "../group_events.ts";
import { causeIn } from "./causes.ts";
import { judge } from "./consumer_findings.ts";
import { POLL_TIMEOUT, RETURN_MS, RETURNED } from "./departures.ts";
import { groupStandstill, repeatedStart } from "./fact_groups.ts";
import { type GroupFacts, WAIT_MS } from "./facts.ts";
import {
  atLeast,
  BATCH_MS,
  consumer,
  type DiagnosisKind,
  duration,
  type Finding,
  KINDS,
  lagIn,
  type Partitions,
  places,
  stalls,
  waitingIn,
  waitOf,
} from "./findings.ts";

export type Diagnosis = {
  readonly kind: DiagnosisKind;
  /** The finding, with its evidence. It names no other topic than `topic`. */
  readonly summary: string;
  /** What to do; `null` if nothing is wrong. */
  readonly nextStep: string | null;
  /** Whether a consumer is running, and has made no progress for longer than a batch may take. */
  readonly isStalled: boolean;
  /** The partition that shows it best, if it is about partitions. */
  readonly topic: string | null;
  readonly partition: number | null;
};

const REBALANCING = /^(\w+Rebalance|Assigning|Reconciling)$/;
/** Fewer members in a row, or fewer dropouts, may be a restart. */
const LOOP_MIN = 3;
/** The kinds that an aborted transaction at the end of a partition can look like. */
const STANDING_KINDS: readonly DiagnosisKind[] = [
  "no-consumer",
  "not-advancing",
  "stuck",
  "unknown",
];
/** Further advice, by the words in the cause of a departure. */
const DEPARTURE_HINTS = [
  [POLL_TIMEOUT, " If a batch takes too long, lower max.poll.records."],
  [
    CONNECTION_OPEN,
    " Its process was probably blocked or paused, unless its network failed. If processing blocks the heartbeats, as in KafkaJS, send them meanwhile, or raise the session timeout.",
  ],
  [
    CONNECTION_CLOSED,
    " Its process has probably crashed or was killed, for example at its memory limit.",
  ],
] as const;

export function diagnose(group: GroupFacts): Diagnosis {
  const { kind, summary, nextStep, at, isStalled = false } = ofGroup(group);
  const isOutside = group.partitions.some(({ client, memberId }) =>
    client !== null && memberId === null
  );
  const note = isOutside ? " (it commits without joining the group)." : ".";
  const aborted = abortedRecordsNote(group, kind);
  return {
    ...{
      kind,
      summary: summary.slice(0, -1) + note + aborted,
      nextStep,
      isStalled,
    },
    topic: at?.topic ?? null,
    partition: at?.partition ?? null,
  };
}

/** Explains a lag that may never fall to 0, because kq does not know the consumer's isolation level. */
function abortedRecordsNote(
  { abortedCount, mayCountAborted }: GroupFacts,
  kind: DiagnosisKind,
): string {
  const never = "a read_committed consumer never receives";
  if (abortedCount) {
    const offsets = counted(abortedCount, "offset");
    return ` The lag includes ${offsets} of aborted transactions, whose records ${never}.`;
  }
  return mayCountAborted && STANDING_KINDS.includes(kind)
    ? ` The lag may include records of aborted transactions, which ${never}.`
    : "";
}

function ofGroup(group: GroupFacts): Finding {
  const { groupId, state, partitions } = group;
  const flags = { group: groupId };
  const events = commandLine({ command: "cluster events", flags });
  const leaving = departures(group, events);
  if (REBALANCING.test(state)) {
    return leaving ?? {
      kind: "rebalancing",
      summary:
        `The group is rebalancing (${state}), and partitions that change their member are not read meanwhile.`,
      nextStep: `If this lasts or repeats, find the cause with ${events}.`,
    };
  }
  const read = partitions.filter(({ client }) => client !== null);
  if (read.length === 0) return leaving ?? noConsumer(group);
  const consumers = Map.groupBy(read, (each) => each.memberId ?? each.client);
  // A group that commits elsewhere may not have reached a partition yet.
  const hasCommits = partitions.some(({ committed }) => committed !== null);
  const own = Array.from(consumers.values(), (each) => {
    const found = judge(each, group);
    return hasCommits || found?.isCause || found?.isStalled
      ? found
      : sameStart(each) ?? found;
  });
  const all = [leaving, pastEnd(partitions), unread(partitions), ...own];
  const [first, ...rest] = all.filter((each) => each !== null).sort((a, b) =>
    Number(b.isStalled ?? 0) - Number(a.isStalled ?? 0) ||
    Number(b.isCause ?? 0) - Number(a.isCause ?? 0) ||
    KINDS.indexOf(a.kind) - KINDS.indexOf(b.kind) ||
    (b.at?.lag ?? 0) - (a.at?.lag ?? 0)
  );
  if (first === undefined) return withoutFinding(group);
  const others = rest.filter((each) =>
    own.includes(each) && KINDS.indexOf(each.kind) < KINDS.indexOf("unknown")
  );
  if (!own.includes(first) || others.length === 0) return first;
  const near = others.find(({ at }) => at?.topic === first.at?.topic)?.at;
  const where = near ? ` (see ${places([near])})` : "";
  const who = `${counted(others.length, "other member")}${where}`;
  const summary = `${first.summary} The group also has a problem with ${who}.`;
  return { ...first, summary };
}

/** Members that leave, as the group coordinator has seen it. */
function departures(group: GroupFacts, events: string): Finding | null {
  const { departure, partitions } = group;
  const { agoMs = 0, dropoutCount: count = 0, dropoutsMs = 0, cause = "" } =
    departure ?? {};
  const last = `. The last departure was ${duration(agoMs)} ago: ${cause}`;
  const look =
    `Look in the consumer's log for why it drops out, and see ${events}.`;
  const hint = departureHint(cause);
  // One change of members may be a restart, unless the application was still running.
  const isEvicted = cause.includes(POLL_TIMEOUT) || cause.endsWith(RETURNED);
  for (const at of partitions) {
    const standstill = groupStandstill(at);
    if (!at.lag || at.committed === null || standstill === null) continue;
    const { forMs, attemptCount } = standstill;
    const isRepeated = attemptCount >= LOOP_MIN ||
      (isEvicted && agoMs <= forMs && (!at.client || attemptCount > 1));
    // The present member has not outlived its predecessors, or the last one has just left.
    const lifeMs = (forMs - waitOf(at)) / (attemptCount - 1);
    const limitMs = Math.min(1.5 * lifeMs, at.pollIntervalMs ?? BATCH_MS);
    const isRecent = waitOf(at) < RETURN_MS + (at.client ? limitMs : 0);
    if (
      !isRepeated || !isRecent || forMs < 2 * WAIT_MS ||
      causeIn({ ...at, waitingMs: WAIT_MS })
    ) continue;
    const [place, time] = [places([at]), atLeast(forMs)];
    const tries = attemptCount > 1
      ? `, although ${attemptCount} members in a row were assigned that partition`
      : "";
    // A static member restarts without leaving.
    const left = departure && agoMs <= forMs ? last : "";
    const summary =
      `The group has been at offset ${at.committed} of ${place} for ${time}${tries}${left}.`;
    const nextStep = left ? look + hint : look;
    const isStalled = stalls(at, forMs);
    return { kind: "stuck", summary, nextStep, at, isCause: true, isStalled };
  }
  // A loop has ended when its next dropout is overdue. A slow one without a backlog may be a deployment.
  const gapMs = dropoutsMs / Math.max(count - 1, 1);
  const isBehind = partitions.some((at) =>
    at.lag && (at.keptUpAgoMs ?? Infinity) > RETURN_MS
  );
  const isLoop = count >= LOOP_MIN && dropoutsMs >= WAIT_MS &&
    agoMs < Math.max(RETURN_MS, 1.5 * gapMs) && (isBehind || gapMs < RETURN_MS);
  // Without any commit, a single dropout loses all progress.
  const isLost = count > 0 && agoMs < RETURN_MS + Math.max(BATCH_MS, gapMs) &&
    partitions.every((each) => each.committed === null && !causeIn(each));
  const restarted = isLost ? sameStart(partitions) : null;
  const lost = restarted?.at ?? partitions.find(({ lag }) => isLost && lag);
  const spanMs = dropoutsMs + agoMs;
  const dropouts = count === 1
    ? "a member has dropped out"
    : `members have dropped out ${count} times in ${duration(spanMs)}`;
  const problem = lost ? "has no committed offset" : "keeps rebalancing";
  return !isLoop && !lost ? null : {
    kind: "rebalancing",
    summary: restarted
      ? `${restarted.summary} Meanwhile ${dropouts}${last}.`
      : `The group ${problem}, and ${dropouts}${last}.`,
    nextStep: look + hint,
    at: lost,
    isCause: true,
    isStalled: lost !== undefined && count > 1 && stalls(lost, spanMs),
  };
}

function departureHint(cause: string): string {
  return DEPARTURE_HINTS.find(([words]) => cause.includes(words))?.[1] ?? "";
}

/** Members that each begin at the same offset, in a group without any committed offset. */
function sameStart(partitions: Partitions): Finding | null {
  for (const at of partitions) {
    const start = repeatedStart(at);
    if (
      start === null || !at.lag ||
      (at.standstillMs ?? 0) < 2 * WAIT_MS
    ) continue;
    const place = places([at]);
    return {
      kind: "not-committing",
      summary:
        `The group has no committed offset in ${place}, and ${start.memberCount} members in a row began to read it at offset ${start.offset}.`,
      nextStep:
        "That is normal if the application reads all records at each start. Otherwise check its commits and enable.auto.commit, and look in its log for an error at or after that offset.",
      at,
    };
  }
  return null;
}

function noConsumer(
  { state, partitions, departure, abortedCount = 0 }: GroupFacts,
): Finding {
  const [kind, lag] = ["no-consumer" as const, lagIn(partitions)];
  if (state !== "Empty" && state !== "Dead") {
    return {
      kind,
      summary: "The group has members, but no partition is assigned to them.",
      nextStep:
        "Check that the topics in their subscription exist, and that the members may describe them.",
    };
  }
  const toRead = abortedCount > 0
    ? `, and a lag of ${lag + abortedCount}`
    : lag === 0
    ? ""
    : `, and a lag of ${counted(lag, "offset")}`;
  const nextStep = departure?.dropoutCount && (lag || partitions.length === 0)
    ? `Look in the log of its last consumer: ${departure.cause}.${
      departureHint(departure.cause)
    }`
    : lag === 0
    ? null
    : "Unless it is a periodic job, start its consumers.";
  return { kind, summary: `The group has no members${toRead}.`, nextStep };
}

function pastEnd(all: Partitions): Finding | null {
  const at = all.find(({ committed, end }) =>
    committed !== null && end !== null && committed > end
  );
  const place = at && places([at]);
  return at === undefined ? null : {
    kind: "offset-past-end",
    summary:
      `The committed offset ${at.committed} is past the end of ${place}, which is ${at.end}.`,
    nextStep:
      "Set a valid offset with kq offset reset, or new records may be skipped.",
    at,
    isCause: true,
  };
}

/** Partitions without a consumer, or with one that does not subscribe to their topic. */
function unread(partitions: Partitions): Finding | null {
  // Some assignors give a member further topics, which it does read.
  const all = partitions.filter(({ lag, client, isMisassigned, fetchMatch }) =>
    lag &&
    (client === null || (isMisassigned && fetchMatch === FetchMatch.NONE))
  );
  const [at] = all.sort((a, b) =>
    +b.isMisassigned - +a.isMisassigned || +!b.client - +!a.client
  );
  if (at === undefined) return null;
  const waiting = waitingIn(all.filter(({ topic }) => topic === at.topic));
  const what = !at.isMisassigned
    ? "No consumer of the group reads some partitions"
    : at.client === null
    ? "A member subscribes to a topic that the group's leader has not assigned"
    : `${consumer(at)} is assigned a topic that it does not subscribe to`;
  // A cooperative rebalance leaves a partition unassigned for a moment.
  const isLasting = (at.assignedAgoMs ?? Infinity) >= WAIT_MS;
  return {
    kind: isLasting ? "unread-partition" : "unknown",
    summary: `${what}, with ${waiting}.`,
    nextStep: at.isMisassigned
      ? "Give all members the same subscription, or give each application its own group.id."
      : "Subscribe to the topic, or assign all its partitions. If the group no longer needs it, see kq offset delete --help.",
    at,
    isCause: isLasting && at.isMisassigned,
    isStalled: at.isMisassigned && stalls(at, at.assignedAgoMs ?? 0),
  };
}

function withoutFinding({ partitions, abortedCount = 0 }: GroupFacts): Finding {
  const unknown = partitions.filter(({ lag }) => lag === null);
  const [at] = unknown;
  if (at === undefined) {
    const lag = lagIn(partitions) + abortedCount;
    const summary = `The group is keeping up, with a lag of ${lag}.`;
    return { kind: "keeping-up", summary, nextStep: null };
  }
  const [why, nextStep] = at.end === null ? ["", "Check kq cluster health."] : [
    ", because the group has not committed there, and it is not known where its consumer started",
    "If the partition has new records, check that the consumer commits. Otherwise nothing is wrong.",
  ];
  const summary = `The lag in ${places(unknown)} is unknown${why}.`;
  return { kind: "unknown", summary, nextStep, at };
}
