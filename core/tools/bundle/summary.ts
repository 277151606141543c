// The first file to read in a bundle.

import { escapeMatches, UNSEEN } from "../../platform/base/escapes.ts";
import { hideUrlSecrets } from "../../platform/base/url_secrets.ts";
import {
  EVENT_KINDS,
  type EventKind,
} from "../../platform/logging/event_kinds.ts";
import type { Outcome } from "../doctor/check.ts";
import { findingText, isUnwell } from "../doctor/report.ts";
import type { Part } from "./part.ts";

/** For each section. The JSON files have the rest. */
const LINES_MAX = 40;

interface ShownEvent {
  readonly time: string;
  readonly kind: EventKind;
  readonly subject: string;
  readonly cause: string;
  readonly count: number;
}

export function summaryOf(title: string, parts: readonly Part[]): string {
  const contentOf = <T>(name: string): T | undefined =>
    parts.find((part) => part.name === name)?.content as T | undefined;
  const health = contentOf<{ status: string; problems: string[] }>("health");
  const node = contentOf<
    {
      lastAlive: string | null;
      hasShutDown: boolean | null;
      events: ShownEvent[];
    }
  >("node/events");
  const findings = contentOf<Outcome[]>("doctor")?.filter(isUnwell);
  const sections: Record<string, readonly string[] | undefined> = {
    "Missing": parts.flatMap(({ name, problem }) =>
      problem === undefined ? [] : `${name}: ${problem}`
    ),
    "Health (health.json)": health &&
      [health.status, ...health.problems.slice(0, LINES_MAX)],
    "First findings (doctor.json)": findings?.slice(0, LINES_MAX).map((each) =>
      `${each.check}: ${findingText(each)}`
    ),
    "Latest events (events.json)": eventLines(contentOf("events")),
    "Latest events of this node (node/events.json)": node && [
      ...eventLines(node.events)!,
      `last alive at ${node.lastAlive ?? "an unknown time"}${
        node.hasShutDown === false
          ? ", and has not shut down cleanly since"
          : ""
      }`,
    ],
  };
  return [
    title,
    ...Object.entries(sections).flatMap(([heading, lines]) =>
      lines === undefined ? [] : [
        "",
        `${heading}:`,
        ...(lines.length === 0 ? ["none"] : lines).map((line) =>
          `  ${escapeMatches(hideUrlSecrets(line), UNSEEN)}`
        ),
      ]
    ),
    "",
  ].join("\n");
}

/** Each area gets its share of the lines, and so do its warnings, so that neither rejected requests nor the recovery hide a crash. */
function eventLines(
  events: readonly ShownEvent[] | undefined,
): string[] | undefined {
  if (events === undefined) return undefined;
  const areas = Map.groupBy(events, ({ kind }) => EVENT_KINDS[kind]?.area);
  areas.delete("routine");
  const shown = new Set(
    [...areas.values()].flatMap((own) =>
      [own, own.filter(({ kind }) => EVENT_KINDS[kind]?.level !== "info")]
        .flatMap((some) => some.slice(-Math.floor(LINES_MAX / areas.size)))
    ),
  );
  return events.filter((event) => shown.has(event)).map((
    { time, kind, subject, cause, count },
  ) =>
    `${time.slice(0, 19)}Z  ${kind}  ${subject}: ${cause}${
      count > 1 ? ` [${count}]` : ""
    }`
  );
}
