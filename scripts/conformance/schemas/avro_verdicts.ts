// Compares kq's Avro compatibility verdicts with Apache Avro's SchemaCompatibility, on generated pairs.
//
// usage: scripts/deno run -A scripts/conformance/schemas/avro_verdicts.ts [PAIRS [SEED]]

import * as fc from "fast-check";
import { parseSchema } from "../../../core/processing/schemas/parse_schema.ts";
import { NO_REFERENCES } from "../../../core/processing/schemas/store.ts";
import { avroClassPath } from "../../harness/java/apache_kafka.ts";
import { compileProgram } from "../../harness/java/compile.ts";
import { UnavailableError } from "../../harness/unavailable.ts";
import { run } from "../../packaging/bundle.ts";

// deno-lint-ignore no-explicit-any
type Json = any;

const PRIMITIVES = [
  "null",
  "boolean",
  "int",
  "long",
  "float",
  "double",
  "bytes",
  "string",
];
const DEFAULTS: Record<string, unknown> = {
  null: null,
  boolean: true,
  bytes: "",
  string: "",
  array: [],
  map: {},
};

/** Generates a schema and changed versions of it, from a list of random numbers. */
class Generator {
  #position = 0;
  #nameCount = 0;

  constructor(private readonly numbers: readonly number[]) {}

  #below(limit: number): number {
    return this.numbers[this.#position++ % this.numbers.length] % limit;
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#below(items.length)];
  }

  #name(prefix: string): string {
    return `${prefix}${this.#nameCount++}`;
  }

  record(depth: number): Json {
    const name = this.#name("R");
    const fields = Array.from(
      { length: 1 + this.#below(3) },
      () => this.#field(depth),
    );
    if (this.#below(6) === 0) {
      fields.push({ name: this.#name("f"), type: ["null", name] });
    }
    return { type: "record", name, fields };
  }

  #field(depth: number): Json {
    const type = this.#type(depth - 1);
    const first = Array.isArray(type) ? type[0] : type;
    const kind = first.type ?? first;
    const value = kind === "enum"
      ? first.symbols[0]
      : Object.hasOwn(DEFAULTS, kind)
      ? DEFAULTS[kind]
      : 1;
    const hasDefault = this.#below(2) === 0 && kind !== "record" &&
      kind !== "fixed";
    return { name: this.#name("f"), type, ...hasDefault && { default: value } };
  }

  #type(depth: number): Json {
    switch (this.#below(depth <= 0 ? 6 : 11)) {
      case 3:
        return {
          type: "enum",
          name: this.#name("E"),
          symbols: ["A", "B", "C"],
        };
      case 4:
        return { type: "fixed", name: this.#name("F"), size: 4 };
      case 5:
        return this.#pick([{ type: "int", logicalType: "date" }, {
          type: "long",
          logicalType: "timestamp-millis",
        }]);
      case 6:
        return { type: "array", items: this.#type(depth - 1) };
      case 7:
        return { type: "map", values: this.#type(depth - 1) };
      case 8:
        return this.record(depth);
      case 9:
      case 10:
        return unionOf([
          this.#pick(PRIMITIVES),
          this.#type(depth - 1),
          this.#type(0),
        ]);
      default:
        return this.#pick(PRIMITIVES);
    }
  }

  /** Changes some parts of a type. Defaults of changed fields are dropped, so that all stay valid. */
  changed(type: Json): Json {
    if (typeof type === "string" && !PRIMITIVES.includes(type)) return type;
    const roll = this.#below(16);
    if (roll === 0) return this.#type(1);
    if (Array.isArray(type)) {
      const branches = type.map((branch) => this.changed(branch));
      if (roll === 1) return branches[0];
      if (roll === 2 && branches.length > 1) branches.pop();
      return unionOf(roll === 3 ? [...branches, this.#type(0)] : branches);
    }
    if (roll === 1) return unionOf(["null", type]);
    if (typeof type === "string") {
      return roll < 5 ? this.#pick(PRIMITIVES.slice(2)) : type;
    }
    const copy = { ...type };
    const isReferenced = JSON.stringify(type).includes(`,"${type.name}"]`);
    if (type.name && !isReferenced && roll < 5) {
      copy.name = this.#name("N");
      if (roll > 2) copy.aliases = [type.name];
    }
    if (type.type === "fixed" && roll === 5) copy.size = 8;
    if (type.type === "enum" && roll > 10) {
      copy.symbols = this.#pick([["A", "B"], ["A", "B", "C", "D"], [
        "C",
        "A",
        "B",
      ]]);
      if (this.#below(2) === 0) copy.default = "A";
    }
    if (type.items) copy.items = this.changed(type.items);
    if (type.values) copy.values = this.changed(type.values);
    if (type.fields) {
      copy.fields = type.fields.flatMap((field: Json) =>
        this.#changedField(field)
      );
      if (this.#below(3) === 0) copy.fields.push(this.#field(1));
    }
    return copy;
  }

  #changedField(field: Json): Json[] {
    const roll = this.#below(12);
    if (roll === 0) return [];
    const copy = { ...field, type: this.changed(field.type) };
    if (!isSame(copy.type, field.type)) delete copy.default;
    if (roll < 3) copy.name = this.#name("g");
    if (roll === 2) copy.aliases = [field.name];
    return [copy];
  }
}

function isSame(a: Json, b: Json): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

/** Without nested unions, and without two branches of one type. */
function unionOf(branches: Json[]): Json[] {
  const byType = new Map(
    branches.flat().map((
      branch,
    ) => [branch.name ?? branch.type ?? branch, branch]),
  );
  return [...byType.values()];
}

const [pairCount = 1000, seed = 1] = Deno.args.map(Number);
const numbers = fc.array(fc.noBias(fc.nat()), {
  minLength: 300,
  maxLength: 300,
});
const pairs = (await fc.sample(numbers, { seed, numRuns: pairCount })).map(
  (list, index) => {
    const generator = new Generator(list);
    const first = generator.record(3);
    const pair = [first, generator.changed(first)].map((each) =>
      JSON.stringify(each)
    );
    return index % 2 === 0 ? pair : pair.reverse();
  },
);

const jars = await avroClassPath();
if (jars === null) {
  throw new UnavailableError("needs Java and Apache Avro's jars");
}
const classPath = await compileProgram(
  jars,
  new URL("AvroVerdicts.java", import.meta.url),
);
const file = await Deno.makeTempFile({ prefix: "kq-avro-" });
await Deno.writeTextFile(file, pairs.map((pair) => pair.join("\t")).join("\n"));
const expected =
  (await run("java", ["-cp", classPath, "AvroVerdicts", file]).finally(() =>
    Deno.remove(file)
  )).split("\n");

let differenceCount = 0;
for (const [index, pair] of pairs.entries()) {
  const [reader, writer] = pair.map((text) =>
    parseSchema({ kind: "AVRO", text, references: NO_REFERENCES }, {
      isStrict: true,
    })
  );
  const reasons = reader.incompatibilities(writer);
  if ((reasons.length === 0) === (expected[index] === "COMPATIBLE")) continue;
  differenceCount++;
  console.log(
    `Apache Avro: ${expected[index]}; kq: ${
      JSON.stringify(reasons)
    }\n  reader ${pair[0]}\n  writer ${pair[1]}`,
  );
}
const compatibleCount = expected.filter((each) => each === "COMPATIBLE").length;
console.log(
  `${pairs.length} pairs, ${compatibleCount} compatible by Apache Avro, ${differenceCount} different verdicts`,
);
Deno.exitCode = differenceCount > 0 ? 1 : 0;
