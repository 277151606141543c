// The names of topics that were deleted and are not in the broker's image again.
//
// A broker lists a recreated topic's znode before it has read it. In between, only this
// set distinguishes that topic from one that always existed and whose znode cannot be
// read.

export class DeletedNames {
  readonly #names = new Set<string>();
  readonly #sizeMax: number;

  constructor(sizeMax: number) {
    this.#sizeMax = sizeMax;
  }

  has(name: string): boolean {
    return this.#names.has(name);
  }

  /** Beyond the limit, the oldest name is dropped. */
  deleted(name: string): void {
    this.#names.add(name);
    if (this.#names.size <= this.#sizeMax) return;
    const [oldest] = this.#names;
    this.#names.delete(oldest);
  }

  created(name: string): void {
    this.#names.delete(name);
  }
}
