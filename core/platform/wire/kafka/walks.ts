// Walks that find fields of one kind in a message, through all of its arrays.

import { Program, quote } from "./program.ts";
import { type Fields, type FullField, fullField } from "./schema.ts";

/** Calls `visit` for each such field that is set. @returns The sum of its results. */
export type Walk<V> = (message: unknown, visit: (value: V) => number) => number;

type Choice = (name: string, field: FullField) => boolean;

/** A struct's own fields come before those of its arrays. */
export function walkOf<V>(fields: Fields, isChosen: Choice): Walk<V> {
  const program = new Program();
  const name = defineWalk(program, fields, isChosen);
  return name === null ? () => 0 : program.compile(name);
}

/** @returns `null` if there is nothing to find. */
function defineWalk(
  program: Program,
  fields: Fields,
  isChosen: Choice,
): string | null {
  const own: string[] = [];
  const below: string[] = [];
  for (const name in fields) {
    const field = fullField(fields[name]);
    const ifSet = `if ((value = struct[${quote(name)}]) != null)`;
    if (isChosen(name, field)) {
      const ifEncoded = field.mayBeEncoded ? "if (!Array.isArray(value)) " : "";
      own.push(`${ifSet} ${ifEncoded}sum += visit(value);`);
    }
    if (!("array" in field) || typeof field.array === "string") continue;
    const walk = defineWalk(program, field.array, isChosen);
    if (walk === null) continue;
    below.push(
      `${ifSet} for (let i = 0; i < value.length; i++) sum += ${walk}(value[i], visit);`,
    );
  }
  return own.length + below.length === 0 ? null : program.define(
    "struct, visit",
    ["let sum = 0, value;", ...own, ...below, "return sum;"],
  );
}
