// The units and colors of a table's cells at a terminal, chosen by the name of the field.
// Pipes get plain numbers, which scripts parse.

import { formatBytes } from "../expressions/rate_expression.ts";
import { type Tone, toneOfState } from "./color.ts";

const TIME_UNITS = [["d", 86_400], ["h", 3600], ["m", 60], ["s", 1]] as const;
/** A larger number of milliseconds is a time after 2001, not a duration of over 31 years. */
const DURATION_MAX_MS = 1e12;

/** Rounds to at most two units, as in `6d`, `1h 5m`, `2.5s` or `40ms`. */
export function formatDuration(durationMs: number): string {
  if (durationMs === 0) return "0s";
  if (durationMs < 999.5) return `${Number(durationMs.toPrecision(3))}ms`;
  if (durationMs < 10_000) return `${Math.round(durationMs / 100) / 10}s`;
  const seconds = Math.round(durationMs / 1000);
  const [[unit, size], [nextUnit, nextSize] = ["", 1]] = TIME_UNITS.filter((
    [, size],
  ) => size <= seconds);
  const rest = Math.floor(seconds % size / nextSize);
  return `${Math.floor(seconds / size)}${unit}${
    rest > 0 ? ` ${rest}${nextUnit}` : ""
  }`;
}

/** `null` if the field has no unit, or the number stands for an unknown value. */
export function withFieldUnit(field: string, value: number): string | null {
  if (!(value >= 0 && Number.isFinite(value))) return null;
  if (/^bytes|Bytes/.test(field)) return formatBytes(value);
  if (field.endsWith("Seconds")) return formatDuration(value * 1000);
  if (!field.endsWith("Ms")) return null;
  const isMoment = /timestampMs$/i.test(field) || value >= DURATION_MAX_MS;
  // toJSON returns null beyond the range of dates.
  return isMoment ? new Date(value).toJSON() : formatDuration(value);
}

/** A heading without the unit that its cells now have. */
export function withoutUnit(heading: string): string {
  return heading.replace(/ MS$/, "").replace(/ SECONDS$/, " TIME");
}

export function toneOfCell(
  row: { readonly [field: string]: unknown },
  field: string,
): Tone | null {
  const cell = row[field];
  switch (field) {
    case "state":
    case "status":
    case "mode":
      return toneOfState(String(cell));
    case "leader":
      return cell === -1 ? "bad" : null;
    case "isr":
      if (!Array.isArray(cell) || !Array.isArray(row.replicas)) return null;
      return row.leader === -1
        ? "bad"
        : cell.length < row.replicas.length
        ? "warning"
        : "good";
    case "underReplicatedCount":
      return cell ? "warning" : null;
    case "unavailableCount":
    case "offlineReplicas":
    case "error":
      return cell ? "bad" : null;
    default:
      return null;
  }
}
