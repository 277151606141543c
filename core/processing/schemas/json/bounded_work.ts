// Bounds the work of validating one value against a JSON Schema. Otherwise `pattern` can backtrack,
// `$ref` can branch exponentially, and `uniqueItems` compares all pairs.

import type { Ajv, CodeKeywordDefinition, CodeOptions } from "ajv";
import { SchemaError, SchemaMismatchError } from "../errors.ts";
import { exactJsonText } from "../exact_json.ts";
import libraries from "../libraries.cjs";
import {
  JSON_STEPS_MIN,
  JSON_STEPS_PER_BYTE,
  PATTERN_STATES_MAX,
} from "../limits.ts";
import type { LinearPattern, ValidatorOptions } from "../schema.ts";

/** Each use costs one step for each item or member of the keyword's value. */
const COUNTED_KEYWORDS = [
  ...[
    "$ref",
    "$dynamicRef",
    "$recursiveRef",
    "allOf",
    "anyOf",
    "oneOf",
    "enum",
  ],
  ...[
    "properties",
    "required",
    "dependencies",
    "dependentSchemas",
    "dependentRequired",
  ],
];

export class BoundedWork {
  /** ajv's hook for `pattern` and `patternProperties`. */
  readonly regExp: CodeOptions["regExp"];
  /** ajv's hook for the code of each function. */
  readonly process: CodeOptions["process"];
  #stepsLeft = Infinity;

  constructor({ compilePattern, onCode }: ValidatorOptions) {
    this.process = (code) => {
      onCode?.(code);
      return code;
    };
    const patterns = new Map<string, LinearPattern>();
    let stateCount = 0;
    const regExp = (text: string) => {
      const pattern = patterns.get(text) ?? compilePattern(text);
      if (!patterns.has(text)) stateCount += pattern.stateCount;
      if (stateCount > PATTERN_STATES_MAX) {
        throw new SchemaError(
          `its patterns have more than ${PATTERN_STATES_MAX} states; use maxLength in place of long repetitions`,
        );
      }
      patterns.set(text, pattern);
      return {
        test: (value: string) => pattern.matches(value, this.spend),
        // ajv shares patterns by this text.
        toString: () => text,
      };
    };
    this.regExp = Object.assign(regExp, { code: "linearPattern" });
  }

  /** Starts the count for a value. */
  begin(sizeBytes: number): void {
    this.#stepsLeft = JSON_STEPS_MIN + JSON_STEPS_PER_BYTE * sizeBytes;
  }

  /** Makes the code that `ajv` generates count its steps. */
  install(ajv: Ajv): void {
    const { _ } = libraries.ajv
      ["draft-07"]() as unknown as typeof import("ajv");
    for (const keyword of COUNTED_KEYWORDS) {
      // Each instance of ajv has its own copy of a definition.
      const definition = ajv.getKeyword(keyword) as
        | CodeKeywordDefinition
        | false;
      if (!definition) continue;
      const { code } = definition;
      definition.code = (context, ruleType) => {
        const { gen, schema } = context;
        const count = typeof schema === "object"
          ? Object.keys(schema).length
          : 1;
        gen.code(
          _`${gen.scopeValue("keyword", { ref: this.spend })}(${count})`,
        );
        code(context, ruleType);
      };
    }
  }

  readonly spend = (count: number): void => {
    if ((this.#stepsLeft -= count) >= 0) return;
    throw new SchemaMismatchError(
      "validating it takes too many steps; simplify the schema's references and patterns",
    );
  };
}

/** Replaces ajv's `uniqueItems`, which the meta-schema also applies to every `enum`. */
export function useHashedUniqueItems(ajv: Ajv, work?: BoundedWork): void {
  ajv.removeKeyword("uniqueItems").addKeyword({
    keyword: "uniqueItems",
    type: "array",
    errors: false,
    error: { message: "must not have duplicate items" },
    validate: (isUnique: unknown, items: unknown[]) => {
      if (!isUnique) return true;
      const texts = items.map((item) => exactJsonText(item, true));
      work?.spend(texts.reduce((sum, { length }) => sum + length, 0));
      return new Set(texts).size === items.length;
    },
  });
}
