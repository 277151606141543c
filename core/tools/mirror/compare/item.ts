// The result of comparing one item of a cluster's inventory with the other cluster.

import type { Missing } from "../offsets/lag.ts";
import type { Direction } from "../direction.ts";
import type { MirroredTopic } from "../mirrored_topic.ts";
import type { Flow } from "../flows.ts";
import { isPromoted } from "../topic_state.ts";
import type { NotChecked } from "../../cli/check_result.ts";

/** From the best to the worst. `extra` exists only on the receiving cluster. */
export const STATUSES = [
  "equal",
  "extra",
  "behind",
  "excluded",
  "not transferable",
  "not compared",
  "different",
  "missing",
] as const;

export type Status = typeof STATUSES[number];

export interface Finding {
  readonly status: Status;
  /** What differs, and what to do. */
  readonly detail: string;
  /** Whether it fails a command only with `--strict`, as does an item that the flow is not set to copy. */
  readonly isWarning?: boolean;
}

export interface Item extends Finding {
  readonly kind: string;
  readonly name: string;
  /** Records that the mirror topic has deleted and its source still has. */
  readonly expired?: readonly Missing[];
  /** ACLs prevented the comparison. */
  readonly isHidden?: boolean;
  /** A check that could not run, and that fails the command only with `--require-checks`. */
  readonly notChecked?: NotChecked;
}

/** What is compared. */
export interface Comparison extends Direction {
  readonly topics: readonly MirroredTopic[];
  /** Whether the user named topics, so that only those and their groups count. */
  readonly isNarrowed: boolean;
  /** Whether a promotion or a failback follows, which copies what is due. */
  readonly isCutover: boolean;
  /** The topics whose remaining records the promotion copies. */
  readonly toCatchUp?: ReadonlySet<MirroredTopic>;
}

export const EQUAL: Finding = { status: "equal", detail: "" };

export function finding(status: Status, detail: string): Finding {
  return { status, detail };
}

export function warning(status: Status, detail: string): Finding {
  return { status, detail, isWarning: true };
}

export function isFailure({ status }: Finding): boolean {
  return STATUSES.indexOf(status) >= STATUSES.indexOf("not compared");
}

/** One item for each finding, or an equal one if there is none. */
export function itemsOf(
  kind: string,
  name: string,
  findings: readonly Finding[],
): Item[] {
  return (findings.length > 0 ? findings : [EQUAL]).map((each) => ({
    kind,
    name,
    ...each,
  }));
}

/** The command that moves the clients. */
export function cutoverOf({ isBack }: Direction): string {
  return isBack ? "return" : "promote";
}

/** For something that a mirror should have copied by now. */
export function overdue(
  comparison: Comparison,
  status: Status,
  what: string,
): Finding {
  if (
    !comparison.isCutover &&
    comparison.topics.every(({ state }) => isPromoted(state))
  ) {
    return finding(
      status,
      `${what}; the mirror has ended, so change it yourself`,
    );
  }
  return comparison.isCutover
    ? finding("behind", `${what}; ${cutoverOf(comparison)} copies it`)
    : finding(
      status,
      `${what}; a running mirror copies it, or logs why not`,
    );
}

export const BY_MIRROR_MAKER =
  "by MirrorMaker 2's defaults; mirror.all=true includes it";

/** For a topic or group that the flow does not choose. */
export function notChosen(
  { names, given }: Flow,
  key: "topics" | "groups",
  name: string,
): Finding {
  const setting = names.excludingSetting(key, name);
  return finding(
    "excluded",
    setting !== null && given.has(setting)
      ? `by the setting ${setting}`
      : BY_MIRROR_MAKER,
  );
}
