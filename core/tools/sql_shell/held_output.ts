// Holds back printed text until it is known to be correct.

import { decodeUtf8, encodeUtf8 } from "../../platform/base/bytes.ts";
import { openScratchDatabase } from "../../platform/host/node/scratch_database.ts";
import type { ScratchDatabase } from "../../platform/host/scratch_database.ts";
import type { Paper } from "./printer.ts";

/** Text beyond this length goes to a temporary file. */
const MEMORY_LENGTH_MAX = 2 ** 20;

export class HeldOutput implements Paper {
  readonly width: number;
  readonly columnWidth: number;
  readonly wraps: boolean;
  #isHeld = true;
  #text = "";
  #db: ScratchDatabase | null = null;

  constructor(readonly out: Paper) {
    ({ width: this.width, columnWidth: this.columnWidth, wraps: this.wraps } =
      out);
  }

  text(text: string): Promise<void> {
    if (!this.#isHeld) return this.out.text(text);
    this.#text += text;
    if (this.#text.length > MEMORY_LENGTH_MAX) this.#spill();
    return Promise.resolve();
  }

  #spill(): void {
    if (this.#db === null) {
      this.#db = openScratchDatabase();
      this.#db.prepare("CREATE TABLE held (text)")();
    }
    // The dot keeps a leading U+FEFF from being taken for a byte order mark.
    this.#db.prepare("INSERT INTO held VALUES (?)")([
      encodeUtf8(`.${this.#text}`),
    ]);
    this.#text = "";
  }

  /** Prints the held text. Later text is printed at once. */
  async release(): Promise<void> {
    const read = this.#db?.prepare("SELECT text FROM held WHERE rowid = ?");
    for (let id = 1n, row; (row = read?.([id])); id++) {
      await this.out.text(decodeUtf8(row[0] as Uint8Array).slice(1));
    }
    await this.out.text(this.#text);
    this.discard();
    this.#isHeld = false;
  }

  discard(): void {
    this.#db?.close();
    this.#db = null;
    this.#text = "";
  }
}
