// Checks of values that JavaScript callers pass, where no compiler has checked them.

/**
 * Returns the value in the form that the callee expects.
 *
 * @param name The argument as the caller knows it, such as `send: record.value`.
 * @throws {TypeError} If the value has the wrong type.
 */
export type Shape = (value: unknown, name: string) => unknown;

/** Describes a value for an error message, without the content of objects. */
function describe(value: unknown): string {
  if (value === null || value === undefined) return String(value);
  if (typeof value === "string") return "a string";
  if (typeof value === "function") return "a function";
  if (Array.isArray(value)) return "an array";
  if (value instanceof Promise) return "a promise (await it first)";
  return typeof value === "object"
    ? "an object"
    : `the ${typeof value} ${String(value)}`;
}

/** The error for an argument of the wrong type. */
export function wrongType(
  name: string,
  expected: string,
  value: unknown,
): TypeError {
  return new TypeError(`${name} must be ${expected}, got ${describe(value)}`);
}

/** Accepts what a test accepts, unchanged. */
export function shape(
  expected: string,
  test: (value: unknown) => boolean,
): Shape {
  return (value, name) => {
    if (test(value)) return value;
    throw wrongType(name, expected, value);
  };
}

export const aString: Shape = shape(
  "a string",
  (value) => typeof value === "string",
);
export const anInteger: Shape = shape("an integer", Number.isInteger);
export const aBoolean: Shape = shape(
  "a boolean",
  (value) => typeof value === "boolean",
);
export const aFunction: Shape = shape(
  "a function",
  (value) => typeof value === "function",
);
export const aNumber: Shape = shape(
  "a number",
  (value) => typeof value === "number" && !Number.isNaN(value),
);

/** Also accepts `undefined` and `null`. */
export function optional(of: Shape): Shape {
  return (value, name) =>
    value === undefined || value === null ? value : of(value, name);
}

/** Whether a value is an object other than a collection or a promise. */
export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null &&
    !(Symbol.iterator in value) &&
    !(value instanceof Promise);
}

/** An array, from any iterable or from a single item. A string is one item. */
export function listOf(item: Shape): Shape {
  return (value, name) =>
    typeof value === "object" && value !== null && Symbol.iterator in value
      ? Array.from(
        value as Iterable<unknown>,
        (each, i) => item(each, `${name}[${i}]`),
      )
      : [item(value, name)];
}

/** An object with these fields. Other fields are kept. */
export function objectOf(fields: Readonly<Record<string, Shape>>): Shape {
  return (value, name) => {
    if (!isObject(value)) throw wrongType(name, "an object", value);
    let result = value;
    for (const [field, check] of Object.entries(fields)) {
      const checked = check(value[field], `${name}.${field}`);
      if (checked !== value[field]) result = { ...result, [field]: checked };
    }
    return result;
  };
}
