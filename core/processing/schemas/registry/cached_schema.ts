// A schema that a client has fetched by its id. The id is looked up again while it is in use,
// because a recreated or restored registry may give it to another schema.

import type { Clock } from "../../../platform/host/host.ts";
import { isSameSource, type RegisteredSchema } from "../store.ts";
import type { Registry } from "./registry.ts";
import { schemaById } from "./resolve.ts";

/** How long a lookup holds. */
export const FRESH_MS = 5000;
/** How long records wait for a lookup before they go on with the known schema. */
const WAIT_MS = { usual: 5000, afterFailure: 500 };

export class CachedSchema {
  /** The last schema that had the id. It is the same object until the schema changes. */
  schema: RegisteredSchema;
  #isRegistered = true;
  #hasFailed = false;
  /** `Infinity` while a lookup is in flight. */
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
    this.#untilMs = Infinity;
    let cancel = () => {};
    const promise = new Promise<void>((resolve) => {
      cancel = clock.after(
        this.#hasFailed ? WAIT_MS.afterFailure : WAIT_MS.usual,
        resolve,
      );
      schemaById(this.registry, this.schema.id, this.subject)
        .then((found) => this.update(found), () => {
          this.#hasFailed = true;
          this.#untilMs = clock.monotonicMs() + FRESH_MS;
        }).then(resolve);
    });
    return this.#lookup = promise.then(() => {
      cancel();
      this.#lookup = null;
    });
  }

  /** Takes the result of a lookup. */
  update(found: RegisteredSchema | null): void {
    this.#untilMs = this.clock.monotonicMs() + FRESH_MS;
    this.#hasFailed = false;
    this.#isRegistered = found !== null;
    if (found !== null && !isSameSource(found, this.schema)) {
      this.schema = found;
    }
  }
}
