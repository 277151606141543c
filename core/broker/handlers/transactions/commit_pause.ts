// PauseCommits (key 15040, specific to kq): delays this broker's commits for a moment, so
// that a backup finds an instant at which no transaction is half committed.
//
// The pause only helps. The backup checks the transactions' states itself, so a pause
// that ends early or misses a broker cannot tear a transaction.

import {
  pauseCommitsRequest,
  pauseCommitsResponse,
} from "../../../platform/wire/kafka/messages/backup.ts";
import type { BrokerView } from "../../api/broker.ts";
import { serve } from "../../api/context.ts";

/** Bounds the delay if the client dies, or keeps asking. */
const PAUSE_MAX_MS = 2000;

interface Pause {
  readonly ended: Promise<void>;
  end(): void;
}

const pauses = new WeakMap<BrokerView, Pause>();

/** Resolves when commits may continue; `undefined` if they are not paused. */
export function commitPause(broker: BrokerView): Promise<void> | undefined {
  return pauses.get(broker)?.ended;
}

export const pauseCommits = serve(pauseCommitsRequest, pauseCommitsResponse, {
  versions: [0, 0],
  requires: [["Alter", "Cluster"]],
  handle: ({ durationMs }, { broker }) => {
    // A new pause first releases the commits that waited for the previous one.
    pauses.get(broker)?.end();
    if (durationMs > 0) begin(broker, Math.min(durationMs, PAUSE_MAX_MS));
    return { throttleTimeMs: 0, errorCode: 0 };
  },
  failure: (failure) => ({ throttleTimeMs: 0, ...failure }),
});

function begin(broker: BrokerView, durationMs: number): void {
  let release = () => {};
  const ended = new Promise<void>((resolve) => release = resolve);
  const end = () => {
    cancel();
    pauses.delete(broker);
    release();
  };
  const cancel = broker.host.clock.after(durationMs, end);
  pauses.set(broker, { ended, end });
}
