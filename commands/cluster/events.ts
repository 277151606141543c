// kq cluster events

import type { EventRecord } from "../../core/broker/features/console/rows.ts";
import {
  asError,
  isNetworkFailure,
  isUnsupported,
} from "../../core/client/client_error.ts";
import type { Cluster } from "../../core/client/cluster.ts";
import { EVENT_KINDS } from "../../core/platform/logging/event_kinds.ts";
import { didYouMean } from "../../core/platform/config/did_you_mean.ts";
import { sleep } from "../../core/platform/host/host.ts";
import {
  connectionFlags,
  outputFlags,
  partialFlags,
} from "../../core/tools/cli/args/flags.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import {
  formatMoment,
  readTime,
  TIME_FORMS,
} from "../../core/tools/cli/expressions/time_expression.ts";
import { errorText } from "../../core/tools/cli/item_errors.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { knownBrokers } from "../../core/tools/events/broker_calls.ts";
import {
  EventReader,
  type ReadEvents,
} from "../../core/tools/events/event_reader.ts";
import { GroupFetchEvents } from "../../core/tools/events/group_fetch_events.ts";
import { eventPrinter, type PrintEvents } from "./_event_printer.ts";

const POLL_MS = 2000;

export default command({
  details: `
    Merges the recent events of all brokers, oldest first: rebalances, leader and ISR changes,
    rejected requests, failed logins, disk problems and more. An event that repeats is listed once,
    with a count and the cause of its last repeat. For leader and ISR changes, the count is the
    number of partitions.

    Each broker keeps its recent events across restarts. The command needs no quorum. If a
    broker is down, it prints the events of the others, names that broker, and exits with 1.
    Requires kq brokers.`,
  args: [],
  flags: {
    since: {
      kind: "text",
      value: "TIME",
      doc: "Only events from this time on, such as 2h or 2026-12-17T03:00:00Z",
    },
    until: {
      kind: "text",
      value: "TIME",
      doc: "Only events that began before this time",
    },
    topic: {
      kind: "text",
      value: "TOPIC",
      doc: "Only the events of this topic",
    },
    group: {
      kind: "text",
      value: "GROUP",
      doc: "Only the events of this group",
    },
    client: {
      kind: "text",
      value: "NAME",
      doc:
        "Only the events of this client id, user, IP address or transactional id",
    },
    kind: {
      kind: "text",
      value: "KINDS",
      many: true,
      doc:
        "Only these kinds, such as rebalance, or these areas: cluster, partitions, groups, requests, access, changes",
    },
    follow: {
      kind: "switch",
      short: "f",
      doc: "Keep printing new events; JSON then has one object per line",
    },
    ...partialFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: {
    needs: "",
    note: "each event needs [its own permission](events.md)",
  },
  examples: [
    "kq cluster events --since 2h",
    "kq cluster events --group billing",
    "kq cluster events --kind cluster,partitions -o json",
    "kq cluster events --since 0s --follow",
  ],
  isEndless: ({ follow }) => follow,
  run: (context, { flags }) => {
    const { topic, group, client, follow } = flags;
    const nowMs = Math.floor(context.host.clock.wallMs());
    const sinceMs = timeOf("since", flags.since, nowMs) ?? 0;
    const untilMs = timeOf("until", flags.until, nowMs) ?? Infinity;
    if (follow && flags.until !== undefined) {
      throw new UsageError("--follow cannot be combined with --until");
    }
    if (untilMs < sinceMs) throw new UsageError("--until is before --since");
    const kinds = flags.kind.length === 0
      ? null
      : flags.kind.flatMap((list) => list.split(",")).flatMap(kindsOf);
    return withAdmin(context, flags, async (admin) => {
      const filter = { sinceMs, kinds, topic, group, client };
      const reader = new EventReader(admin.cluster, filter, flags.timeout);
      const fetches = GroupFetchEvents.of(admin, filter, flags.timeout);
      const read = async (): Promise<ClusterEvents> => {
        const found = await readCluster(admin.cluster, reader);
        const brokerIds = [...reader.histories.keys()].filter((id) =>
          !found.gaps.has(id)
        );
        const more = await fetches?.read(brokerIds, context.note) ?? [];
        const events = [...found.events, ...more].sort((a, b) =>
          Date.parse(a.time) - Date.parse(b.time)
        );
        return { ...found, events };
      };
      const { events, errors, gaps } = await read();
      if (reader.histories.size === 0) {
        throw errors.values().find((error) => !isUnsupported(error)) ??
          new ExitError(
            ExitCode.FAILED,
            "this cluster keeps no events, because its brokers run Apache Kafka; see the brokers' logs",
          );
      }
      for (const gap of gaps.values()) {
        if (follow) context.note(`warning: ${gap}`);
        else context.incomplete(gap);
      }
      context.out.isPartial ||= reader.histories.values().some((
        { isRestricted },
      ) => isRestricted);
      const shown = events.filter(({ time }) => Date.parse(time) < untilMs);
      const print = eventPrinter(context.out, flags.output, follow);
      await print(shown);
      if (shown.length === 0 && !follow) context.note("no events found");
      if (client !== undefined && !follow) {
        noteClientFilter(context, client, shown);
      }
      noteHistories(context, reader, sinceMs);
      if (follow) await keepPrinting(context, read, print, gaps);
    });
  },
});

interface ClusterEvents extends ReadEvents {
  /** Why events are missing, by broker. */
  readonly gaps: ReadonlyMap<number, string>;
}

async function readCluster(
  cluster: Cluster,
  reader: EventReader,
): Promise<ClusterEvents> {
  const { online, offline } = await knownBrokers(cluster);
  const read = await reader.read(online);
  const reasons = new Map(offline.map((id) => [id, "it is offline"]));
  for (const [id, error] of read.errors) {
    reasons.set(
      id,
      isUnsupported(error) ? "its version keeps no events" : errorText(error),
    );
  }
  return {
    ...read,
    gaps: new Map(
      [...reasons].sort(([a], [b]) => a - b).map((
        [id, reason],
      ) => [id, `the events of broker ${id} are missing: ${reason}`]),
    ),
  };
}

/** Continues through outages, and warns once of each. */
async function keepPrinting(
  context: CommandContext,
  read: () => Promise<ClusterEvents>,
  print: PrintEvents,
  knownGaps: ClusterEvents["gaps"],
): Promise<void> {
  while (true) {
    await sleep(context.host.clock, POLL_MS);
    if (context.interrupted.aborted) return;
    context.out.checkReader();
    const { events, gaps } = await read().catch((error) => {
      if (!isNetworkFailure(error)) throw error;
      return { events: [], gaps: new Map([[-1, errorText(asError(error))]]) };
    });
    for (const [id, gap] of gaps) {
      if (!knownGaps.has(id)) context.note(`warning: ${gap}`);
    }
    knownGaps = gaps;
    await print(events);
  }
}

/** Says where to look next if `--client` may have filtered out the cause. */
function noteClientFilter(
  { note }: CommandContext,
  client: string,
  shown: readonly EventRecord[],
): void {
  if (shown.length === 0) {
    note(
      "note: slow writes, failovers and failed logins have no client id; try --topic or --kind access instead of --client",
    );
  } else if (
    shown.some(({ kind, transactionalId }) =>
      kind === "producer-fenced" && transactionalId !== null &&
      transactionalId !== client
    )
  ) {
    note(
      "note: to see why a producer was fenced, pass its transactional id to --client",
    );
  }
}

function noteHistories(
  { note }: CommandContext,
  reader: EventReader,
  sinceMs: number,
): void {
  const histories = [...reader.histories].sort(([a], [b]) => a - b);
  const second = (timeMs: number): string =>
    formatMoment(timeMs - timeMs % 1000);
  note(
    `note: the history begins at ${
      histories.map(([id, { startedMs }]) =>
        `${second(startedMs)} on broker ${id}`
      ).join(", ")
    }`,
  );
  for (const [id, { droppedMs }] of histories) {
    if (droppedMs >= Math.max(sinceMs, 0)) {
      note(
        `note: broker ${id} has dropped events up to ${
          second(droppedMs)
        }, from the sources with the most events`,
      );
    }
  }
  if (histories.some(([, { isRestricted }]) => isRestricted)) {
    note(
      "note: the brokers hide any events that this user is not authorized to see",
    );
  }
}

function timeOf(
  flag: string,
  text: string | undefined,
  nowMs: number,
): number | null {
  if (text === undefined) return null;
  const reading = readTime(text, nowMs);
  if ("reason" in reading) {
    throw new UsageError(
      `--${flag} ${JSON.stringify(text)}: ${reading.reason}; ${TIME_FORMS}`,
    );
  }
  return reading.timestampMs;
}

function kindsOf(name: string): string[] {
  const kinds = Object.entries(EVENT_KINDS).filter(([kind, { area }]) =>
    name === kind || name === area
  ).map(([kind]) => kind);
  if (kinds.length > 0) return kinds;
  const areas = new Set(Object.values(EVENT_KINDS).map(({ area }) => area));
  const names = [...areas, ...Object.keys(EVENT_KINDS)];
  throw new UsageError(
    `--kind: expected an area or a kind of event, got ${JSON.stringify(name)}${
      didYouMean(name, names) || `; choose from ${names.join(", ")}`
    }`,
  );
}
