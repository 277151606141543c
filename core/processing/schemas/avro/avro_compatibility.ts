// Whether one Avro schema can read all data that another one writes.
//
// Source: Apache Avro 1.12 Specification, "Schema Resolution". The codes are those of
// org.apache.avro.SchemaCompatibility.

import { Comparisons, problem, under } from "../comparisons.ts";
import type { Incompatibility } from "../schema.ts";
import {
  attributesOf,
  type AvroType,
  branchNamed,
  fieldsOf,
  kindOf,
  namesMatch,
  PROMOTIONS,
  shortNameOf,
  symbolsOf,
} from "./avro_types.ts";

export function avroIncompatibilities(
  reader: AvroType,
  writer: AvroType,
): Incompatibility[] {
  return new Comparisons(compare).of(reader, writer);
}

function compare(
  reader: AvroType,
  writer: AvroType,
  nested: Comparisons<AvroType>,
): Incompatibility[] {
  const [readerKind, writerKind] = [kindOf(reader), kindOf(writer)];
  if (writerKind === "union") {
    return writer.types.flatMap((branch) => nested.of(reader, branch));
  }
  if (readerKind === "union") return compareToUnion(reader, writer, nested);
  if (readerKind !== writerKind) {
    return PROMOTIONS[writerKind]?.includes(readerKind) ? [] : problem(
      "TYPE_MISMATCH",
      `${shortNameOf(writer)} cannot be read as ${shortNameOf(reader)}`,
    );
  }
  if (reader.name !== undefined && !namesMatch(reader, writer)) {
    return problem(
      "NAME_MISMATCH",
      `${writer.name} cannot be read as ${reader.name}, which has no alias for it`,
    );
  }
  switch (readerKind) {
    case "array":
      return under("[]", nested.of(reader.itemsType, writer.itemsType));
    case "map":
      return under("[]", nested.of(reader.valuesType, writer.valuesType));
    case "fixed":
      return reader.size === writer.size ? [] : problem(
        "FIXED_SIZE_MISMATCH",
        `${writer.size} bytes cannot be read as ${reader.size} bytes`,
      );
    case "enum":
      nested.spend(reader.symbols.length + writer.symbols.length);
      return compareEnums(reader, writer);
    case "record":
      nested.spend(reader.fields.length + writer.fields.length);
      return compareRecords(reader, writer, nested);
    default:
      return [];
  }
}

function compareToUnion(
  reader: AvroType,
  writer: AvroType,
  nested: Comparisons<AvroType>,
): Incompatibility[] {
  const reads = (branch: AvroType) => nested.of(branch, writer).length === 0;
  // The branch of the same name usually matches, and otherwise tells which field is at fault.
  const same = branchNamed(reader, writer.branchName);
  if (same && reads(same) || reader.types.some(reads)) return [];
  return same ? nested.of(same, writer) : problem(
    "MISSING_UNION_BRANCH",
    `the reader's union has no branch for ${shortNameOf(writer)}`,
  );
}

function compareEnums(reader: AvroType, writer: AvroType): Incompatibility[] {
  const known = new Set(symbolsOf(reader));
  const missing = symbolsOf(writer).filter((symbol) => !known.has(symbol));
  if (missing.length === 0 || attributesOf(reader).default !== undefined) {
    return [];
  }
  return problem(
    "MISSING_ENUM_SYMBOLS",
    `the reader's enum has no default and lacks ${missing.join(", ")}`,
  );
}

function compareRecords(
  reader: AvroType,
  writer: AvroType,
  nested: Comparisons<AvroType>,
): Incompatibility[] {
  const written = new Map(fieldsOf(writer).map((each) => [each.name, each]));
  return fieldsOf(reader).flatMap((field) => {
    const sources = [...new Set([field.name, ...field.aliases])]
      .flatMap((name) => written.get(name) ?? []);
    const found = sources.length > 1
      ? problem(
        "AMBIGUOUS_ALIAS",
        `it matches the written fields ${sources[0].name} and ${
          sources[1].name
        }`,
      )
      : sources.length === 1
      ? nested.of(field.type, sources[0].type)
      : field.default !== undefined
      ? []
      : problem(
        "READER_FIELD_MISSING_DEFAULT_VALUE",
        "the writer does not have this field, and the reader has no default for it",
      );
    return under(field.name, found);
  });
}
