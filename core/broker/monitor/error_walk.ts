// Finds the error codes in an answer by its schema, so that no handler has to count them.

import {
  type Fields,
  fullField,
  type MessageSchema,
} from "../../wire/kafka/schema.ts";

type Struct = Readonly<Record<string, unknown>>;
type Walk = (
  struct: unknown,
  counter: { countError(code: number): void },
) => void;

const walks = new Map<MessageSchema, Walk>();

/** Tells a counter of every code that an answer has set, 0 too. */
export function errorWalkOf(schema: MessageSchema): Walk {
  let walk = walks.get(schema);
  if (walk === undefined) {
    walks.set(schema, walk = walkOf(schema.fields) ?? (() => {}));
  }
  return walk;
}

/** `null` where there are none to find. */
function walkOf(fields: Fields): Walk | null {
  const code = Object.keys(fields).find((name) => /[eE]rrorCode$/.test(name));
  const lists = Object.entries(fields).flatMap(([name, field]) => {
    const full = fullField(field);
    const walk = "array" in full && typeof full.array === "object"
      ? walkOf(full.array)
      : null;
    return walk === null ? [] : [{ name, walk }];
  });
  if (code === undefined && lists.length === 0) return null;
  return (struct, counter) => {
    const found = code === undefined ? code : (struct as Struct)[code];
    if (found !== undefined) counter.countError(found as number);
    for (const { name, walk } of lists) {
      const items = (struct as Struct)[name];
      if (Array.isArray(items)) {
        for (const item of items) walk(item, counter);
      }
    }
  };
}
