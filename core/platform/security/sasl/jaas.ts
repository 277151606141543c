// Parses JAAS configs. They are only data: a class name just selects one of kq's own
// authentication mechanisms, and no code is loaded.
//
//   line    = CLASS FLAG *(KEY "=" VALUE) ";"
//   section = NAME "{" *line "}" ";"
//
// Source: the documentation of Java's `javax.security.auth.login.Configuration`;
// Apache Kafka's documentation, "Security: JAAS configuration".

import { ConfigError } from "../../config/config_error.ts";

/** One login module and its options. */
export interface JaasEntry {
  /** The Java class, such as `org.apache.kafka.common.security.plain.PlainLoginModule`. */
  readonly module: string;
  /** Option values by name; may contain passwords. */
  readonly options: ReadonlyMap<string, string>;
}

const FLAGS = ["required", "requisite", "sufficient", "optional"];
const ESCAPES: { readonly [letter: string]: string } = {
  n: "\n",
  r: "\r",
  t: "\t",
  b: "\b",
  f: "\f",
  a: "\x07",
  v: "\v",
};

/**
 * Reads the value of `sasl.jaas.config`.
 *
 * @param key Its name in errors, which never show the text because it contains passwords.
 * @throws {ConfigError} If it is not of this form.
 */
export function parseJaasLine(text: string, key: string): JaasEntry {
  const tokens = new Tokens(text, key);
  const entry = readEntry(tokens);
  if (tokens.peek() !== null) {
    throw tokens.expected("one login module that ends in ;");
  }
  return entry;
}

/**
 * Reads a file of sections, such as `KafkaServer { … };`.
 *
 * @throws {ConfigError} If it is not of this form.
 */
export function parseJaasFile(
  text: string,
  path: string,
): ReadonlyMap<string, readonly JaasEntry[]> {
  const tokens = new Tokens(text, path);
  const sections = new Map<string, JaasEntry[]>();
  while (tokens.peek() !== null) {
    const name = tokens.word("a section's name");
    tokens.sign("{");
    const entries: JaasEntry[] = [];
    while (tokens.peek()?.sign !== "}") entries.push(readEntry(tokens));
    tokens.sign("}");
    tokens.sign(";");
    sections.set(name, entries);
  }
  return sections;
}

/** An entry as the value of `sasl.jaas.config`. */
export function jaasLine({ module, options }: JaasEntry): string {
  const pairs = [...options].map(([key, text]) =>
    `${key}="${text.replaceAll(/[\\"]/g, "\\$&")}"`
  );
  return `${[module, "required", ...pairs].join(" ")};`;
}

function readEntry(tokens: Tokens): JaasEntry {
  const module = tokens.word("the class of a login module");
  const flag = tokens.word(FLAGS.join(", "));
  if (!FLAGS.includes(flag.toLowerCase())) {
    throw tokens.expected(`one of ${FLAGS.join(", ")} after ${module}`);
  }
  const options = new Map<string, string>();
  while (tokens.peek()?.sign !== ";") {
    const key = tokens.word("KEY=VALUE, or ; at the end");
    tokens.sign("=");
    options.set(key, tokens.word(`a value of ${key}`));
  }
  tokens.sign(";");
  return { module, options };
}

interface Token {
  /** `null` for a word. */
  readonly sign: string | null;
  readonly text: string;
}

/** Words, quoted strings and punctuation, without whitespace and comments. */
class Tokens {
  readonly #name: string;
  readonly #tokens: readonly Token[];
  #position = 0;

  constructor(text: string, name: string) {
    this.#name = name;
    const tokens: Token[] = [];
    const pattern =
      /\s+|\/\/[^\r\n]*|#[^\r\n]*|\/\*[^]*?\*\/|([={};])|"((?:[^"\\]|\\[^])*)"|'((?:[^'\\]|\\[^])*)'|((?:[^\s={};"'/#]|\/(?![/*]))+)|([^])/g;
    for (
      const [, sign, double, single, word, stray] of this.#matches(
        text,
        pattern,
      )
    ) {
      const quoted = double ?? single;
      if (sign !== undefined) tokens.push({ sign, text: sign });
      else if (quoted !== undefined) {
        tokens.push({ sign: null, text: unescaped(quoted) });
      } else if (word !== undefined) tokens.push({ sign: null, text: word });
      else if (stray !== undefined) {
        throw this.expected("a quote to be closed");
      }
    }
    this.#tokens = tokens;
  }

  *#matches(text: string, pattern: RegExp): Iterable<RegExpExecArray> {
    try {
      yield* text.matchAll(pattern);
    } catch (error) {
      // The matcher's stack has overflowed.
      if (!(error instanceof RangeError)) throw error;
      throw this.expected(
        "a JAAS config, but one word or value has several megabytes",
      );
    }
  }

  peek(): Token | null {
    return this.#tokens[this.#position] ?? null;
  }

  word(what: string): string {
    const token = this.peek();
    if (token === null || token.sign !== null) throw this.expected(what);
    this.#position++;
    return token.text;
  }

  sign(sign: string): void {
    if (this.peek()?.sign !== sign) throw this.expected(sign);
    this.#position++;
  }

  expected(what: string): ConfigError {
    return new ConfigError(
      `${this.#name}: expected ${what} (form: CLASS required KEY="VALUE" …;)`,
      { key: this.#name },
    );
  }
}

function unescaped(text: string): string {
  return text.replace(
    /\\(?:([0-3]?[0-7]{1,2})|([^]))/g,
    (_, octal: string | undefined, letter: string) =>
      octal === undefined
        ? ESCAPES[letter] ?? letter
        : String.fromCharCode(parseInt(octal, 8)),
  );
}
