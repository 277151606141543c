// Validates framed keys and values against the versions of their subject, with a cache.

import type { Clock } from "../../../platform/host/host.ts";
import { SchemaError, SchemaMismatchError } from "../errors.ts";
import { FRAME_BYTES } from "../framing.ts";
import { loadFormat, parseSchema } from "../parse_schema.ts";
import type { Schema, ValidatorOptions } from "../schema.ts";
import type { Registry } from "./registry.ts";
import { schemaById } from "./resolve.ts";
import { isSameSource, type RegisteredSchema } from "../store.ts";

/** After this time, a schema's subjects are fetched again in the background. */
const REFRESH_MS = 30_000;
const CACHED_MAX = 1000;

/** The subject of a key or value; `recordName` gives the full name of its type. */
export type SubjectOf = (recordName: () => string) => string;

interface Entry {
  readonly source: RegisteredSchema;
  readonly schema: Schema;
  readonly validate: (payload: Uint8Array) => void;
  readonly subjects: ReadonlySet<string>;
  fetchedMs: number;
}

export class SubjectValidators {
  readonly #entries = new Map<number, Entry>();

  constructor(
    private readonly registry: Registry,
    private readonly clock: Clock,
    private readonly options: ValidatorOptions,
  ) {}

  /**
   * Validates framed bytes whose schema id is `id`. Rejections are not cached, so a schema is
   * accepted as soon as it is registered.
   *
   * @returns A promise only if the registry must be asked first.
   * @throws {SchemaMismatchError | SchemaError} If the bytes are invalid. Any other error means
   * that the registry is unavailable.
   */
  validate(
    id: number,
    bytes: Uint8Array,
    subjectOf: SubjectOf,
  ): Promise<void> | void {
    const payload = bytes.subarray(FRAME_BYTES);
    const subjectBy = ({ schema }: Entry) =>
      subjectOf(() => schema.recordName(payload));
    const cached = this.#entries.get(id);
    if (cached?.subjects.has(subjectBy(cached))) {
      const nowMs = this.clock.monotonicMs();
      if (nowMs - cached.fetchedMs > REFRESH_MS) {
        cached.fetchedMs = nowMs;
        // If the registry is down, the cached schema stays in use.
        this.#fetch(id).catch(() => {});
      }
      return cached.validate(payload);
    }
    return this.#fetch(id).then((entry) => {
      if (entry === null) {
        throw new SchemaMismatchError(`the registry has no schema ${id}`);
      }
      const subject = subjectBy(entry);
      if (entry.subjects.has(subject)) return entry.validate(payload);
      throw new SchemaMismatchError(
        `schema ${id} is not a version of subject ${subject}`,
      );
    });
  }

  async #fetch(id: number): Promise<Entry | null> {
    const subjects = new Set(await this.registry.subjects(id));
    const parsed = subjects.size === 0 ? null : await this.#parse(id);
    this.#entries.delete(id);
    if (parsed === null) return null;
    const [oldest] = this.#entries.keys();
    if (this.#entries.size >= CACHED_MAX) this.#entries.delete(oldest);
    const entry = { ...parsed, subjects, fetchedMs: this.clock.monotonicMs() };
    this.#entries.set(id, entry);
    return entry;
  }

  async #parse(
    id: number,
  ): Promise<Pick<Entry, "source" | "schema" | "validate"> | null> {
    const source = await schemaById(this.registry, id);
    if (source === null) return null;
    // An external registry that was restored may give the id to another schema.
    const known = this.#entries.get(id);
    if (known && isSameSource(known.source, source)) return known;
    await loadFormat(source.kind, this.clock);
    const schema = parseSchema(source);
    try {
      return { source, schema, validate: schema.validator(this.options) };
    } catch (cause) {
      const reason = cause instanceof RangeError
        ? "it has too many properties or alternatives in one place; split it with $ref"
        : (cause as Error).message;
      // The failure is cached, so that each retry does not compile the schema again.
      const validate = () => {
        throw new SchemaError(
          `schema ${id} cannot be used for validation: ${reason}`,
          { cause },
        );
      };
      return { source, schema, validate };
    }
  }
}
