// A queue that takes turns among owners, so that one owner's backlog delays no other.

export class FairQueue<T extends { readonly owner: unknown }> {
  length = 0;
  /** In the order of their turns. No list is empty. */
  readonly #byOwner = new Map<unknown, T[]>();

  push(item: T): void {
    const items = this.#byOwner.get(item.owner);
    if (items === undefined) this.#byOwner.set(item.owner, [item]);
    else items.push(item);
    this.length++;
  }

  /** The item that `shift` takes next. */
  peek(): T | undefined {
    return this.#byOwner.values().next().value?.[0];
  }

  shift(): T | undefined {
    const items = this.#byOwner.values().next().value;
    if (items === undefined) return undefined;
    const item = items.shift()!;
    this.#byOwner.delete(item.owner);
    if (items.length > 0) this.#byOwner.set(item.owner, items);
    this.length--;
    return item;
  }
}
