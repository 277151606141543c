// An array that is too long to encode in one step. Its elements are encoded ahead of their
// message, a piece at a time, and the message's encoder only copies the bytes.

import { type RecordSource, Writer } from "../writer.ts";

/** A value for an array field with `mayBeEncoded`. */
export class EncodedArray<T> implements RecordSource {
  length = 0;
  sizeBytes = 0;
  readonly #pieces: Uint8Array[] = [];
  readonly #encode: (writer: Writer, element: T) => void;

  /** @param encode Writes one element in the version of the message. */
  constructor(encode: (writer: Writer, element: T) => void) {
    this.#encode = encode;
  }

  append(elements: readonly T[]): void {
    const writer = new Writer();
    for (const element of elements) this.#encode(writer, element);
    this.#pieces.push(writer.written().slice());
    this.length += elements.length;
    this.sizeBytes += writer.position;
  }

  readInto(target: Uint8Array): void {
    let position = 0;
    for (const piece of this.#pieces) {
      target.set(piece, position);
      position += piece.length;
    }
  }
}
