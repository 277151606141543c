// The states of a mirrored topic, and its transitions. The state is derived from what the two
// clusters store, so every process sees the same state, also after an interrupted command.
//
//   unmirrored ─► mirroring ◄─► closed ─► promoted ─► returning ◄─► switching ─► mirroring
//                     ▲                      │ users delete the topic on the target
//                     └────── deleted ◄──────┴──────► recreated

import type { MirrorState } from "./sink/mirror_calls.ts";

export type TopicState =
  /** The target has no mirror topic of this flow. */
  | "unmirrored"
  /** Only the mirror writes to the mirror topic. */
  | "mirroring"
  /** A promotion is in progress, and the mirror does not write. If offsets are kept, the brokers reject all writes. */
  | "closed"
  /** Clients write to the topic on the target. */
  | "promoted"
  /** Like `promoted`, while a failback copies the new records to the source. */
  | "returning"
  /** A failback copies the last records and offsets. */
  | "switching"
  /** The topic was promoted, and then deleted on the target. */
  | "deleted"
  /** The topic was promoted, and then recreated on the target. It belongs to its users. */
  | "recreated";

export type TopicEvent =
  | "mirror"
  | "close"
  | "resume"
  | "promote"
  | "beginReturn"
  | "closeForReturn"
  | "finishReturn";

const TRANSITIONS: Readonly<
  Record<TopicState, Partial<Record<TopicEvent, TopicState>>>
> = {
  unmirrored: { mirror: "mirroring" },
  mirroring: { mirror: "mirroring", close: "closed" },
  closed: {
    close: "closed",
    resume: "mirroring",
    promote: "promoted",
    beginReturn: "switching",
  },
  promoted: { beginReturn: "returning" },
  returning: { beginReturn: "returning", closeForReturn: "switching" },
  switching: {
    beginReturn: "switching",
    closeForReturn: "switching",
    finishReturn: "mirroring",
    // A promotion reopens the target after a failback that cannot finish.
    close: "switching",
    promote: "returning",
  },
  deleted: { mirror: "mirroring" },
  recreated: {},
};

/** The state after an event; `null` if the state does not allow the event. */
export function nextState(
  state: TopicState,
  event: TopicEvent,
): TopicState | null {
  return TRANSITIONS[state][event] ?? null;
}

/** What the clusters store about one topic. */
export interface StoredState {
  readonly existsOnTarget: boolean;
  /** `mirror.state`, or its equivalent in the state store if offsets are translated. */
  readonly mirrorState: MirrorState["state"];
  /** The state store has a promotion, which outlives the topic. */
  readonly wasPromoted: boolean;
  /** A failback by truncation has made the source topic follow the target. */
  readonly isReversed: boolean;
  /** The state store has a failback by append. The entry is deleted last, so it may be stale. */
  readonly hasFailbackEntry: boolean;
}

export function stateOf(stored: StoredState): TopicState {
  const isFailback = stored.isReversed || stored.hasFailbackEntry;
  switch (stored.mirrorState) {
    case "none":
      if (!stored.wasPromoted) return "unmirrored";
      return stored.existsOnTarget ? "recreated" : "deleted";
    case "copy":
      return stored.isReversed ? "switching" : "mirroring";
    case "closed":
      return isFailback ? "switching" : "closed";
    case "promoted":
      return isFailback ? "returning" : "promoted";
  }
}

/** Whether clients may write to the topic on the target. */
export function isPromoted(state: TopicState): boolean {
  return state === "promoted" || state === "returning" || state === "recreated";
}

export function isFailingBack(state: TopicState): boolean {
  return state === "returning" || state === "switching";
}
