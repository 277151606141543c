// Values that pull queries need from the cluster, but that must neither slow nor fail them.

import { withDeadline } from "../../../platform/host/deadline.ts";
import type { Clock } from "../../../platform/host/host.ts";

const FRESH_MS = 1000;
const WAIT_MS = 2000;

interface Entry<T> {
  value: Promise<T>;
  /** `Infinity` while a request is in flight. */
  freshUntilMs: number;
}

export class RecentValues<T> {
  readonly #entries = new Map<string, Entry<T>>();

  /** @param unknown The value until a request has succeeded. */
  constructor(
    private readonly clock: Clock,
    private readonly unknown: T,
  ) {}

  /** The previous value if `read` fails or is slow. */
  get(key: string, read: () => Promise<T>): Promise<T> {
    const { clock } = this;
    const known = this.#entries.get(key);
    if (known && clock.monotonicMs() < known.freshUntilMs) return known.value;
    const previous = known?.value ?? this.unknown;
    const request: Promise<T> = read().catch(() => previous).finally(
      () => {
        entry.value = request;
        entry.freshUntilMs = clock.monotonicMs() + FRESH_MS;
      },
    );
    const entry: Entry<T> = {
      value: withDeadline(clock, WAIT_MS, request, () => undefined).then((
        value,
      ) => value === undefined ? previous : value),
      freshUntilMs: Infinity,
    };
    this.#entries.set(key, entry);
    return entry.value;
  }

  delete(key: string): void {
    this.#entries.delete(key);
  }
}
