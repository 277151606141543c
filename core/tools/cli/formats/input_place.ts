// The position in the input that an error names.

/** Counts lines or records. It becomes text, such as `line 3`, only for a message. */
export class InputPlace {
  number = 0;

  constructor(readonly unit: "line" | "row" | "record" | "tombstone") {}

  toString(number: number = this.number): string {
    return this.unit === "tombstone"
      ? "the tombstone"
      : `${this.unit} ${number}`;
  }
}

export type Place = InputPlace | string;
