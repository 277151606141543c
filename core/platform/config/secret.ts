// A string that must never appear on a screen, in a log or in a response.

/** A password or key: prints as `[hidden]` wherever it is shown by mistake. */
export class Secret {
  readonly #text: string;
  constructor(text: string) {
    this.#text = text;
  }
  /** The text itself, for the one place that needs it. */
  reveal(): string {
    return this.#text;
  }
  /** Returns `[hidden]`. */
  toString(): string {
    return "[hidden]";
  }
  /** Makes `JSON.stringify` write `[hidden]`. */
  toJSON(): string {
    return "[hidden]";
  }
  /** Makes Deno's `console.log` print `[hidden]`. */
  [Symbol.for("Deno.customInspect")](): string {
    return "[hidden]";
  }
}
