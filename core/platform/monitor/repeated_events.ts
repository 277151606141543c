// Decides which events a server logs: a repeated event once a minute, and only a few of
// one kind and host in a second. The logger's rate limit is then left for other clients.

import { encodeUtf8 } from "../base/bytes.ts";
import { crc32c } from "../base/crc32c.ts";
import { type ClusterEvent, EVENT_KINDS } from "../base/event_kinds.ts";
import { repeatKey } from "../base/events.ts";
import { MINUTE_MS, SECOND_MS } from "../base/units.ts";

const ENTRIES_MAX = 1000;
const LINES_PER_SOURCE_MAX = 10;

export class RepeatedEvents {
  /** By a hash of the repeat key, which keeps the entries small. Oldest first. */
  readonly #logged = new Map<number, { atMs: number; heldCount: number }>();
  /** The lines of the current second, by kind and host. */
  readonly #lineCounts = new Map<string, number>();
  #secondEndMs = -Infinity;

  /** @returns How many events a line stands for now; 0 if the event is not to be logged. */
  admit(event: ClusterEvent, nowMs: number): number {
    if (EVENT_KINDS[event.kind].isStateChange) return 1;
    const key = crc32c(encodeUtf8(repeatKey(event)));
    const before = this.#logged.get(key);
    if (
      nowMs - (before?.atMs ?? -Infinity) < MINUTE_MS ||
      !this.#takeLine(event, nowMs)
    ) {
      if (before !== undefined) before.heldCount++;
      return 0;
    }
    this.#logged.delete(key);
    this.#logged.set(key, { atMs: nowMs, heldCount: 0 });
    if (this.#logged.size > ENTRIES_MAX) {
      this.#logged.delete(this.#logged.keys().next().value!);
    }
    return 1 + (before?.heldCount ?? 0);
  }

  #takeLine({ kind, client }: ClusterEvent, nowMs: number): boolean {
    if (client === undefined) return true;
    if (nowMs >= this.#secondEndMs || this.#lineCounts.size >= ENTRIES_MAX) {
      this.#secondEndMs = nowMs + SECOND_MS;
      this.#lineCounts.clear();
    }
    const source = `${kind} ${client.host}`;
    const count = (this.#lineCounts.get(source) ?? 0) + 1;
    this.#lineCounts.set(source, count);
    return count <= LINES_PER_SOURCE_MAX;
  }
}
