// The pages of memory in which records wait for a file or a command. They are reused, so that the
// memory does not depend on when garbage is collected.

import { KIB } from "../../platform/base/units.ts";

export const PAGE_BYTES = 32 * KIB;
/** Each allocation is work for the garbage collector, so pages are cut from larger ones. */
const PAGES_PER_ALLOCATION = 64;

export class PagePool {
  readonly #spare: Uint8Array[] = [];

  take(): Uint8Array {
    if (this.#spare.length === 0) {
      const memory = new ArrayBuffer(PAGES_PER_ALLOCATION * PAGE_BYTES);
      for (let at = memory.byteLength; (at -= PAGE_BYTES) >= 0;) {
        this.#spare.push(new Uint8Array(memory, at, PAGE_BYTES));
      }
    }
    return this.#spare.pop()!;
  }

  give(page: Uint8Array): void {
    this.#spare.push(page);
  }
}
