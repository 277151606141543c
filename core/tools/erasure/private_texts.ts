// The texts that only the selected records have, such as an address. They show a copy in any format that stores text as it is. Pure.

import {
  decodeLatin1,
  decodeUtf8Lossy,
  encodeLatin1,
  encodeUtf8,
} from "../../platform/base/bytes.ts";

const TEXT_LENGTH_MIN = 8;
const TEXTS_MAX = 200;

/** The strings of a JSON value that are long enough to tell records apart, without the names of fields; as latin1, with their quotes. */
export function textsIn(value: Uint8Array | null): string[] {
  if (value === null) return [];
  return decodeLatin1(value).matchAll(/("(?:[^"\\]|\\.)*")\s*(:?)/g)
    .filter(([, text, colon]) => colon === "" && text.length >= TEXT_LENGTH_MIN)
    .map(([, text]) => text).toArray();
}

export function latin1Of(text: string): string {
  return decodeLatin1(encodeUtf8(text));
}

/** Call `add` for all selected records, and then `dropTextsOf` for all others. */
export class PrivateTexts {
  /** How many selected records have each text. */
  readonly #counts = new Map<string, number>();
  /** The text of each stored form, with and without escapes, in latin1. */
  readonly #forms = new Map<string, string>();
  #pattern: RegExp | null = null;

  get isEmpty(): boolean {
    return this.#counts.size === 0;
  }

  /** @param json The value of a selected record, decoded if it has a schema. */
  add(json: Uint8Array | null): void {
    for (const quoted of textsIn(json)) {
      const text = unquoted(quoted);
      if (text === null) continue;
      const count = this.#counts.get(text) ?? 0;
      if (count === 0 && this.#counts.size === TEXTS_MAX) continue;
      this.#counts.set(text, count + 1);
      this.#forms.set(latin1Of(text), text).set(quoted.slice(1, -1), text)
        .set(latin1Of(JSON.stringify(text).slice(1, -1)), text);
    }
  }

  dropTextsOf(value: Uint8Array | null): void {
    for (const text of this.#textsIn(value)) {
      this.#counts.delete(text);
      this.#pattern = null;
    }
  }

  /** Of the texts in a value, the one that most selected records have. */
  find(value: Uint8Array | null): string | undefined {
    return this.#textsIn(value)
      .sort((a, b) => this.#counts.get(b)! - this.#counts.get(a)!)[0];
  }

  #textsIn(value: Uint8Array | null): string[] {
    if (value === null || this.isEmpty) return [];
    this.#pattern ??= new RegExp(
      this.#privateForms().map((form) => RegExp.escape(form)).join("|"),
    );
    const stored = decodeLatin1(value);
    if (!this.#pattern.test(stored)) return [];
    return this.#privateForms().filter((form) => stored.includes(form))
      .map((form) => this.#forms.get(form)!);
  }

  #privateForms(): string[] {
    return [...this.#forms.keys()].filter((form) =>
      this.#counts.has(this.#forms.get(form)!)
    );
  }
}

/** `null` if the quotes are only bytes of a binary value. */
function unquoted(quoted: string): string | null {
  try {
    return JSON.parse(decodeUtf8Lossy(encodeLatin1(quoted)));
  } catch {
    return null;
  }
}
