// Stores the state changes of a failover and a failback on the target. Each can be repeated.
//
// If offsets are kept, the state is in the topic's `mirror.*` settings, and the brokers enforce
// it. If they are translated, it is an entry in the state store, which only mirrors obey.

import { assert } from "../../../platform/base/assert.ts";
import type { MirroredTopic } from "../mirrored_topic.ts";
import type { FailbackState } from "../state_store.ts";
import { applyMirrorState, type MirrorState } from "../sink/mirror_calls.ts";
import { nextState } from "../topic_state.ts";

type Change =
  | { readonly event: "close" | "resume" | "promote" | "closeForReturn" }
  /** Only a failback by append has an entry in the state store. */
  | { readonly event: "beginReturn"; readonly entry?: FailbackState }
  /** `NOT_MIRRORED` makes the mirror translate offsets. */
  | { readonly event: "finishReturn"; readonly mirrorState: MirrorState };

export async function transition(
  mirrored: MirroredTopic,
  change: Change,
): Promise<void> {
  const next = nextState(mirrored.state, change.event);
  assert(
    next !== null,
    `A topic in the state ${mirrored.state} allows ${change.event}`,
  );
  await persist(mirrored, change);
  mirrored.state = next;
}

async function persist(mirrored: MirroredTopic, change: Change): Promise<void> {
  const { clients, store, topic, copy, copyName, mirrorState, keepsOffsets } =
    mirrored;
  const apply = async (next: MirrorState, action?: "abort"): Promise<void> => {
    await applyMirrorState(clients.target, copyName, next, action);
    mirrored.mirrorState = next;
  };
  switch (change.event) {
    case "close":
      if (mirrored.state === "mirroring") await store.clearPromotion(topic);
      return await (keepsOffsets
        ? apply({ ...mirrorState, state: "closed" })
        : store.setPromotedOffsets(topic, []));
    case "resume":
      return await (keepsOffsets
        ? apply({ ...mirrorState, state: "copy" })
        : store.setPromotedOffsets(topic, null));
    case "promote": {
      if (!keepsOffsets) {
        return await store.setPromotedOffsets(
          topic,
          copy!.partitions.map(({ partition }) =>
            mirrored.map(partition)?.copyEnd ?? 0
          ),
        );
      }
      await apply(
        { ...mirrorState, promotedOffsets: await mirrored.positions() },
        "abort",
      );
      return await apply({ ...mirrored.mirrorState, state: "promoted" });
    }
    case "beginReturn":
      if (change.entry !== undefined) {
        await store.setFailback(topic, change.entry);
      }
      return;
    case "closeForReturn":
      if (keepsOffsets && mirrorState.state !== "copy") {
        await apply({ ...mirrorState, state: "closed" });
      }
      return;
    case "finishReturn":
      if (keepsOffsets) await apply(change.mirrorState);
      return await store.clearPromotion(topic);
  }
}
