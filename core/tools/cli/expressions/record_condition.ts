// Conditions on records, as accepted by `kq consume --where`:
//
//   value.order.id == 7 and not (header.source contains test or key == null)
//
//   condition = all *("or" all)
//   all       = one *("and" one)
//   one       = "not" one / "(" condition ")" / field [operator literal]
//   field     = ("key" / "value" / "header" step) *step / "partition" / "offset" / "timestamp"
//   step      = "." NAME / "[" (NUMBER / TEXT) "]"
//
// A field alone tests for its presence. A missing field matches no comparison except
// `!=`. `contains` finds a text as `--grep` does; in an array, it finds a whole item.
//
// A comparison with a key or value that cannot be read is neither true nor false, and combines as
// NULL does in SQL.

import { didYouMean } from "../../../platform/config/did_you_mean.ts";
import {
  exactJsonText,
  parseExactJson,
} from "../../../processing/schemas/exact_json.ts";
import type { Side } from "../formats/content_types.ts";
import { momentOf } from "./offset_expression.ts";
import {
  exactNumber,
  FIELDS,
  isNumberText,
  type RecordFields,
} from "../formats/record_fields.ts";
import { TextSearch } from "../formats/text_search.ts";
import { UsageError } from "../usage_error.ts";

/** Returns `null` if a comparison that decides the result cannot be made. */
export type Condition = (record: RecordFields) => boolean | null;

export interface ConditionOptions {
  /** Gets the fields whose content matters, and not only whether they are null. */
  readonly inspected?: Set<string>;
  /** Gets each path such as `value.id`, with the test of whether a record has it. */
  readonly paths?: Map<string, Condition>;
  /** The only text that a whole key or value can have if it equals a literal; `null` if its type does not say. */
  readonly spell?: (side: Side, literal: string) => string | null;
}

/** A literal's source text and its value. */
interface Literal {
  readonly text: string;
  readonly isQuoted?: boolean;
  readonly value: string | number | bigint | boolean | null;
}

type Comparison = (found: unknown, literal: Literal) => boolean;

const COMPARISONS: Readonly<Record<string, Comparison>> = {
  "<": (found, literal) => order(found, literal) < 0,
  "<=": (found, literal) => order(found, literal) <= 0,
  ">": (found, literal) => order(found, literal) > 0,
  ">=": (found, literal) => order(found, literal) >= 0,
};

const NAME = /[\p{L}\p{M}\p{N}_$@-]+/uy;
const QUOTED = /"(?:[^"\\]|\\.)*"|'[^']*'/y;
const LENGTH_MAX = 2000;
/** A decimal comma or a separator of thousands: which of them is not known. */
const NUMBER_WITH_COMMA = /^-?\d[\d.]*,[\d.,]*\d$/;

/**
 * @param inspected Gets the fields whose content matters, and not only whether they are null.
 * @param paths Gets each path such as `value.id`, with the test of whether a record has it.
 * @throws {UsageError} With what was expected, and at which position.
 */
export function parseCondition(
  text: string,
  nowMs: number,
  options: ConditionOptions = {},
): Condition {
  if (text.length > LENGTH_MAX) {
    throw new UsageError(`--where: expected ${LENGTH_MAX} characters at most`);
  }
  return new Parser(text, nowMs, options).whole();
}

export function allOf(parts: readonly Condition[]): Condition {
  return combined(parts, false);
}

/** @param decisive The result of one part that is the result of all. */
function combined(parts: readonly Condition[], decisive: boolean): Condition {
  return parts.length === 1 ? parts[0] : (record) => {
    let result: boolean | null = !decisive;
    for (const part of parts) {
      const holds = part(record);
      if (holds === decisive) return decisive;
      if (holds === null) result = null;
    }
    return result;
  };
}

function negated(condition: Condition): Condition {
  return (record) => {
    const holds = condition(record);
    return holds === null ? null : !holds;
  };
}

/** The text of a JSON object or array, with sorted fields and no spaces; `null` for any other text. */
function normalJson(text: string): string | null {
  try {
    return /^\s*[[{]/.test(text)
      ? exactJsonText(parseExactJson(text), true)
      : null;
  } catch {
    return null;
  }
}

/** Negative, 0 or positive; NaN if the two cannot be compared. A string may be compared as a number. */
function order(found: unknown, { text, value }: Literal): number {
  if (found === value) return 0;
  if (typeof found === "string" && typeof value === "string") {
    return found < value ? -1 : 1;
  }
  if (typeof value === "boolean") return found === text ? 0 : NaN;
  const number = typeof found === "string" ? exactNumber(found) : found;
  if (!isNumber(number) || !isNumber(value)) return NaN;
  return number < value ? -1 : number > value ? 1 : 0;
}

function isEqual(found: unknown, literal: Literal): boolean {
  return order(found, literal) === 0;
}

/** Equality for text, whose accents may be composed or not. */
function isEquivalentTo({ text }: Literal): Comparison {
  if (!/[\u0080-\uffff]/.test(text)) return isEqual;
  const composed = text.normalize();
  return (found) => typeof found === "string" && found.normalize() === composed;
}

function containing(literal: Literal): Comparison {
  const search = new TextSearch(literal.text);
  const isIn = (found: unknown): boolean => {
    // JSON may be nested too deeply for recursion.
    for (const open = [found]; open.length > 0;) {
      const next = open.pop();
      if (next instanceof Object) {
        for (const entry of Object.entries(next)) {
          if (!Array.isArray(next)) open.push(entry[0]);
          open.push(entry[1]);
        }
      } else if (next !== null && search.isInString(`${next}`)) return true;
    }
    return false;
  };
  const isItem = (item: unknown): boolean =>
    item instanceof Object ? isIn(item) : isEqual(item, literal) ||
      (typeof item === "string" && search.equals(item));
  return (found) => Array.isArray(found) ? found.some(isItem) : isIn(found);
}

/** Equality for identifiers: the strings "1000", "1000.0" and "1e3" are different keys. */
function isIdentical(found: unknown, literal: Literal): boolean {
  return typeof found === "string" && isNumber(literal.value)
    ? found === literal.text
    : isEqual(found, literal);
}

function isNumber(value: unknown): value is number | bigint {
  return typeof value === "number" || typeof value === "bigint";
}

class Parser {
  #position = 0;

  constructor(
    private readonly text: string,
    private readonly nowMs: number,
    private readonly options: ConditionOptions,
  ) {}

  whole(): Condition {
    const condition = this.#any();
    this.#need(/$/y, "==, !=, <, <=, >, >=, contains, and, or");
    return condition;
  }

  #any(): Condition {
    const parts = [this.#all()];
    while (this.#take(/or\b|\|\|/iy)) parts.push(this.#all());
    return combined(parts, true);
  }

  #all(): Condition {
    const parts = [this.#one()];
    while (this.#take(/and\b|&&/iy)) parts.push(this.#one());
    return allOf(parts);
  }

  #one(): Condition {
    if (this.#take(/not\b|!/iy)) return negated(this.#one());
    if (!this.#take(/\(/y)) return this.#comparison();
    const inner = this.#any();
    this.#need(/\)/y, ")");
    return inner;
  }

  #comparison(): Condition {
    const { field, path } = this.#field();
    const { inspected, paths, spell } = this.options;
    const side = field === "key" || field === "value" ? field : null;
    const operator = this.#take(/[=!<>]=|[=<>]|contains\b/iy)?.toLowerCase();
    if (path.length > 0) {
      inspected?.add(field);
      paths?.set(
        [field, ...path].join("."),
        (record) => record.atOrOmitted(field, path).length > 0,
      );
    }
    if (operator === undefined) {
      return (record) =>
        record.at(field, path).some((found) => found !== null) ||
        (side && path.length > 0 && record.isUnreadable(side) ? null : false);
    }
    const literal = this.#literal(field === "timestamp");
    if (literal.value !== null) inspected?.add(field);
    const mayBeNumber = operator in COMPARISONS ||
      (operator !== "contains" && path.length > (field === "header" ? 1 : 0));
    if (
      mayBeNumber && !literal.isQuoted && NUMBER_WITH_COMMA.test(literal.text)
    ) {
      throw new UsageError(
        `--where: ${literal.text} is not a number: write it as 1234.5, or quote it to compare text`,
      );
    }
    const fits = operator === "contains"
      ? containing(literal)
      : COMPARISONS[operator] ??
        (field === "key" || field === "header"
          ? isIdentical
          : isEquivalentTo(literal));
    const matches = (record: RecordFields) =>
      record.atOrOmitted(field, path).some((found) => fits(found, literal));
    let condition: Condition;
    if (side === null || path.length === 0 && literal.value === null) {
      condition = (record) => matches(record);
    } else if (path.length > 0) {
      condition = (record) =>
        matches(record) || (record.isUnreadable(side) ? null : false);
    } else if (operator === "contains") {
      const mayBeDigits = isNumberText(literal.text);
      condition = (record) =>
        matches(record) || (record.mayHide(side, mayBeDigits) ? null : false);
    } else {
      const isOrder = operator in COMPARISONS;
      const text = isOrder ? null : spell?.(side, literal.text) ?? null;
      const json = isOrder ? null : normalJson(literal.text);
      condition = (record) => {
        if (record.isUnreadable(side)) return null;
        if (text !== null) return record.at(side, path)[0] === text;
        if (!record.hasFields(side)) return matches(record);
        if (json !== null) {
          return normalJson(record.at(side, path)[0] as string) === json;
        }
        return record.doubts(side, "has fields") && null;
      };
    }
    return operator === "!=" ? negated(condition) : condition;
  }

  #field() {
    const name = this.#need(NAME, "a field such as value.order.id");
    const field = FIELDS.find((each) =>
      each === (name === "headers" ? "header" : name)
    );
    if (field === undefined) {
      throw new UsageError(
        `--where: a record has no field ${JSON.stringify(name)}` +
          (didYouMean(name, FIELDS) ||
            `; it has ${FIELDS.join(", ")}, and JSON fields as value.${name}`),
      );
    }
    const path: string[] = [];
    for (let step = this.#step(); step !== null; step = this.#step()) {
      path.push(step);
    }
    if (field === "header" && path.length === 0) this.#fail("header.NAME");
    return { field, path };
  }

  #step(): string | null {
    if (this.#take(/\./y)) return this.#need(NAME, "a name");
    if (!this.#take(/\[/y)) return null;
    const step = this.#quoted() ??
      this.#need(/\d+/y, "a number or a name in quotes");
    this.#need(/\]/y, "]");
    return step;
  }

  #literal(isTime: boolean): Literal {
    const quoted = this.#quoted();
    const text = quoted ??
      this.#need(/[^\s()"'&|=<>~]+/y, "a number, a word or a text in quotes");
    if (isTime) {
      return { text, value: momentOf("--where timestamp", text, this.nowMs) };
    }
    if (quoted !== null) return { text, isQuoted: true, value: text };
    const isKeyword = ["true", "false", "null"].includes(text);
    return {
      text,
      value: isKeyword ? JSON.parse(text) : exactNumber(text) ?? text,
    };
  }

  #quoted(): string | null {
    const quoted = this.#take(QUOTED);
    if (quoted === null) return null;
    try {
      return quoted[0] === "'" ? quoted.slice(1, -1) : JSON.parse(quoted);
    } catch {
      this.#position -= quoted.length;
      this.#fail("a text with the escapes of JSON");
    }
  }

  #take(pattern: RegExp): string | null {
    while (/\s/.test(this.text.charAt(this.#position))) this.#position++;
    pattern.lastIndex = this.#position;
    const found = pattern.exec(this.text)?.[0] ?? null;
    this.#position += found?.length ?? 0;
    return found;
  }

  #need(pattern: RegExp, expected: string): string {
    return this.#take(pattern) ?? this.#fail(expected);
  }

  #fail(expected: string): never {
    const rest = this.text.slice(this.#position, this.#position + 20);
    throw new UsageError(
      `--where: expected ${expected} at column ${this.#position + 1}, ` +
        `got ${rest === "" ? "the end" : JSON.stringify(rest)}`,
    );
  }
}
