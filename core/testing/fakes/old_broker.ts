// A fake broker that serves what a release of Apache Kafka serves, and no more.

import { type ApiName, apiRows } from "../../platform/wire/kafka/api_keys.ts";
import { kafkaReleases } from "../../platform/wire/kafka/releases.ts";
import type { FakeBroker } from "./fake_broker.ts";

/** Removes from a broker what a release, such as "0.10.2" or "2.3", does not support. */
export function limitToRelease(broker: FakeBroker, release: string): void {
  const last = kafkaReleases.findIndex(([name]) => name === release);
  if (last < 0) throw new Error(`There is no release ${release}`);
  const highest = new Map<number, number>();
  for (const [, versions] of kafkaReleases.slice(0, last + 1)) {
    for (const [name, version] of Object.entries(versions)) {
      highest.set(apiRows[name as ApiName].key, version);
    }
  }
  for (const key of [...broker.ranges.keys()]) {
    if (!highest.has(key)) broker.ranges.delete(key);
  }
  // APIs without a handler here are still advertised, as by a real broker.
  for (const [key, known] of highest) {
    const [min, max] = broker.ranges.get(key) ?? [0, known];
    broker.ranges.set(key, [Math.min(min, known), Math.min(max, known)]);
  }
}
