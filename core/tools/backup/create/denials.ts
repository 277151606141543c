// Remembers which optional reads the brokers have denied. Each denied request is an audit
// event, so `--follow` would otherwise cause a change to back up in every interval.

import { isDenied } from "../../inventory/read_errors.ts";

export class Denials {
  readonly #errors = new Map<string, unknown>();
  readonly #observed = new Map<string, string>();

  /** Forgets the denials if permissions may have changed. New leaders indicate a restart, and so new super users. */
  observe(kind: "ACLs" | "leaders", state: string): void {
    if (this.#observed.get(kind) !== state) this.#errors.clear();
    this.#observed.set(kind, state);
  }

  /** @throws The error of `request`, or its earlier denial without sending it again. */
  async read<T>(what: string, request: () => Promise<T>): Promise<T> {
    if (this.#errors.has(what)) throw this.#errors.get(what);
    try {
      return await request();
    } catch (error) {
      if (isDenied(error)) this.#errors.set(what, error);
      throw error;
    }
  }
}
