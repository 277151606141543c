// Whether one JSON Schema accepts every value that another one accepts. The check is conservative:
// a keyword that it does not analyze must be the same in both schemas, or absent from the reader.

import { Comparisons, problem, under } from "../comparisons.ts";
import { exactJsonText, isJsonMap, type JsonMap } from "../exact_json.ts";
import type { Incompatibility } from "../schema.ts";
import { type Document, refTargets } from "./ref_targets.ts";

const LOWER_BOUNDS = [
  "minimum",
  "exclusiveMinimum",
  "minLength",
  "minItems",
  "minProperties",
];
const UPPER_BOUNDS = [
  "maximum",
  "exclusiveMaximum",
  "maxLength",
  "maxItems",
  "maxProperties",
];
const UNANALYZED = [
  ...[
    "pattern",
    "multipleOf",
    "uniqueItems",
    "contains",
    "prefixItems",
    "additionalItems",
    "patternProperties",
    "propertyNames",
  ],
  ...[
    "dependencies",
    "dependentRequired",
    "dependentSchemas",
    "not",
    "if",
    "then",
    "else",
    "unevaluatedProperties",
    "unevaluatedItems",
    "$ref",
  ],
];
const ANYTHING: JsonMap = {};

export function jsonIncompatibilities(
  reader: Document,
  writer: Document,
): Incompatibility[] {
  const targets = new Map([...refTargets(reader), ...refTargets(writer)]);
  return new Comparisons<unknown>((read, written, nested) => {
    if (targets.has(read) || targets.has(written)) {
      return nested.of(
        targets.get(read) ?? read,
        targets.get(written) ?? written,
      );
    }
    if (written === false || read === true) return [];
    if (read === false) {
      return problem(
        "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL",
        "the reader does not allow it",
      );
    }
    return compare(
      read as JsonMap,
      isJsonMap(written) ? written : ANYTHING,
      nested,
    );
  }).of(reader.json, writer.json);
}

const listOf = (value: unknown) =>
  value === undefined ? undefined : [value].flat();

function compare(
  reader: JsonMap,
  writer: JsonMap,
  nested: Comparisons<unknown>,
): Incompatibility[] {
  const written = listOf(writer.oneOf ?? writer.anyOf);
  const read = listOf(reader.oneOf ?? reader.anyOf);
  const found =
    listOf(reader.allOf)?.flatMap((part) => nested.of(part, writer)) ?? [];
  const own = [
    ...found,
    ...compareValues(reader, writer),
    ...compareMembers(reader, writer, nested),
  ];
  if (
    own.length > 0 &&
    listOf(writer.allOf)?.some((part) => nested.of(reader, part).length === 0)
  ) return [];
  if (written !== undefined && own.length > 0) {
    return written.flatMap((branch) => nested.of(reader, branch));
  }
  if (read === undefined) return own;
  return own.concat(
    (written ?? [writer]).flatMap((branch) =>
      read.some((each) => nested.of(each, branch).length === 0) ? [] : problem(
        "COMBINED_TYPE_SUBSCHEMAS_CHANGED",
        "no alternative of the reader accepts what the writer allows",
      )
    ),
  );
}

function compareValues(reader: JsonMap, writer: JsonMap): Incompatibility[] {
  const [readTypes, writtenTypes] = [
    listOf(reader.type),
    listOf(writer.type) ?? ["any type"],
  ];
  const lost = readTypes &&
    writtenTypes.find((type) =>
      !readTypes.includes(type) &&
      !(type === "integer" && readTypes.includes("number"))
    );
  if (lost) {
    return problem(
      "TYPE_CHANGED",
      `${lost} cannot be read as ${readTypes.join(" or ")}`,
    );
  }
  const [readValues, writtenValues] = [reader, writer].map((schema) =>
    ("const" in schema ? [schema.const] : schema.enum as unknown[] | undefined)
      ?.map((value) => exactJsonText(value, true))
  );
  const readable = new Set(readValues);
  const isNarrowed = readValues &&
    !writtenValues?.every((value) => readable.has(value));
  const differs = (name: string) =>
    name in reader &&
    exactJsonText(reader[name], true) !== exactJsonText(writer[name], true);
  const stricter = [
    ...LOWER_BOUNDS.filter((name) =>
      differs(name) && !(Number(writer[name]) >= Number(reader[name]))
    ),
    ...UPPER_BOUNDS.filter((name) =>
      differs(name) && !(Number(writer[name]) <= Number(reader[name]))
    ),
    ...UNANALYZED.filter(differs),
    ...Array.isArray(reader.items) && differs("items") ? ["items"] : [],
  ];
  return [
    ...isNarrowed
      ? problem("ENUM_ARRAY_NARROWED", "the reader allows fewer values")
      : [],
    ...stricter.flatMap((name) =>
      problem(
        "CONSTRAINT_ADDED",
        `the reader's "${name}" may reject what the writer allows`,
      )
    ),
  ];
}

function compareMembers(
  reader: JsonMap,
  writer: JsonMap,
  nested: Comparisons<unknown>,
): Incompatibility[] {
  const [read, written] = [reader, writer].map(({ properties }) =>
    new Map(Object.entries(properties ?? {}))
  );
  const [readRest, writtenRest] = [reader, writer].map((schema) =>
    schema.additionalProperties ?? true
  );
  const properties = [...new Set([...read.keys(), ...written.keys()])].flatMap(
    (name) => {
      const found = nested.of(
        read.get(name) ?? readRest,
        written.get(name) ?? writtenRest,
      );
      const isAddedToOpen = found.length > 0 && !written.has(name) &&
        writtenRest === true;
      return under(
        name,
        isAddedToOpen
          ? problem(
            "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL",
            "the writer allows any value here, because it does not set additionalProperties to false",
          )
          : found,
      );
    },
  );
  const required = (listOf(reader.required) as string[] ?? []).filter((name) =>
    !listOf(writer.required)?.includes(name) &&
    read.get(name)?.default === undefined
  );
  const items = Array.isArray(reader.items)
    ? []
    : nested.of(reader.items ?? true, writer.items ?? true);
  return [
    ...properties,
    ...required.flatMap((name) =>
      under(
        name,
        problem("REQUIRED_ATTRIBUTE_ADDED", "only the reader requires it"),
      )
    ),
    ...under("[]", [...nested.of(readRest, writtenRest), ...items]),
  ];
}
