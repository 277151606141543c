// Numbers as Kafka's Java serializers write them: big-endian, and of a fixed size.

import {
  formatJavaDouble,
  parseJavaDouble,
} from "../../../platform/base/java_double.ts";

/** The names are those of `kq streams state`. */
export const NUMBER_TYPES = [
  "long",
  "int32",
  "int16",
  "double",
  "float",
] as const;

export type NumberType = typeof NUMBER_TYPES[number];

/** The size of each type, and the text that Java prints for a value. */
export const JAVA_NUMBERS: Readonly<
  Record<NumberType, readonly [number, (view: DataView) => string]>
> = {
  long: [8, (view) => String(view.getBigInt64(0))],
  int32: [4, (view) => String(view.getInt32(0))],
  int16: [2, (view) => String(view.getInt16(0))],
  double: [8, (view) => formatJavaDouble(view.getFloat64(0))],
  float: [4, (view) => formatJavaDouble(shortestFloat(view.getFloat32(0)))],
};

export function isNumberType(type: string): type is NumberType {
  return Object.hasOwn(JAVA_NUMBERS, type);
}

/** @throws {Error} If the bytes do not have the type's size. */
export function numberText(bytes: Uint8Array, type: NumberType): string {
  const [size, read] = JAVA_NUMBERS[type];
  if (bytes.length !== size) {
    throw new Error(`${type} needs ${size} bytes, and it has ${bytes.length}`);
  }
  return read(new DataView(bytes.buffer, bytes.byteOffset, size));
}

/** @throws {Error} If the text is not a number in the type's range. */
export function numberBytes(text: string, type: NumberType): Uint8Array {
  const [size] = JAVA_NUMBERS[type];
  const bytes = new Uint8Array(8), view = new DataView(bytes.buffer);
  const invalid = (): Error =>
    new Error(
      `${JSON.stringify(text.slice(0, 40))} is not a number of type ${type}`,
    );
  if (type === "double" || type === "float") {
    const value = parseJavaDouble(text);
    if (value === null) throw invalid();
    const stored = type === "float" ? Math.fround(value) : value;
    if (Math.abs(stored) === Infinity && !text.endsWith("Infinity")) {
      throw invalid();
    }
    if (type === "float") view.setFloat32(0, stored);
    else view.setFloat64(0, stored);
    return bytes.subarray(0, size);
  }
  if (!/^[+-]?\d{1,40}$/.test(text)) throw invalid();
  const value = BigInt(text);
  if (BigInt.asIntN(8 * size, value) !== value) throw invalid();
  view.setBigInt64(0, value);
  return bytes.subarray(8 - size);
}

/** The double with the fewest digits that rounds to this float. Java prints at least two. */
function shortestFloat(value: number): number {
  for (let digits = 2; value !== 0 && digits <= 9; digits++) {
    const short = Number(value.toPrecision(digits));
    if (Math.fround(short) === value) return short;
  }
  return value;
}
