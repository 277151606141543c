// Reads a record's earliest delivery time from one of its headers.

import { decodeLatin1 } from "../../platform/base/bytes.ts";
import type { RecordHeader } from "../../platform/record/record.ts";

const EPOCH_MS = /^\d{1,16}$/;
/** With a space for the T, as RFC 3339 allows. A time without a zone would depend on the broker's own. */
const ISO_8601 =
  /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d(?:[.,]\d{1,9})?)?)(?:Z|([+-]\d\d)(?::?(\d\d))?)$/i;
const TEXT_BYTES_MAX = 40;

/**
 * The time in the last header with a name, in milliseconds since 1970.
 *
 * @returns `null` without such a header; `NaN` if its value is not a time.
 */
export function deliveryTimeOf(
  headers: readonly RecordHeader[],
  name: string,
): number | null {
  const value = headers.findLast(({ key }) => key === name)?.value ?? null;
  if (value === null) return null;
  if (value.length > TEXT_BYTES_MAX) return NaN;
  const text = decodeLatin1(value).trim();
  if (EPOCH_MS.test(text)) return Number(text);
  const match = ISO_8601.exec(text);
  if (match === null) return NaN;
  const [, date, time, hours = "+00", minutes = "00"] = match;
  return Date.parse(`${date}T${time.replace(",", ".")}${hours}:${minutes}`);
}
