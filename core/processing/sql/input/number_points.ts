// Decides whether the point in a CSV cell such as `1.000` may be a thousands separator.

const AMBIGUOUS = /^[-\u2212]?[1-9]\d{0,2}\.\d{3}$/;

/** What the fractional numbers of one column show about their notation. */
export class NumberPoints {
  hasDecimalComma = false;
  /** Whether a cell such as `0.5` proves that points are decimal points. */
  hasDecimalPoint = false;
  #firstAmbiguous: string | null = null;

  constructor(readonly path: string) {}

  add(text: string, line: number): void {
    if (/,\d+$/.test(text)) this.hasDecimalComma = true;
    else if (AMBIGUOUS.test(text)) {
      this.#firstAmbiguous ??= `${text} at ${this.path} line ${line}`;
    } else if (text.includes(".")) this.hasDecimalPoint = true;
  }

  /** The first cell that has two meanings, with its place; `null` if the column is clear. */
  get ambiguousCell(): string | null {
    return this.hasDecimalPoint ? null : this.#firstAmbiguous;
  }
}
