// The newest value of each key of a topic, in a temporary file, so that memory stays flat.

import type { Admin } from "../../client/admin.ts";
import { recordsOfTopic } from "../../client/batches/fetch_batches.ts";
import { decodeUtf8Lossy } from "../../platform/base/bytes.ts";
import { openScratchDatabase } from "../../platform/host/node/scratch_database.ts";
import type { ScratchDatabase } from "../../platform/host/scratch_database.ts";
import { requireStable } from "./state.ts";

/** What to keep of a value; `null` to forget its key. */
export type Keep = (value: string) => string | null;

type Statement = ReturnType<ScratchDatabase["prepare"]>;

export class TopicRows {
  readonly #keep: Keep;
  /** `null` until there is a row. */
  #file: {
    database: ScratchDatabase;
    put: Statement;
    get: Statement;
    take: Statement;
    next: Statement;
  } | null = null;

  /** Reads a topic in which the caller has no open transaction. */
  static async read(
    admin: Admin,
    topic: string,
    keep: Keep,
  ): Promise<TopicRows> {
    const rows = new TopicRows(keep);
    try {
      await requireStable(admin, topic);
      for await (const { key, value } of recordsOfTopic(admin, topic)) {
        if (key !== null) {
          rows.put(decodeUtf8Lossy(key), value && decodeUtf8Lossy(value));
        }
      }
      return rows;
    } catch (error) {
      rows.close();
      throw error;
    }
  }

  private constructor(keep: Keep) {
    this.#keep = keep;
  }

  put(key: string, value: string | null): void {
    const kept = value === null ? null : this.#keep(value);
    if (kept === null) return void this.take(key);
    if (this.#file === null) {
      const database = openScratchDatabase();
      database.prepare(
        "create table rows (key text not null unique, value text not null)",
      )();
      this.#file = {
        database,
        put: database.prepare(
          "insert into rows values (?1, ?2) on conflict (key) do update set value = ?2",
        ),
        get: database.prepare("select value from rows where key = ?"),
        take: database.prepare(
          "delete from rows where key = ? returning value",
        ),
        next: database.prepare(
          "select rowid, key from rows where rowid > ? order by rowid limit 1",
        ),
      };
    }
    this.#file.put([key, kept]);
  }

  get(key: string): string | null {
    return this.#file?.get([key])?.[0] as string ?? null;
  }

  /** Removes a key, and returns what was kept for it. */
  take(key: string): string | null {
    return this.#file?.take([key])?.[0] as string ?? null;
  }

  *keys(): Generator<string, void> {
    for (
      let row = this.#file?.next([0n]);
      row;
      row = this.#file!.next([row[0]])
    ) yield row[1] as string;
  }

  close(): void {
    this.#file?.database.close();
    this.#file = null;
  }
}
