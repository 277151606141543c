// Interns short strings that recur: topic, group and client names. A recently seen name
// returns the same string, which needs no allocation and already has its hash computed.

/** Longer names are not interned. */
export const NAME_BYTES_MAX = 64;

const SLOT_COUNT = 512;
const slots: string[] = Array.from({ length: SLOT_COUNT }, () => "");

/** @returns `null` if the bytes are not all ASCII. */
export function asciiName(
  bytes: Uint8Array,
  start: number,
  end: number,
): string | null {
  let slot = 0;
  for (let at = start; at < end; at++) {
    if (bytes[at] >= 0x80) return null;
    slot = (slot * 31 + bytes[at]) & (SLOT_COUNT - 1);
  }
  const known = slots[slot];
  if (known.length === end - start) {
    let at = start;
    while (at < end && bytes[at] === known.charCodeAt(at - start)) at++;
    if (at === end) return known;
  }
  const codes = new Array<number>(end - start);
  for (let at = start; at < end; at++) codes[at - start] = bytes[at];
  return slots[slot] = String.fromCharCode(...codes);
}
