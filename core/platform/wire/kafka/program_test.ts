import { deepStrictEqual, strictEqual, throws } from "node:assert/strict";
import { Reader } from "../reader.ts";
import { Writer } from "../writer.ts";
import { structDecoder } from "./decode.ts";
import { structEncoder } from "./encode.ts";
import type { Fields } from "./schema.ts";
import { walkOf } from "./walks.ts";

const ODD = '"]; throw 1; //\n\\`${';
const FORM = { version: 0, flexible: true, exact: false };
const FIELDS: Fields = {
  list: { array: { [ODD]: "int8" } },
  [ODD]: "int8",
  later: { type: "string", since: 1, default: ODD },
};
const VALUE = { list: [{ [ODD]: 0 }, { [ODD]: 2 }], [ODD]: 5, later: ODD };

Deno.test("a schema's names, paths and defaults stay string literals in its codec", () => {
  const writer = new Writer();
  const encode = structEncoder(FIELDS, FORM, ODD);
  encode(writer, VALUE);
  deepStrictEqual(writer.written(), Uint8Array.of(3, 0, 0, 2, 0, 5, 0));
  const { decode } = structDecoder(FIELDS, FORM, ODD);
  deepStrictEqual(decode(new Reader(writer.written())), VALUE);
  throws(() => encode(writer, { list: [] }), {
    message: `Cannot write ${ODD}.${ODD}: no value given`,
  });
});

Deno.test("a walk visits the fields that are set, a struct's own before those of its arrays", () => {
  const walk = walkOf<number>(FIELDS, (name) => name === ODD);
  const met: number[] = [];
  walk(VALUE, (value) => met.push(value));
  deepStrictEqual(met, [5, 0, 2]);
  strictEqual(walk(VALUE, (value) => value), 7);
  strictEqual(walk({ list: null }, () => 1), 0);
});
