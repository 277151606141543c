// Averages in the output of the four-letter words.

import { formatJavaDouble } from "../../platform/base/java_double.ts";

/** Rounds to four decimals, as ZooKeeper does. */
export function formatAverage(value: number): string {
  return formatJavaDouble(Math.round(value * 10_000) / 10_000);
}
