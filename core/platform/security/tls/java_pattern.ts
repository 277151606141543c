// Translates a Java regular expression to a JavaScript one with the same meaning. What has
// no exact translation is an error: a rule that silently matched other subjects would give
// clients another principal, and with it other ACLs.
//
// Source: the documentation of java.util.regex.Pattern.

/** Java's POSIX classes and shorthands are ASCII only. */
const CLASSES: Readonly<Record<string, string>> = {
  Lower: "a-z",
  Upper: "A-Z",
  ASCII: "\\x00-\\x7f",
  Alpha: "a-zA-Z",
  Digit: "0-9",
  Alnum: "a-zA-Z0-9",
  Punct: "\\x21-\\x2f\\x3a-\\x40\\x5b-\\x60\\x7b-\\x7e",
  Graph: "\\x21-\\x7e",
  Print: "\\x20-\\x7e",
  Blank: " \\t",
  Cntrl: "\\x00-\\x1f\\x7f",
  XDigit: "0-9a-fA-F",
  Space: " \\t-\\r",
};
const SHORTHANDS: Readonly<Record<string, string>> = {
  d: "0-9",
  w: "a-zA-Z0-9_",
  s: CLASSES.Space,
};
const CONTROLS: Readonly<Record<string, string>> = {
  t: "\t",
  n: "\n",
  r: "\r",
  f: "\f",
  a: "\x07",
  e: "\x1b",
};
const LINE_BREAKS = "\\n\\r\\x85\\u2028\\u2029";
const END = `(?=(?:\\r\\n|[${LINE_BREAKS}])?$)`;
const ANCHORS: Readonly<Record<string, string>> = {
  "^": "^",
  "\\A": "^",
  "\\z": "$",
  "$": END,
  "\\Z": END,
};

const code = (character: string) =>
  `\\u{${character.codePointAt(0)!.toString(16)}}`;

/**
 * The source of an equivalent RegExp with the flag `v`.
 *
 * @throws {SyntaxError} If the pattern is invalid or cannot be translated.
 */
export function translateJavaPattern(pattern: string): string {
  const unquoted = pattern.replace(
    /\\Q(.*?)(?:\\E|$)|\\./gs,
    (whole, quoted?: string) =>
      quoted?.replace(/[^]/gu, (each) => code(each).replace("u", "x")) ?? whole,
  );
  return new Translator(unquoted).sequence(0);
}

class Translator {
  #ignoresCase = false;

  constructor(private rest: string) {}

  /** Up to the end of the pattern, or of the current group. */
  sequence(depth: number): string {
    let source = "";
    while (this.rest !== "" && !(depth > 0 && this.rest[0] === ")")) {
      source += this.#item(depth);
    }
    return source;
  }

  #take(pattern: RegExp): RegExpExecArray | null {
    const match = pattern.exec(this.rest);
    if (match !== null) this.rest = this.rest.slice(match[0].length);
    return match;
  }

  #unsupported(): SyntaxError {
    return new SyntaxError(
      `unsupported syntax at ${JSON.stringify(this.rest.slice(0, 12))}`,
    );
  }

  #item(depth: number): string {
    let match = this.#take(/^\(\?(-?)i\)/);
    if (match) {
      this.#ignoresCase = match[1] === "";
      return "";
    }
    if (
      (match = this.#take(
        /^\((?:\?(i:|:|<?[=!]|<[a-zA-Z][a-zA-Z\d]*>)|(?!\?))/,
      ))
    ) {
      const outer = this.#ignoresCase;
      this.#ignoresCase ||= match[1] === "i:";
      const inner = this.sequence(depth + 1);
      this.#ignoresCase = outer;
      if (depth > 50 || !this.#take(/^\)/)) throw this.#unsupported();
      return `${match[0].replace("?i:", "?:")}${inner})`;
    }
    if (/^(?:[*+?]|\{\d+,?\d*\})\+/.test(this.rest)) throw this.#unsupported();
    if ((match = this.#take(/^(?:(?:[*+?]|\{\d+,?\d*\})\??|\|)/))) {
      return match[0];
    }
    if ((match = this.#take(/^(?:[$^]|\\[AzZ])/))) return ANCHORS[match[0]];
    if (this.#take(/^\./)) return `[^${LINE_BREAKS}]`;
    if (/^[(){]/.test(this.rest)) throw this.#unsupported();
    return this.#set(false, 0);
  }

  /** A class or one character; inside a class also a range. */
  #set(isInClass: boolean, depth: number): string {
    let match = this.#take(/^\[(\^?)/);
    if (match) {
      const operands = [""];
      do {
        if (depth > 50) throw this.#unsupported();
        if (this.#take(/^&&/)) operands.push("");
        operands[operands.length - 1] += this.#set(true, depth + 1);
      } while (!this.#take(/^\]/));
      return `[${match[1]}[${operands.map((each) => `[${each}]`).join("&&")}]]`;
    }
    if ((match = this.#take(/^\\([dws])/i))) {
      const letter = match[1].toLowerCase();
      return `[${letter === match[1] ? "" : "^"}${SHORTHANDS[letter]}]`;
    }
    if ((match = this.#take(/^\\(p)(?:\{(\w+)\}|([A-Z]))/i))) {
      return this.#property(match[1], match[2] ?? match[3]);
    }
    const low = this.#character();
    const high = isInClass && this.#take(/^-(?![\][])/)
      ? this.#character()
      : low;
    const others = !this.#ignoresCase ? [] : [..."abcdefghijklmnopqrstuvwxyz"]
      .map((letter) => [letter, letter.toUpperCase()])
      .filter((pair) => pair.some((each) => low <= each && each <= high))
      .flat();
    return `[${code(low)}-${code(high)}${others.join("")}]`;
  }

  #property(sign: string, name: string): string {
    const category = /^(?:Is)?([CLMNPSZ][a-z]?)$/.exec(name)?.[1];
    const set = Object.hasOwn(CLASSES, name)
      ? CLASSES[name]
      : category && `\\p{${category}}`;
    if (
      !set || (this.#ignoresCase && /^(Lower|Upper|(Is)?L[lut])$/.test(name))
    ) {
      throw new SyntaxError(`unsupported class \\p{${name}}`);
    }
    return `[${sign === "P" ? "^" : ""}${set}]`;
  }

  #character(): string {
    const match = this.#take(
      /^(?:\\(?:x([\da-fA-F]{2})|u([\da-fA-F]{4})|x\{([\da-fA-F]{1,5})\}|([tnrfae])|([^a-zA-Z\d]))|([^\\]))/u,
    );
    if (match === null) throw this.#unsupported();
    const hex = match[1] ?? match[2] ?? match[3];
    return hex
      ? String.fromCodePoint(parseInt(hex, 16))
      : match[5] ?? match[6] ?? CONTROLS[match[4]];
  }
}
