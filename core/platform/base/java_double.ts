// Doubles in the text form of Java, which Kafka's and ZooKeeper's tools print and read.

/** A double as Java prints it: `1024.0`, `2.0E7`. */
export function formatJavaDouble(value: number): string {
  const size = Math.abs(value);
  if (!Number.isFinite(value)) return String(value);
  if (Object.is(value, -0)) return "-0.0";
  const plain = size === 0 || (size >= 1e-3 && size < 1e7);
  const [digits, exponent] = plain
    ? [String(value)]
    : value.toExponential().split("e");
  return (digits.includes(".") ? digits : `${digits}.0`) +
    (plain ? "" : `E${Number(exponent)}`);
}

/** Reads what `Double.parseDouble` reads; `null` for anything else. */
export function parseJavaDouble(text: string): number | null {
  if (/^[+-]?(NaN|Infinity)$/.test(text)) return Number(text);
  const decimal = /^([+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?)[df]?$/i.exec(text);
  if (decimal !== null) return Number(decimal[1]);
  const hex =
    /^([+-]?)0x(?=\.?[\da-f])([\da-f]*)\.?([\da-f]*)p([+-]?\d+)[df]?$/i
      .exec(text);
  if (hex === null) return null;
  const [, sign, whole, fraction, exponent] = hex;
  return parseInt(sign + whole + fraction, 16) *
    2 ** (Number(exponent) - 4 * fraction.length);
}
