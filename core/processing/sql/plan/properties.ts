// `WITH (…)`: the supported properties and their values.

import { likelyName } from "../likely_name.ts";
import { shown, SqlError } from "../sql_error.ts";
import { span } from "../text/window_clause.ts";
import type { Properties } from "../text/syntax.ts";
import { TokenReader } from "../text/token_reader.ts";
import type { NewTopic } from "./source.ts";

type Kind = "text" | "whole" | "switch" | "delimiter" | "window" | "span";

interface Property {
  readonly kind: Kind;
  readonly does: string;
  /** Only in CREATE, or only in CREATE … AS SELECT. */
  readonly only?: "create" | "query";
}

export const PROPERTIES: { readonly [name: string]: Property } = {
  KAFKA_TOPIC: { kind: "text", does: "The topic; by default the name" },
  FORMAT: { kind: "text", does: "Format of keys and values" },
  KEY_FORMAT: { kind: "text", does: "Format of keys; KAFKA by default" },
  VALUE_FORMAT: { kind: "text", does: "Format of values" },
  KEY_DELIMITER: {
    kind: "delimiter",
    does: "Delimiter of DELIMITED keys: a character, TAB or SPACE",
  },
  VALUE_DELIMITER: {
    kind: "delimiter",
    does: "Delimiter of DELIMITED values: a character, TAB or SPACE",
  },
  PARTITIONS: { kind: "whole", does: "Partition count of a new topic" },
  REPLICAS: { kind: "whole", does: "Replication factor of a new topic" },
  RETENTION_MS: {
    kind: "whole",
    does: "Retention time of a new topic",
  },
  TIMESTAMP: { kind: "text", does: "The column that holds a record's time" },
  TIMESTAMP_FORMAT: {
    kind: "text",
    does: "Java date pattern of the TIMESTAMP column, if it is a STRING",
  },
  WRAP_SINGLE_VALUE: {
    kind: "switch",
    does: "FALSE: a single value column without an object around it",
  },
  KEY_SCHEMA_ID: {
    kind: "whole",
    does: "The schema of keys, by its id in the registry",
  },
  VALUE_SCHEMA_ID: {
    kind: "whole",
    does: "The schema of values, by its id in the registry",
  },
  KEY_SCHEMA_FULL_NAME: {
    kind: "text",
    does: "The name of the keys' record or message",
  },
  VALUE_SCHEMA_FULL_NAME: {
    kind: "text",
    does: "The name of the values' record or message",
  },
  VALUE_AVRO_SCHEMA_FULL_NAME: {
    kind: "text",
    does: "An older name of VALUE_SCHEMA_FULL_NAME",
  },
  KEY_PROTOBUF_NULLABLE_REPRESENTATION: {
    kind: "text",
    does: "How NULL is encoded: OPTIONAL or WRAPPER",
  },
  VALUE_PROTOBUF_NULLABLE_REPRESENTATION: {
    kind: "text",
    does: "How NULL is encoded: OPTIONAL or WRAPPER",
  },
  WINDOW_TYPE: {
    kind: "window",
    only: "create",
    does: "TUMBLING, HOPPING or SESSION, for windowed keys",
  },
  WINDOW_SIZE: {
    kind: "span",
    only: "create",
    does: "Size of TUMBLING and HOPPING windows, such as '30 SECONDS'",
  },
};

/** Checked values: spans in milliseconds, delimiters as the character they mean. */
export interface CheckedProperties {
  text(name: string): string | null;
  number(name: string): number | null;
  has(name: string): boolean;
}

/** @throws {SqlError} Names the invalid property. */
export function checkProperties(
  properties: Properties,
  place: "create" | "query",
  at: number,
): CheckedProperties {
  const checked = new Map<string, string | number | boolean>();
  for (const [name, value] of properties) {
    const property = Object.hasOwn(PROPERTIES, name)
      ? PROPERTIES[name]
      : undefined;
    if (property === undefined) {
      const near = likelyName(name, Object.keys(PROPERTIES));
      throw new SqlError(`WITH has no ${name}${near}`, at);
    }
    if (property.only !== undefined && property.only !== place) {
      throw new SqlError(`${name} does not go with AS SELECT`, at);
    }
    checked.set(name, checkValue(name, property.kind, value, at));
  }
  if (checked.has("FORMAT")) {
    for (const name of ["KEY_FORMAT", "VALUE_FORMAT"]) {
      if (checked.has(name)) {
        throw new SqlError(
          `FORMAT stands for both sides; leave out ${name}`,
          at,
        );
      }
    }
  }
  return {
    text: (name) => checked.get(name) as string | undefined ?? null,
    number: (name) => checked.get(name) as number | undefined ?? null,
    has: (name) => checked.has(name),
  };
}

export function newTopicOf(
  properties: CheckedProperties,
  isForEver: boolean,
  at: number,
): NewTopic {
  if (isForEver && properties.has("RETENTION_MS")) {
    throw new SqlError(
      "a table without windows keeps each key for ever; leave out RETENTION_MS",
      at,
    );
  }
  return {
    partitions: properties.number("PARTITIONS"),
    replicas: properties.number("REPLICAS"),
    retentionMs: properties.number("RETENTION_MS"),
  };
}

function checkValue(
  name: string,
  kind: Kind,
  value: string | number | boolean,
  at: number,
): string | number | boolean {
  const misfit = (wanted: string) =>
    new SqlError(`${name} takes ${wanted}, not ${shown(String(value))}`, at);
  switch (kind) {
    case "text":
      if (typeof value !== "string" || value.trim() === "") {
        throw misfit("a text in quotes");
      }
      return value;
    case "whole": {
      const number = typeof value === "boolean" ? NaN : Number(value);
      if (!Number.isSafeInteger(number)) throw misfit("a whole number");
      return number;
    }
    case "switch": {
      const text = String(value).toLowerCase();
      if (text !== "true" && text !== "false") throw misfit("TRUE or FALSE");
      return text === "true";
    }
    case "delimiter": {
      const text = String(value);
      if (/^tab$/i.test(text)) return "\t";
      if (/^space$/i.test(text)) return " ";
      if ([...text].length !== 1 || text.trim() === "") {
        throw misfit("one character, TAB or SPACE");
      }
      return text;
    }
    case "window": {
      const text = String(value).toUpperCase();
      if (!["TUMBLING", "HOPPING", "SESSION"].includes(text)) {
        throw misfit("TUMBLING, HOPPING or SESSION");
      }
      return text;
    }
    case "span":
      try {
        const reader = new TokenReader(String(value));
        const ms = span(reader);
        if (reader.isAtEnd && ms > 0) return ms;
      } catch (error) {
        if (!(error instanceof SqlError)) throw error;
      }
      throw misfit("a length such as '30 SECONDS'");
  }
}
