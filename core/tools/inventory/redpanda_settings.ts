// Translates Redpanda's topic settings into the values that have the same effect on Kafka.
//
// Source: Redpanda's documentation, "Topic Configuration Properties".

import { INT_MAX } from "../../platform/config/row.ts";
import type { Settings } from "./settings.ts";

/** 292 years. The largest long would overflow when a broker adds it to the current time. */
const NEVER_MS = "9223372036854";

/** In Redpanda, any negative value turns these off. */
const WHEN_OFF: Readonly<Record<string, string>> = {
  "delete.retention.ms": NEVER_MS,
  "min.cleanable.dirty.ratio": "0.0",
  "retention.bytes": "-1",
  "retention.ms": "-1",
  "segment.ms": NEVER_MS,
};

/** The settings of any other broker stay as they are. So do those that only Redpanda has. */
export function fromRedpanda(settings: Settings): Settings {
  if (!settings.all.keys().some((key) => key.startsWith("redpanda."))) {
    return settings;
  }
  const all = new Map(settings.all), own = new Set(settings.own);
  for (const [key, value] of Object.entries(WHEN_OFF)) {
    if (Number(all.get(key)) < 0) all.set(key, value);
  }
  if (all.get("segment.ms") === "0") all.set("segment.ms", "1");
  if (Number(all.get("segment.bytes")) > INT_MAX) {
    all.set("segment.bytes", `${INT_MAX}`);
  }
  // Whatever the value, Redpanda keeps the producer's compression.
  all.set("compression.type", "producer");
  if (all.get("cleanup.policy") === "none") {
    all.set("cleanup.policy", "delete");
    for (const key of ["retention.ms", "retention.bytes"]) {
      all.set(key, "-1");
      own.add(key);
    }
  }
  return { all, own };
}
