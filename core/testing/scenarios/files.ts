// Small files that are replaced atomically, under power failures and failing calls.

import { readWhole, replaceFile } from "../../platform/host/replace_file.ts";
import { HostError } from "../../platform/host/host.ts";
import { simHost } from "../sim/host.ts";
import { check, liveOn, type Scenario } from "./scenario.ts";

const PATH = "/data/checkpoint";
const LIFE_COUNT = 40;

export const fileScenario: Scenario = {
  name: "files",
  shows: "a file that is replaced is the old one or the new one, whole",
  async run({ seed, random, logger }) {
    const sim = simHost(seed, { disk: { syncDelayMs: [0, 10] } });
    let confirmed = 0;
    let attempted = 0;
    let isDurable = true;
    for (let life = 0; life < LIFE_COUNT; life++) {
      const bytes = readWhole(sim.host.disk, PATH);
      const found = bytes === null ? 0 : generationOf(bytes);
      logger(`life ${life}: found ${found} of ${confirmed}..${attempted}`);
      check(
        found >= confirmed && found <= attempted,
        `Found generation ${found}, confirmed was ${confirmed}, attempted ${attempted}`,
      );
      // After a power failure, the content found is on disk; after a kill it may be only
      // in the page cache.
      if (isDurable) confirmed = found;
      const crashAt = 1 + random.below(30);
      sim.disk.crashAtCall(crashAt);
      if (random.chance(0.3)) sim.disk.failNthCall(1 + random.below(10));
      await liveOn(sim, async () => {
        for (;;) {
          attempted += 1;
          try {
            await replaceFile(
              sim.host.disk,
              PATH,
              contentOf(attempted, 1 + random.below(5000)),
            );
          } catch (error) {
            if (!(error instanceof HostError)) throw error;
            logger(error.message);
            return; // A disk failure ends the process; nothing is retried.
          }
          confirmed = attempted;
        }
      });
      sim.disk.clearFaults();
      isDurable = random.chance(0.5);
      sim.crash(isDurable ? "power" : "kill");
      sim.restart();
    }
  },
};

/** Repeats the generation number, so that a mix of two generations is detectable. */
function contentOf(generation: number, count: number): Uint8Array {
  const numbers = new Uint32Array(count).fill(generation);
  return new Uint8Array(numbers.buffer);
}

function generationOf(bytes: Uint8Array): number {
  check(
    bytes.length > 0 && bytes.length % 4 === 0,
    `A file of ${bytes.length} bytes is torn`,
  );
  const numbers = new Uint32Array(bytes.slice().buffer);
  check(
    numbers.every((number) => number === numbers[0]),
    `A file mixes generations: ${[...new Set(numbers)]}`,
  );
  return numbers[0];
}
