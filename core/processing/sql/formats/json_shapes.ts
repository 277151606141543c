// Recognizes JSON values whose field names and kinds of values have been seen before, so that
// type inference can pass over them.

import { stringEnd, valueEnd } from "../../values/json_scan.ts";

const [QUOTE, COMMA, MINUS, POINT, ZERO, NINE, COLON] = [
  0x22,
  0x2c,
  0x2d,
  0x2e,
  0x30,
  0x39,
  0x3a,
];
const SLOT_COUNT = 4096;

/** Kinds that differ may need different column types. */
const Kind = {
  UNKNOWN: 0,
  STRING: 1,
  NULL: 2,
  BOOLEAN: 3,
  FRACTION: 4,
  INTEGER: 5,
  /** A BIGINT that a DOUBLE would round. */
  LONG_INTEGER: 6,
} as const;

/** UNKNOWN for a number near or beyond the limits of a type. */
function scalarKind(bytes: Uint8Array, start: number, end: number): number {
  const first = bytes[start];
  if (first === QUOTE) return Kind.STRING;
  if (first > NINE) return first === 0x6e ? Kind.NULL : Kind.BOOLEAN;
  let [isFraction, digitCount, lead] = [false, 0, 0];
  for (let at = start; at < end; at++) {
    const byte = bytes[at];
    if (byte === POINT || byte > NINE) isFraction = true;
    else if (digitCount > 0) digitCount++;
    else if (byte !== ZERO && byte !== MINUS) [digitCount, lead] = [1, byte];
  }
  if (isFraction) return digitCount <= 17 ? Kind.FRACTION : Kind.UNKNOWN;
  // 2^53 has 16 digits and 2^63 has 19. Both start with 9.
  const size = lead === NINE ? digitCount + 0.5 : digitCount;
  if (size <= 16) return Kind.INTEGER;
  return size >= 17 && size <= 19 ? Kind.LONG_INTEGER : Kind.UNKNOWN;
}

/** Remembers recent shapes by a 64-bit hash. A shape that was forgotten counts as new. */
export class JsonShapes {
  readonly #seen = new Int32Array(2 * SLOT_COUNT);
  /** Whether all values since this was last set to true were familiar. */
  isFamiliar = true;

  /** Like `valueEnd`, and notes the shape of the value. */
  valueEnd(bytes: Uint8Array, start: number, column: number): number {
    if ((bytes[start] | 0x20) === 0x7b) {
      return this.#containerEnd(bytes, start, column);
    }
    const end = valueEnd(bytes, start);
    const kind = scalarKind(bytes, start, end);
    if (kind === Kind.UNKNOWN) this.isFamiliar = false;
    else this.#note(8 * column + kind, 0);
    return end;
  }

  #note(low: number, high: number): void {
    const slot = 2 * ((low ^ low >>> 16) & SLOT_COUNT - 1);
    const seen = this.#seen;
    if (seen[slot] === low && seen[slot + 1] === high) return;
    seen[slot] = low;
    seen[slot + 1] = high;
    this.isFamiliar = false;
  }

  #containerEnd(bytes: Uint8Array, start: number, column: number): number {
    let [low, high, depth, stringAt] = [column + 1, 1, 0, start];
    for (let at = start; at < bytes.length;) {
      let token = bytes[at];
      if (token === QUOTE) {
        stringAt = at;
        at = stringEnd(bytes, at);
      } else if (token === COLON) {
        for (; stringAt < at; stringAt++) {
          low = Math.imul(low ^ bytes[stringAt], 16777619);
          high = Math.imul(high, 31) + bytes[stringAt] | 0;
        }
        at++;
      } else if (token <= 0x20 || token === COMMA) {
        at++;
        continue;
      } else if (isBracket(token)) {
        depth += (token | 0x20) === 0x7b ? 1 : -1;
        at++;
      } else {
        const first = at++;
        while (at < bytes.length && !endsScalar(bytes[at])) at++;
        token = scalarKind(bytes, first, at);
        if (token === Kind.UNKNOWN) this.isFamiliar = false;
      }
      low = Math.imul(low ^ token, 16777619);
      high = Math.imul(high, 31) + token | 0;
      if (depth === 0) {
        this.#note(low, high);
        return at;
      }
    }
    // The value is not closed: this throws the usual error.
    return valueEnd(bytes, start);
  }
}

function isBracket(byte: number): boolean {
  return (byte | 0x20) === 0x7b || (byte | 0x20) === 0x7d;
}

function endsScalar(byte: number): boolean {
  return byte <= 0x20 || byte === COMMA || byte === QUOTE || isBracket(byte);
}
