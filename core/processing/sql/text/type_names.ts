// Types as statements write them.

import { SqlError } from "../sql_error.ts";
import type { SqlType } from "../../values/sql_type.ts";
import type { TypeName } from "./syntax.ts";
import type { TokenReader } from "./token_reader.ts";

const SIMPLE: { readonly [name: string]: SqlType } = {
  BOOLEAN: { kind: "BOOLEAN" },
  INT: { kind: "INT" },
  INTEGER: { kind: "INT" },
  BIGINT: { kind: "BIGINT" },
  DOUBLE: { kind: "DOUBLE" },
  STRING: { kind: "STRING" },
  VARCHAR: { kind: "STRING" },
  BYTES: { kind: "BYTES" },
  DATE: { kind: "DATE" },
  TIME: { kind: "TIME" },
  TIMESTAMP: { kind: "TIMESTAMP" },
};

export function parseType(reader: TokenReader): TypeName {
  return reader.nested(() => typeOf(reader));
}

function typeOf(reader: TokenReader): TypeName {
  const { kind, upper, at } = reader.token;
  if (kind === "word") {
    if (Object.hasOwn(SIMPLE, upper)) {
      reader.next();
      if (upper === "DOUBLE") reader.take("PRECISION");
      // A size is accepted as in other databases, and ignored.
      if (upper === "VARCHAR" && reader.take("(")) {
        if (!reader.take("STRING")) reader.whole("a size");
        reader.expect(")");
      }
      return { kind: "simple", type: SIMPLE[upper], at };
    }
    if (upper === "DECIMAL" || upper === "DEC" || upper === "NUMERIC") {
      return decimalType(reader);
    }
    if (reader.take("ARRAY", "<")) {
      const item = parseType(reader);
      reader.expect(">");
      return { kind: "array", item, at };
    }
    if (reader.take("MAP", "<")) {
      const key = parseType(reader);
      reader.expect(",");
      const value = parseType(reader);
      reader.expect(">");
      return { kind: "map", key, value, at };
    }
    if (reader.take("STRUCT", "<")) {
      if (reader.take(">")) return { kind: "struct", fields: [], at };
      const fields = reader.list(() => ({
        name: reader.name("a field's name"),
        type: parseType(reader),
      }));
      reader.expect(">");
      return { kind: "struct", fields, at };
    }
    // `STRUCT<>` comes as one symbol.
    if (reader.take("STRUCT", "<>")) return { kind: "struct", fields: [], at };
  }
  return { kind: "alias", name: reader.name("a type"), at };
}

function decimalType(reader: TokenReader): TypeName {
  const { at } = reader.next();
  if (!reader.take("(")) {
    throw reader.unexpected("precision and scale, such as DECIMAL(18, 2)");
  }
  const precision = reader.whole("the number of digits");
  const scale = reader.take(",")
    ? reader.whole("the number of digits after the point")
    : 0;
  reader.expect(")");
  if (precision < 1 || scale > precision) {
    throw new SqlError(
      `DECIMAL(${precision}, ${scale}): needs at least one digit, and no more ` +
        "after the point than there are",
      at,
    );
  }
  return { kind: "simple", type: { kind: "DECIMAL", precision, scale }, at };
}
