// A schema that a client has fetched by its id. The id is looked up again while it is in use,
// because a recreated or restored registry may give it to another schema.

import type { Clock } from "../../../platform/host/host.ts";
import { isSameSource, type RegisteredSchema } from "../store.ts";
import type { Registry } from "./registry.ts";
import { schemaById } from "./resolve.ts";

/** How long a lookup holds. */
export const FRESH_MS = 5000;
/** While the registry is unavailable, a known schema stays in use, and is looked up this often. */
export const BACKOFF_MS = 60_000;
/** Records wait this long for a registry that hangs. */
const WAIT_MS = 1000;

export class CachedSchema {
  /** The last schema that had the id. It is the same object until the schema changes. */
  schema: RegisteredSchema;
  #isRegistered = true;
  #untilMs: number;
  #lookup: Promise<void> | null = null;

  /** @param subject Selects the context of the id. */
  constructor(
    private readonly registry: Registry,
    private readonly clock: Clock,
    schema: RegisteredSchema,
    private readonly subject: string | undefined,
  ) {
    this.schema = schema;
    this.#untilMs = clock.monotonicMs() + FRESH_MS;
  }

  /** Whether the last lookup found `schema` under the id, so that it may be written with it. */
  holds(schema: RegisteredSchema): boolean {
    return this.#isRegistered && this.schema === schema;
  }

  /** Looks the id up if that is due. It never fails, and is `null` if there is nothing to wait for. */
  refresh(): Promise<void> | null {
    const { clock } = this;
    if (clock.monotonicMs() < this.#untilMs) return this.#lookup;
    this.#untilMs = clock.monotonicMs() + BACKOFF_MS;
    const { promise, resolve } = Promise.withResolvers<void>();
    const cancel = clock.after(WAIT_MS, resolve);
    schemaById(this.registry, this.schema.id, this.subject)
      .then((found) => this.update(found), () => {}).then(resolve);
    return this.#lookup = promise.then(() => {
      cancel();
      this.#lookup = null;
    });
  }

  /** Takes the result of a lookup. */
  update(found: RegisteredSchema | null): void {
    this.#untilMs = this.clock.monotonicMs() + FRESH_MS;
    this.#isRegistered = found !== null;
    if (found !== null && !isSameSource(found, this.schema)) {
      this.schema = found;
    }
  }
}
