// Those who want to know of a partition's next change. Each is called once, at the moment
// of the change, so a watcher that its owner has abandoned costs nothing after that.

export interface Watcher {
  /** May add the watcher again, for the next change. */
  changed(): void;
}

export class Watchers {
  #watchers: Watcher[] = [];

  add(watcher: Watcher): void {
    this.#watchers.push(watcher);
  }

  delete(watcher: Watcher): void {
    const index = this.#watchers.indexOf(watcher);
    if (index >= 0) this.#watchers.splice(index, 1);
  }

  notify(): void {
    const watchers = this.#watchers;
    if (watchers.length === 0) return;
    this.#watchers = [];
    for (const watcher of watchers) watcher.changed();
  }
}
