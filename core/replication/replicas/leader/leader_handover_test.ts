import { equal } from "node:assert/strict";
import { sleep } from "../../../platform/host/host.ts";
import { simHost } from "../../../testing/sim/host.ts";
import { HANDOVER_VALID_MS } from "../../controller/election/handovers.ts";
import type { Partition } from "../partition.ts";
import type { Partitions } from "../partitions.ts";
import {
  CATCH_UP_MAX_MS,
  LeaderHandover,
  PLAIN_WRITES_MAX_MS,
} from "./leader_handover.ts";

/** The partition is in leader epoch 5 when the handover is announced. */
const CASES: Record<
  string,
  {
    announced?: number;
    later?: number;
    afterMs?: number;
    isLagging?: boolean;
    hasPlainWrites?: boolean;
    rejects: boolean;
  }
> = {
  "of the current epoch": { rejects: true },
  "of an older epoch": { announced: 4, rejects: false },
  "of an epoch that has yet to arrive": {
    announced: 6,
    later: 6,
    rejects: true,
  },
  "that is complete": { later: 6, rejects: false },
  "that the controller may still complete": {
    afterMs: HANDOVER_VALID_MS,
    rejects: true,
  },
  "that the controller has given up": {
    afterMs: HANDOVER_VALID_MS + 3001,
    rejects: false,
  },
  "whose followers lag": { isLagging: true, rejects: true },
  "whose plain writes stay pending": { hasPlainWrites: true, rejects: true },
};

for (const [name, each] of Object.entries(CASES)) {
  const { announced = 5, later = 5, afterMs = 0, isLagging = false, rejects } =
    each;
  Deno.test(`a handover ${name} ${rejects ? "rejects" : "accepts"} acks=1 and plain writes`, () => {
    const sim = simHost(1);
    return sim.run(async () => {
      const { clock } = sim.host;
      const leadership = { leaderEpoch: 5 };
      const partition = {
        leadership,
        hasUnreplicatedAcks: isLagging,
        acks: { hasPendingPlainWrites: each.hasPlainWrites ?? false },
      } as Partition;
      const warnings: string[] = [];
      const handover = new LeaderHandover(
        clock,
        { find: () => partition } as unknown as Partitions,
        (line) => warnings.push(line),
      );
      const startMs = clock.monotonicMs();
      await handover.prepare([{
        topic: "t",
        index: 0,
        leaderEpoch: announced,
      }]);
      equal(clock.monotonicMs() - startMs >= CATCH_UP_MAX_MS, isLagging);
      equal(
        clock.monotonicMs() - startMs >= PLAIN_WRITES_MAX_MS,
        isLagging || each.hasPlainWrites === true,
      );
      equal(warnings.length, Number(isLagging));
      leadership.leaderEpoch = later;
      await sleep(clock, afterMs);
      equal(handover.isInProgress(partition), rejects);
    });
  });
}
