// Checks the causes that kq names against the fault that a test has planted.

import { deepStrictEqual } from "node:assert/strict";

/** Its output goes to `eventCauses`. */
export const EVENTS_COMMAND =
  "cluster events --kind cluster,partitions --allow-partial -o json";

/** By the end of an event's cause. */
const CAUSES: Readonly<Record<string, RegExp>> = {
  "shutdown": /it was shutting down$|it shut down$/,
  "crash": /without a controlled shutdown$|without a clean shutdown, /,
  "exited": /its process exited$/,
  "deregistered": /it is no longer registered with the cluster$/,
  "restarted": /it registered again$/,
  "unresponsive": /did not respond to .*$|got no response$/,
  "paused": /it did not run for at least \d+ ms$/,
  "lagging": /replica.lag.time.max.ms$/,
  "lost-records": /below the high watermark$|knew its log end offset$/,
  "replica-offline": /its replica as offline$/,
  "link": /network/,
  "maintenance": /it is in maintenance$/,
  "reassignment": /^a reassignment removed/,
  "logs-compared": /a comparison of the logs/,
  "unclean": /not known to have all records/,
  // The code that decided has recorded no reason.
  "unexplained":
    /left the ISR( of leader \d+)?$|(lost|over) the leadership$|take over from broker \d+$|joined the ISR$/,
};

/** Events that report the return to normal, or an election without its cause. */
const NO_CAUSE =
  /^(broker-started|broker-reachable|demotion-ended|quorum-(elected|restored|rejoined)|disk-recovered) | caught up$| online again| the preferred leader| it elects the/;

interface PrintedEvent {
  readonly kind: string;
  readonly broker: number;
  readonly cause: string;
  readonly lastTime: string;
}

/**
 * The distinct causes in the output of `EVENTS_COMMAND`, each with the broker that it blames,
 * such as `crash 3`. A kind without a row in `CAUSES` stands for itself, such as `disk-full 2`.
 */
export function eventCauses(json: string, sinceMs = 0): string[] {
  const events: PrintedEvent[] = JSON.parse(json);
  const causes = events.flatMap(({ kind, broker, cause, lastTime }) => {
    if (Date.parse(lastTime) < sinceMs) return [];
    if (NO_CAUSE.test(`${kind} ${cause}`)) return [];
    const name = Object.keys(CAUSES).find((each) => CAUSES[each].test(cause));
    const former = /the controller on broker (\d+)/.exec(cause)?.[1];
    return `${name ?? kind} ${former ?? broker}`;
  });
  return [...new Set(causes)].sort();
}

/** A text stands for itself. */
type Pattern = string | RegExp;

export interface ExpectedCauses {
  readonly must: readonly Pattern[];
  /** True causes that depend on timing. */
  readonly may?: readonly Pattern[];
}

/** Fails if a cause is missing, or any other is named. It also serves for the lines of health and doctor. */
export function expectCauses(
  named: readonly string[],
  { must, may = [] }: ExpectedCauses,
  context = "",
): void {
  const matches = (pattern: Pattern, cause: string): boolean =>
    typeof pattern === "string" ? pattern === cause : pattern.test(cause);
  const missing = must.filter((pattern) =>
    !named.some((cause) => matches(pattern, cause))
  );
  const others = named.filter((cause) =>
    ![...must, ...may].some((pattern) => matches(pattern, cause))
  );
  deepStrictEqual(
    [...missing, ...others],
    [],
    `Missing causes: [${missing.join(", ")}]. Unexpected causes: [${
      others.join(", ")
    }].\n${context}`,
  );
}
