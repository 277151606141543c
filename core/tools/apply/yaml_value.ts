// Reads YAML or JSON into values that know their line. Every scalar stays the text that was
// written, so that `007`, `no` and 9223372036854775807 arrive unchanged.

import type { Alias, Document, LineCounter, Node } from "yaml";
import {
  ConfigError,
  type ConfigPosition,
} from "../../platform/config/config_error.ts";
import { didYouMean } from "../../platform/config/did_you_mean.ts";

interface Source {
  readonly name: string;
  readonly yaml: typeof import("yaml");
  readonly lines: LineCounter;
  readonly aliases: ReadonlyMap<Alias, unknown>;
  /** How many more values may be read. An alias counts each time it is used. */
  valuesLeft: number;
}

const MERGE_DEPTH_MAX = 8;
const LENGTH_MAX = 8 * 1024 * 1024;
const DEPTH_MAX = 64;
const VALUES_MAX = 1_000_000;
/** A long text counts as several values. */
const CHARACTERS_PER_VALUE = 64;

/** @throws {ConfigError} For a syntax error, with its line. */
export async function parseYaml(text: string, name: string): Promise<Value> {
  const yaml = await import("yaml");
  text = text.replaceAll(/\r\n?/g, "\n");
  checkSize(yaml, text, name);
  const lines = new yaml.LineCounter();
  const document = yaml.parseDocument(text, {
    schema: "failsafe",
    lineCounter: lines,
    prettyErrors: false,
    uniqueKeys: false,
  });
  const [error] = [...document.errors, ...document.warnings];
  if (error !== undefined) {
    const reason = error.code === "TAB_AS_INDENT"
      ? "a tab is used for indentation: use spaces"
      : error.code === "MULTIPLE_DOCS"
      ? "expected one YAML document, got several"
      : `invalid YAML or JSON: ${error.message}`;
    const { line } = lines.linePos(error.pos[0]);
    throw new ConfigError(reason, { position: { source: name, line } });
  }
  return new Value(
    {
      name,
      yaml,
      lines,
      aliases: resolveAliases(yaml, document),
      valuesLeft: VALUES_MAX,
    },
    "the file",
    document.contents,
  );
}

/** Runs the parser's first stage, which does not recurse, and measures its stack. */
function checkSize(yaml: Source["yaml"], text: string, source: string): void {
  if (text.length > LENGTH_MAX) {
    throw new ConfigError(
      `is larger than ${LENGTH_MAX} characters: split it into several files`,
      { position: { source } },
    );
  }
  if (text.length > VALUES_MAX) {
    // Unlike the parser, the lexer keeps nothing. A separator stands for a value, and so does
    // an opening bracket; they are counted apart, because one value may have both.
    let [separatorCount, bracketCount] = [0, 0];
    for (const token of new yaml.Lexer().lex(text)) {
      if (/^[-,:?]$/.test(token)) separatorCount++;
      else if (token === "[" || token === "{") bracketCount++;
      if (Math.max(separatorCount, bracketCount) <= VALUES_MAX) continue;
      throw new ConfigError(
        `has more than ${VALUES_MAX} values: split it into several files`,
        { position: { source } },
      );
    }
  }
  const parser = new yaml.Parser();
  for (const token of new yaml.Lexer().lex(text)) {
    Array.from(parser.next(token));
    if (parser.stack.length <= DEPTH_MAX) continue;
    const line = text.slice(0, parser.offset).split("\n").length;
    throw new ConfigError(`is nested more than ${DEPTH_MAX} levels deep`, {
      position: { source, line },
    });
  }
}

/** In one pass; the library searches the whole document for each alias. */
function resolveAliases(
  yaml: Source["yaml"],
  document: Document,
): Map<Alias, unknown> {
  const anchors = new Map<string, unknown>();
  const aliases = new Map<Alias, unknown>();
  yaml.visit(document, {
    Node(_key, node) {
      if (yaml.isAlias(node)) aliases.set(node, anchors.get(node.source));
      else if (node.anchor) anchors.set(node.anchor, node);
    },
  });
  return aliases;
}

/** A node of the document. Each accessor throws a `ConfigError` if it has another type. */
export class Value {
  readonly position: ConfigPosition;
  readonly #node: unknown;

  constructor(
    private readonly source: Source,
    readonly label: string,
    node: unknown,
    key: unknown = node,
  ) {
    const { line } = source.lines.linePos(
      (key as Node | null)?.range?.[0] ?? 0,
    );
    this.position = { source: source.name, line };
    this.#count(1);
    this.#node = source.yaml.isAlias(node)
      ? source.aliases.get(node) ??
        this.fail(
          `unknown alias *${node.source}; quote values that start with *`,
        )
      : node;
  }

  fail(reason: string): never {
    throw new ConfigError(`${this.label}: ${reason}`, {
      position: this.position,
    });
  }

  /** True for an unquoted `null`, `~` or nothing. */
  get isNull(): boolean {
    const node = this.#node;
    return node === null ||
      (this.source.yaml.isScalar(node) && node.type === "PLAIN" &&
        /^(|~|null)$/.test(String(node.value ?? "")));
  }

  get isMap(): boolean {
    return this.source.yaml.isMap(this.#node);
  }

  text(): string {
    const node = this.#node;
    if (this.isNull) this.fail("the value is missing");
    if (!this.source.yaml.isScalar(node)) {
      return this.fail("expected a single value");
    }
    const text = String(node.value);
    this.#count(1 + Math.floor(text.length / CHARACTERS_PER_VALUE));
    return text;
  }

  #count(values: number): void {
    this.source.valuesLeft -= values;
    if (this.source.valuesLeft < 0) {
      this.fail(
        `the file has more than ${VALUES_MAX} values with its aliases expanded`,
      );
    }
  }

  integer(min: number, max: number): number {
    const text = this.text();
    const value = /^\d+$/.test(text) ? Number(text) : NaN;
    if (value >= min && value <= max) return value;
    return this.fail(
      `expected an integer from ${min} to ${max}, got ${JSON.stringify(text)}`,
    );
  }

  list(): Value[] {
    const node = this.#node;
    return this.source.yaml.isSeq(node)
      ? node.items.map((item) => new Value(this.source, this.label, item))
      : this.fail("expected a list ([] for an empty one)");
  }

  /** A list, or a single value as a list of one. */
  oneOrMore(): Value[] {
    return this.source.yaml.isSeq(this.#node) ? this.list() : [this];
  }

  /** The entries of a mapping, including those merged with `<<`. */
  entries(depth = 0): Map<string, Value> {
    const node = this.#node;
    if (!this.source.yaml.isMap(node)) {
      return this.fail("expected `key: value` pairs");
    }
    if (depth > MERGE_DEPTH_MAX) this.fail("merges are nested too deeply");
    const own = new Map<string, Value>();
    for (const pair of node.items) {
      const key = new Value(this.source, this.label, pair.key).text();
      const value = new Value(this.source, key, pair.value, pair.key);
      const first = own.get(key)?.position.line;
      if (first !== undefined) value.fail(`duplicate of line ${first}`);
      own.set(key, value);
    }
    const bases = own.get("<<")?.oneOrMore().toReversed() ?? [];
    own.delete("<<");
    return new Map([
      ...bases.flatMap((base) => [...base.entries(depth + 1)]),
      ...own,
    ]);
  }

  /** A mapping with known keys. Keys that start with `x-` are free, for anchors. */
  fields<const K extends string>(
    keys: readonly K[],
  ): Partial<Record<K, Value>> {
    const entries = this.entries();
    for (const [key, value] of entries) {
      if (keys.includes(key as K) || key.startsWith("x-")) continue;
      value.fail(
        `unknown key${
          didYouMean(key, keys) || `; expected one of ${keys.join(", ")}`
        }`,
      );
    }
    return Object.fromEntries(entries) as Partial<Record<K, Value>>;
  }
}
