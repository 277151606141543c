// The JSON documents in an export's folder `.kq/`. Several members write them, and the store has no
// conditional writes, so no document is ever replaced. A reader merges all documents of a kind. A
// writer adds one that includes those it has read, and then deletes them.

import {
  decodeUtf8,
  encodeHex,
  encodeUtf8,
} from "../../platform/base/bytes.ts";
import type { Host } from "../../platform/host/host.ts";
import {
  isNotFound,
  type ObjectStore,
} from "../../platform/objects/object_store.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { ExitError } from "../cli/usage_error.ts";

const FOLDER = ".kq/";
const VERSION = 1;
const SEQUENCE_DIGITS = 12;

export class StateFiles<T extends object> {
  readonly #prefix: string;
  #sequence = 0;

  constructor(
    private readonly host: Host,
    private readonly store: ObjectStore,
    kind: string,
  ) {
    this.#prefix = `${FOLDER}${kind}-`;
  }

  /** @returns The documents by name, oldest first. */
  async read(): Promise<Map<string, T>> {
    const documents = new Map<string, T>();
    for (const { key } of await Array.fromAsync(this.store.list(FOLDER))) {
      if (!key.startsWith(this.#prefix)) continue;
      try {
        documents.set(key, this.#parse(key, await this.store.get(key)));
      } catch (error) {
        // Another member has written a newer document.
        if (isNotFound(error)) return await this.read();
        throw error;
      }
      this.#sequence = Math.max(
        this.#sequence,
        parseInt(key.slice(this.#prefix.length)) || 0,
      );
    }
    return documents;
  }

  /** A name that sorts after all that this object has read or named. */
  nextName(): string {
    const sequence = String(++this.#sequence).padStart(SEQUENCE_DIGITS, "0");
    return `${this.#prefix}${sequence}-${encodeHex(this.host.randomBytes(8))}`;
  }

  write(name: string, document: T): Promise<void> {
    const text = JSON.stringify({ version: VERSION, ...document });
    return this.store.put(name, encodeUtf8(`${text}\n`));
  }

  async delete(names: Iterable<string>): Promise<void> {
    for (const name of names) await this.store.delete(name);
  }

  #parse(name: string, bytes: Uint8Array): T {
    let problem = "it is corrupt; restore it, or use another folder";
    try {
      const document = JSON.parse(decodeUtf8(bytes));
      if (document.version === VERSION) return document;
      if (document.version > VERSION) {
        problem = "a newer kq wrote it; upgrade kq";
      }
    } catch {
      // Reported below.
    }
    throw new ExitError(
      ExitCode.FAILED,
      `cannot read ${this.store.url}/${name}: ${problem}`,
    );
  }
}
