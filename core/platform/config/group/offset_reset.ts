// The values of `share.auto.offset.reset`.

import { DAY_MS, HOUR_MS, MINUTE_MS } from "../../base/units.ts";
import { ConfigValueError } from "../config_error.ts";

type OffsetReset =
  | { readonly kind: "earliest" | "latest" }
  | { readonly kind: "by_duration"; readonly durationMs: number };

const PREFIX = "by_duration:";
/** ISO 8601, as far as Java's `Duration` reads it; not negative. */
const DURATION =
  /^P(?!$)(?:(\d+)D)?(?:T(?!$)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d{0,9})?)S)?)?$/i;

/** @throws {ConfigValueError} If the text is none of the three forms. */
export function parseOffsetReset(text: string): OffsetReset {
  const kind = text.trim();
  if (kind === "earliest" || kind === "latest") return { kind };
  const parts = kind.startsWith(PREFIX)
    ? DURATION.exec(kind.slice(PREFIX.length))
    : null;
  if (parts === null) {
    throw new ConfigValueError(
      "share.auto.offset.reset",
      "latest, earliest or by_duration:PnDTnHnMn.nS",
      JSON.stringify(kind),
    );
  }
  const durationMs = [DAY_MS, HOUR_MS, MINUTE_MS, 1000].reduce(
    (sum, unitMs, index) => sum + unitMs * Number(parts[index + 1] ?? 0),
    0,
  );
  return { kind: "by_duration", durationMs: Math.round(durationMs) };
}
