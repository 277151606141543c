// Reads a record's earliest delivery time from one of its headers.

import { decodeLatin1 } from "../../platform/base/bytes.ts";
import { isoDateParts, timestampOf } from "../../platform/base/iso_date.ts";
import type { RecordHeader } from "../../platform/record/record.ts";

const EPOCH_MS = /^\d{1,16}$/;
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
  const parts = isoDateParts(text);
  // A time without a zone would depend on the broker's own.
  return (parts?.minute && parts.zone ? timestampOf(parts) : null) ?? NaN;
}
