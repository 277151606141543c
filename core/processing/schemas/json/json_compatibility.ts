// Whether one JSON Schema accepts every value that another one accepts. The check is conservative:
// a keyword that it does not analyze must be the same in both schemas, or absent from the reader.

import { Comparisons, problem, under } from "../comparisons.ts";
import { exactJsonText, isJsonMap, type JsonMap } from "../exact_json.ts";
import type { Incompatibility } from "../schema.ts";
import { OneOfRules } from "./one_of.ts";
import { type Document, refTargets } from "./ref_targets.ts";
import { isMultipleOf } from "./standard_keywords.ts";

const LOWER_BOUNDS = [
  "minimum",
  "exclusiveMinimum",
  "minLength",
  "minItems",
  "minProperties",
  "minContains",
];
const UPPER_BOUNDS = [
  "maximum",
  "exclusiveMaximum",
  "maxLength",
  "maxItems",
  "maxProperties",
  "maxContains",
];
const UNANALYZED = [
  "pattern",
  "contains",
  "propertyNames",
  "if",
  "then",
  "else",
  "$ref",
  "$dynamicRef",
  "$recursiveRef",
];
/** With one of these, `unevaluatedProperties` and `unevaluatedItems` depend on other subschemas. */
const APPLICATORS = [
  "allOf",
  "anyOf",
  "oneOf",
  "if",
  "$ref",
  "dependentSchemas",
  "contains",
];
const READ_WHOLE = new Set([
  ...UNANALYZED,
  "const",
  "enum",
  "dependencies",
  "dependentRequired",
]);
/** Common keywords beside a `$ref` that restrict no value. */
const ANNOTATION =
  /^(\$(ref|schema|id|defs|comment)|definitions|title|description|default|examples)$/;
const ANYTHING: JsonMap = {};

export function jsonIncompatibilities(
  reader: Document,
  writer: Document,
): Incompatibility[] {
  const targets = new Map([...refTargets(reader), ...refTargets(writer)]);
  const oneOfRules = new OneOfRules(comparisons(targets, null));
  return comparisons(targets, oneOfRules).of(reader.json, writer.json);
}

/** @param oneOfRules `null` for the exact comparison that these rules use. */
function comparisons(
  targets: ReadonlyMap<unknown, unknown>,
  oneOfRules: OneOfRules | null,
): Comparisons<unknown> {
  const steps = new Map<unknown, number>();
  const siblings = refSiblings(targets.keys());
  return new Comparisons<unknown>((read, written, nested) => {
    if (siblings.has(read)) {
      return [targets.get(read), siblings.get(read)].flatMap((part) =>
        nested.of(part, written)
      );
    }
    if (siblings.has(written)) {
      if (targets.has(read)) return nested.of(targets.get(read), written);
      if (nested.of(read, siblings.get(written)).length === 0) return [];
    }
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
    for (const each of [read, written]) {
      if (!steps.has(each)) steps.set(each, stepsOf(each));
      nested.spend(steps.get(each)!);
    }
    return compare(
      read as JsonMap,
      isJsonMap(written) ? written : ANYTHING,
      nested,
      oneOfRules,
    );
  });
}

/** The other keywords of each subschema with a `$ref`. They apply in addition to its target. */
function refSiblings(schemas: Iterable<unknown>): Map<unknown, JsonMap> {
  const siblings = new Map<unknown, JsonMap>();
  for (const schema of schemas) {
    const entries = Object.entries(schema as JsonMap).filter(([keyword]) =>
      !ANNOTATION.test(keyword)
    );
    if (entries.length === 0) continue;
    // `allOf` takes the place of `$ref` as one of the `APPLICATORS`.
    siblings.set(schema, { allOf: [], ...Object.fromEntries(entries) });
  }
  return siblings;
}

/** What comparing a subschema costs, without the subschemas inside it. */
function stepsOf(schema: unknown): number {
  return Object.entries(schema ?? {}).reduce(
    (sum, [keyword, value]) =>
      sum +
      (READ_WHOLE.has(keyword)
        ? exactJsonText(value).length / 4
        : typeof value === "object"
        ? Object.keys(value ?? {}).length
        : 0),
    10,
  );
}

const listOf = (value: unknown) =>
  value === undefined ? undefined : [value].flat();

function compare(
  reader: JsonMap,
  writer: JsonMap,
  nested: Comparisons<unknown>,
  oneOfRules: OneOfRules | null,
): Incompatibility[] {
  const written = listOf(writer.oneOf ?? writer.anyOf);
  const read = listOf(reader.oneOf ?? reader.anyOf);
  const found =
    listOf(reader.allOf)?.flatMap((part) => nested.of(part, writer)) ?? [];
  const own = [
    ...found,
    ...compareValues(reader, writer),
    ...compareMembers(reader, writer, nested),
    ...compareItems(reader, writer, nested),
    ...compareConditions(reader, writer, nested),
    ...oneOfRules === null ? compareTolerated(reader, writer) : [],
  ];
  if (
    (own.length > 0 || read !== undefined) &&
    listOf(writer.allOf)?.some((part) => nested.of(reader, part).length === 0)
  ) return [];
  if (written !== undefined && own.length > 0) {
    return written.flatMap((branch) => nested.of(reader, branch));
  }
  if (read === undefined) return own;
  // Alternatives usually keep their order, so each search starts at the previous match.
  let at = 0;
  const isAccepted = (branch: unknown) => {
    for (let left = read.length; left > 0; left--) {
      if (nested.of(read[at], branch).length === 0) return true;
      at = (at + 1) % read.length;
    }
    return false;
  };
  const all = own.concat(
    (written ?? [writer]).flatMap((branch) =>
      isAccepted(branch) ? [] : problem(
        "COMBINED_TYPE_SUBSCHEMAS_CHANGED",
        "no alternative of the reader accepts what the writer allows",
      )
    ),
  );
  return all.length > 0 ? all : oneOfRules?.check(reader, writer, nested) ?? [];
}

/** What may reject a value, but is no incompatibility: a format, or a required property with a default. */
function compareTolerated(reader: JsonMap, writer: JsonMap): Incompatibility[] {
  const alwaysWritten = new Set(listOf(writer.required));
  return [
    ..."format" in reader && reader.format !== writer.format ? ["format"] : [],
    ...listOf(reader.required)?.some((name) => !alwaysWritten.has(name))
      ? ["required"]
      : [],
  ].flatMap(constraintAdded);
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
    // The default of `minContains` is 1.
    ..."contains" in reader && !("minContains" in reader) &&
        writer.minContains === 0
      ? ["minContains"]
      : [],
    ...reader.uniqueItems === true && writer.uniqueItems !== true
      ? ["uniqueItems"]
      : [],
    ...differs("multipleOf") &&
        !isMultipleOf(Number(writer.multipleOf), Number(reader.multipleOf))
      ? ["multipleOf"]
      : [],
    ...APPLICATORS.some((name) => name in reader)
      ? ["unevaluatedProperties", "unevaluatedItems"].filter(differs)
      : [],
  ];
  return [
    ...isNarrowed
      ? problem("ENUM_ARRAY_NARROWED", "the reader allows fewer values")
      : [],
    ...stricter.flatMap(constraintAdded),
  ];
}

function constraintAdded(keyword: string): Incompatibility[] {
  return problem(
    "CONSTRAINT_ADDED",
    `the reader's "${keyword}" may reject what the writer allows`,
  );
}

/** The value of `unevaluatedProperties` or `unevaluatedItems`, where it simply means "all others". */
function unevaluated(schema: JsonMap, keyword: string): unknown {
  return APPLICATORS.some((name) => name in schema)
    ? undefined
    : schema[keyword];
}

function compareItems(
  reader: JsonMap,
  writer: JsonMap,
  nested: Comparisons<unknown>,
): Incompatibility[] {
  const [read, written] = [reader, writer].map((schema) => {
    const isTuple = Array.isArray(schema.items);
    return {
      prefix: listOf(isTuple ? schema.items : schema.prefixItems) ?? [],
      rest: (isTuple ? schema.additionalItems : schema.items) ??
        unevaluated(schema, "unevaluatedItems") ?? true,
    };
  });
  // The last position stands for all items after both prefixes.
  const length = Math.max(read.prefix.length, written.prefix.length) + 1;
  // Confluent's registry compares `additionalItems` even where it has no effect.
  if (
    !("items" in reader) &&
    nested.of(reader.additionalItems ?? true, writer.additionalItems ?? true)
        .length > 0
  ) {
    return constraintAdded("additionalItems");
  }
  return under(
    "[]",
    Array.from({ length }, (_, index) =>
      nested.of(
        read.prefix[index] ?? read.rest,
        written.prefix[index] ?? written.rest,
      )).flat(),
  );
}

/** Compares `not`, conditions with a `$ref`, and the dependencies between properties. */
function compareConditions(
  reader: JsonMap,
  writer: JsonMap,
  nested: Comparisons<unknown>,
): Incompatibility[] {
  const excludesMore = "not" in reader &&
    (!("not" in writer) || nested.of(writer.not, reader.not).length > 0);
  const dependencies = ["dependencies", "dependentRequired", "dependentSchemas"]
    .filter((keyword) =>
      Object.entries(reader[keyword] ?? {}).some(([name, read]) => {
        const written = (writer[keyword] as JsonMap | undefined)?.[name];
        const names = new Set(listOf(written));
        return Array.isArray(read)
          ? read.some((other) => !names.has(other))
          : nested.of(read, Array.isArray(written) ? true : written ?? true)
            .length > 0;
      })
    );
  // The same text may refer to a definition that has changed.
  const redefined = ["contains", "propertyNames", "if", "then", "else"].filter(
    (keyword) => {
      const [read, written] = [reader[keyword], writer[keyword]];
      if (read === undefined) return false;
      const text = exactJsonText(read, true);
      return text.includes('"$ref"') && text === exactJsonText(written, true) &&
        (nested.of(read, written).length > 0 ||
          keyword === "if" && nested.of(written, read).length > 0);
    },
  );
  return [...excludesMore ? ["not"] : [], ...dependencies, ...redefined]
    .flatMap(
      constraintAdded,
    );
}

/**
 * Whether a property matches a key of `patternProperties`; `null` if the pattern is more than an
 * anchored literal. Running other patterns could block the registry for hours.
 */
function matchesPattern(name: string, pattern: string): boolean | null {
  return /^\^?[\w-]*(\.\*)?\$?$/.test(pattern)
    ? new RegExp(pattern).test(name)
    : null;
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
    schema.additionalProperties ??
      unevaluated(schema, "unevaluatedProperties") ?? true
  );
  const [readPatterns, writtenPatterns] = [reader, writer].map((
    { patternProperties },
  ) => new Map(Object.entries(patternProperties ?? {})));
  nested.spend(
    (read.size + written.size) * (readPatterns.size + writtenPatterns.size),
  );
  /** The subschemas that the reader may apply to a property. */
  const readAs = (name: string) => {
    const patterns = [...readPatterns].filter(([pattern]) =>
      matchesPattern(name, pattern) !== false &&
      !(written.has(name) && writtenPatterns.has(pattern))
    );
    const isCovered = readPatterns.keys().some((pattern) =>
      matchesPattern(name, pattern)
    );
    return [
      ...patterns.map(([, schema]) => schema),
      read.get(name) ?? (isCovered ? true : readRest),
    ];
  };
  /** The subschemas of which the writer applies at least one to a property. */
  const writtenAs = (name: string) => {
    if (written.has(name)) return [written.get(name)];
    const patterns = [...writtenPatterns].filter(([pattern]) =>
      matchesPattern(name, pattern) !== false
    );
    const sure = patterns.find(([pattern]) => matchesPattern(name, pattern));
    return sure
      ? [sure[1]]
      : [...patterns.map(([, schema]) => schema), writtenRest];
  };
  const patterns = [
    ...[...readPatterns].flatMap(([pattern, schema]) =>
      (writtenPatterns.has(pattern)
        ? [writtenPatterns.get(pattern)]
        : [writtenRest, ...writtenPatterns.values()]).flatMap((each) =>
          nested.of(schema, each)
        )
    ),
    ...[...writtenPatterns].flatMap(([pattern, schema]) =>
      readPatterns.has(pattern) ? [] : nested.of(readRest, schema)
    ),
  ];
  const properties = [...new Set([...read.keys(), ...written.keys()])].flatMap(
    (name) => {
      const found = readAs(name).flatMap((schema) =>
        writtenAs(name).flatMap((each) => nested.of(schema, each))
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
  const alwaysWritten = new Set(listOf(writer.required));
  const required = (listOf(reader.required) as string[] ?? []).filter((name) =>
    !alwaysWritten.has(name) &&
    read.get(name)?.default === undefined
  );
  return [
    ...properties,
    ...required.flatMap((name) =>
      under(
        name,
        problem("REQUIRED_ATTRIBUTE_ADDED", "only the reader requires it"),
      )
    ),
    ...under("[]", [...nested.of(readRest, writtenRest), ...patterns]),
  ];
}
