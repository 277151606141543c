// Parses byte rates: `200MB/s`, `1.5GiB`, `64000`.

const UNIT_BYTES: { readonly [unit: string]: number } = {
  b: 1,
  kb: 1e3,
  mb: 1e6,
  gb: 1e9,
  tb: 1e12,
  kib: 2 ** 10,
  mib: 2 ** 20,
  gib: 2 ** 30,
  tib: 2 ** 40,
};

/**
 * Parses a rate: a number, a byte unit, and an optional `/s`. MB is 10^6 bytes, MiB is
 * 2^20. Mb and mbps are rejected because they usually mean megabits. So is a fraction of
 * a byte: 64.000 may mean sixty-four thousand.
 *
 * ```ts
 * import { strictEqual } from "node:assert/strict";
 * import { parseRate } from "./rate_expression.ts";
 *
 * strictEqual(parseRate("200MB/s"), 200_000_000);
 * strictEqual(parseRate("fast"), null);
 * ```
 *
 * @returns Bytes per second; `null` for anything else, and for a rate of zero.
 */
export function parseRate(text: string): number | null {
  const match = /^(\d+(?:\.\d+)?)\s*([kmgt]?i?b)?(?:\/s|ps)?$/i.exec(
    text.trim(),
  );
  if (match === null || isBits(match[2] ?? "", text)) return null;
  if (match[1].includes(".") && /^b?$/i.test(match[2] ?? "")) return null;
  const unit = UNIT_BYTES[(match[2] ?? "b").toLowerCase()];
  if (unit === undefined) return null;
  const rate = Number(match[1]) * unit;
  return rate > 0 ? rate : null;
}

function isBits(unit: string, text: string): boolean {
  return /^[KMGT]i?b$/.test(unit) || /[kmgt]?bps\s*$/.test(text);
}

const SHOWN = [["GB", 1e9], ["MB", 1e6], ["kB", 1e3]] as const;

/** Formats bytes in the largest unit that gives at least 1, with at most three digits: `82.4 MB`. */
export function formatBytes(count: number): string {
  const [unit, size] = SHOWN.find(([, size]) => count >= size) ?? ["B", 1];
  const amount = count / size;
  return `${amount >= 100 ? Math.round(amount) : amount.toPrecision(3)} ${unit}`
    .replace(/(\.\d*?)0+ /, "$1 ").replace(". ", " ");
}
