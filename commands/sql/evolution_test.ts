// Random chains of compatible schema versions. Each format's own library writes one record with each
// version, and reads it for comparison: with the last version for SQL, and with its own for
// `kq consume --decode`. The commands run against a simulated broker.

import { deepEqual } from "node:assert/strict";
import avsc from "avsc";
import * as fc from "fast-check";
import protobuf from "protobufjs";
import { encodeUtf8 } from "../../core/platform/base/bytes.ts";
import { withTerminal } from "../../core/testing/fixtures/sim_terminal.ts";
import { framed } from "../../core/processing/schemas/framing.ts";
import type { SchemaKind } from "../../core/processing/schemas/schema.ts";

interface Field {
  /** Its names so far; the last one is the current one. */
  readonly names: readonly string[];
  readonly tag: number;
  /** An index into its family of types, which only grows. */
  readonly level: number;
  readonly isNested: boolean;
}

type Json = Record<string, unknown>;

interface Format {
  /** Each type can read the values of those before it. */
  readonly families: readonly (readonly string[])[];
  readonly renames: boolean;
  text(fields: readonly Field[], typeOf: (field: Field) => string): string;
  encode(text: string, value: Json): Uint8Array;
  decode(writer: string, reader: string, payload: Uint8Array): Json;
}

const nameOf = ({ names }: Field) => names.at(-1)!;
const split = <T>(fields: readonly Field[], make: (field: Field) => T) =>
  [false, true].map((isNested) =>
    fields.filter((field) => field.isNested === isNested).map(make)
  );
const avroType = (text: string) => avsc.Type.forSchema(JSON.parse(text));
const protoType = (text: string) =>
  protobuf.parse(text, { keepCase: true }).root.lookupType("M");

const FORMATS: Record<SchemaKind, Format> = {
  AVRO: {
    families: [["int", "long", "float", "double"], ["string"], ["boolean"]],
    renames: true,
    text(fields, typeOf) {
      const [outer, inner] = split(fields, (field) => ({
        name: nameOf(field),
        aliases: field.names.slice(0, -1),
        type: typeOf(field),
        default: valueOf(typeOf(field), field.tag),
      }));
      const nested = {
        name: "inner",
        type: { type: "record", name: "N", fields: inner },
      };
      return JSON.stringify({
        type: "record",
        name: "M",
        fields: [nested, ...outer],
      });
    },
    encode: (text, value) => avroType(text).toBuffer(value),
    decode(writer, reader, payload) {
      const type = avroType(reader);
      return type.fromBuffer(
        Buffer.from(payload),
        type.createResolver(avroType(writer)),
      );
    },
  },
  PROTOBUF: {
    families: [["int32", "uint32", "int64", "uint64"], ["string"], ["bool"], [
      "double",
    ]],
    renames: true,
    text(fields, typeOf) {
      const [outer, inner] = split(
        fields,
        (field) => `${typeOf(field)} ${nameOf(field)} = ${field.tag + 2};`,
      );
      return `syntax = "proto3"; message M { N inner = 1; ${
        outer.join(" ")
      } } message N { ${inner.join(" ")} }`;
    },
    encode: (text, value) =>
      Uint8Array.of(0, ...protoType(text).encode(value).finish()),
    decode(_, reader, payload) {
      const type = protoType(reader);
      return type.toObject(type.decode(payload.subarray(1)), {
        defaults: true,
        longs: Number,
      });
    },
  },
  JSON: {
    families: [["integer", "number"], ["string"], ["boolean"]],
    renames: false,
    text(fields, typeOf) {
      const [outer, inner] = split(
        fields,
        (field) => [nameOf(field), { type: typeOf(field) }] as const,
      );
      const object = (entries: readonly (readonly [string, object])[]) => ({
        type: "object",
        properties: Object.fromEntries(entries),
        additionalProperties: false,
      });
      return JSON.stringify(object([["inner", object(inner)], ...outer]));
    },
    encode: (_, value) => encodeUtf8(JSON.stringify(value)),
    decode: (_writer, _reader, payload) =>
      JSON.parse(new TextDecoder().decode(payload)),
  },
};

function valueOf(type: string, seed: number): unknown {
  if (type === "string") return `é${seed}`;
  if (type.startsWith("bool")) return true;
  return /float|double|number/.test(type) ? seed + 0.25 : seed + 1;
}

/** Without NULLs, with names in lower case, and with ProtoJSON's quoted integers as numbers. */
function comparable(json: string): unknown {
  return JSON.parse(
    json.toLowerCase(),
    (_, value) =>
      value === null ? undefined : /^\d+$/.test(value) ? Number(value) : value,
  );
}

const CHANGE = fc.tuple(
  fc.constantFrom("add", "add", "remove", "rename", "promote", "reorder"),
  fc.nat(99),
);

for (
  const [kind, format] of Object.entries(FORMATS) as [SchemaKind, Format][]
) {
  Deno.test(`${kind}: every version of a compatible chain is read as its library reads it`, () => {
    let topicCount = 0;
    return withTerminal((kq) =>
      fc.assert(
        fc.property(
          fc.array(fc.array(CHANGE, { minLength: 1, maxLength: 4 }), {
            minLength: 2,
            maxLength: 6,
          }),
          fc.boolean(),
          async (steps, isLastFirst) => {
            const familyOf = ({ tag }: Field) =>
              format.families[tag % format.families.length];
            const typeOf = (field: Field) =>
              familyOf(
                field,
              )[Math.min(field.level, familyOf(field).length - 1)];
            let fields: Field[] = [0, 1].map((tag) => ({
              names: [`f${tag}`],
              tag,
              level: 0,
              isNested: tag === 0,
            }));
            let count = 2;
            const versions = steps.map((changes, step) => {
              for (const [change, pick] of changes) {
                const at = pick % fields.length;
                const field = fields[at];
                if (change === "add") {
                  fields = [...fields, {
                    names: [`f${count}`],
                    tag: count++,
                    level: 0,
                    isNested: pick % 2 === 0,
                  }];
                } else if (change === "promote") {
                  fields = fields.with(at, {
                    ...field,
                    level: field.level + 1,
                  });
                } else if (change === "reorder") {
                  fields = fields.toReversed();
                } else if (!format.renames) continue;
                else if (change === "rename") {
                  fields = fields.with(at, {
                    ...field,
                    names: [...field.names, `r${count++}`],
                  });
                } else if (field.tag > 1) fields = fields.toSpliced(at, 1);
              }
              const [outer, inner] = split(
                fields,
                (
                  field,
                ) => [
                  nameOf(field),
                  valueOf(typeOf(field), 100 * step + field.tag),
                ],
              ).map((entries) => Object.fromEntries(entries));
              const text = format.text(fields, typeOf);
              return {
                text,
                payload: format.encode(text, { ...outer, inner }),
              };
            });
            const topic = `t${topicCount++}`;
            const register = async (subject: string, text: string) =>
              Number(
                await kq(`schema register ${subject} - --type ${kind}`, text),
              );
            await kq(`topic create ${topic} -p 1`);
            await kq(`schema compat ${topic}-value --set BACKWARD_TRANSITIVE`);
            if (isLastFirst) {
              await register(`other-${topic}`, versions.at(-1)!.text);
            }
            const ids: number[] = [];
            let lines = "";
            for (const { text, payload } of versions) {
              ids.push(await register(`${topic}-value`, text));
              lines += `${framed(ids.at(-1)!, payload).toHex()}\n`;
            }
            await kq(`produce ${topic} -f %v{hex}\\n`, lines);
            // A chain may return to an earlier version, which is then not registered again.
            const reader =
              versions[ids.indexOf([...new Set(ids)].at(-1)!)].text;
            const printed = async (line: string, stdin?: string) =>
              (await kq(line, stdin)).trimEnd().split("\n").map(comparable);
            const expected = (readerOf: (writer: string) => string) =>
              versions.map(({ text, payload }) =>
                comparable(
                  JSON.stringify(format.decode(text, readerOf(text), payload)),
                )
              );
            deepEqual(
              await printed(
                "sql --until-end -o ndjson",
                `select * from ${topic}`,
              ),
              expected(() => reader),
            );
            deepEqual(
              await printed(
                `consume ${topic} -s earliest --until-end --decode value`,
              ),
              expected((writer) => writer),
            );
          },
        ),
        { numRuns: 20, seed: 1 },
      )
    );
  });
}
