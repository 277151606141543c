// Validates framed keys and values against the versions of their subject, with a cache.

import type { Clock } from "../../../platform/host/host.ts";
import { SchemaError, SchemaMismatchError } from "../errors.ts";
import { FRAME_BYTES } from "../framing.ts";
import { loadFormat, parseSchema } from "../parse_schema.ts";
import { compiledBytes } from "../schema_size.ts";
import type { ValidatorOptions } from "../schema.ts";
import type { Registry } from "./registry.ts";
import { schemaById } from "./resolve.ts";
import { isSameSource, type RegisteredSchema } from "../store.ts";
import type { TimeShare } from "./time_share.ts";

/** After this time, a schema's subjects are fetched again in the background. */
const REFRESH_MS = 30_000;
const CACHED_COUNT_MAX = 1000;
/** The memory of one state of a compiled `pattern`. */
const STATE_BYTES = 100;

/** The subject of a key or value; `recordName` gives the full name of its type. */
export type SubjectOf = (recordName: () => string) => string;

/** Whose records are validated. */
export interface Sender {
  readonly principal: string;
  /** Only on the registry's thread. */
  readonly share?: TimeShare;
}

export type FindSchema = (
  id: number,
  sender: Sender,
) => Promise<FoundSchema | null>;

export interface FoundSchema {
  readonly subjects: ReadonlySet<string>;
  /** `null` for a schema that this thread must not compile. */
  readonly source: RegisteredSchema | null;
}

/** Validation needs a schema whose source is `null`. */
export class CostlySchemaError extends Error {}

interface Compiled {
  /** `Infinity` if it was not compiled. */
  readonly compileMs: number;
  /** An estimate of the memory that it holds. */
  readonly sizeBytes: number;
  recordName(payload: Uint8Array): string;
  validate(payload: Uint8Array): void;
}

type Entry = FoundSchema & Compiled & { fetchedMs: number };

/** `null` if no subject has the schema. */
export async function findSchema(
  registry: Registry,
  id: number,
): Promise<FoundSchema | null> {
  const subjects = new Set(await registry.subjects(id));
  const source = subjects.size === 0 ? null : await schemaById(registry, id);
  return source && { subjects, source };
}

export class SubjectValidators {
  /** Least recently fetched first. */
  readonly #entries = new Map<number, Entry>();
  #sizeBytes = 0;

  constructor(
    private readonly find: FindSchema,
    private readonly clock: Clock,
    private readonly options: ValidatorOptions,
    private readonly cacheBytes: number,
  ) {}

  /**
   * Validates framed bytes whose schema id is `id`. Rejections are not cached, so a schema is
   * accepted as soon as it is registered.
   *
   * @returns A promise only if the registry must be asked first, or the sender must wait.
   * @throws {SchemaMismatchError | SchemaError} If the bytes are invalid. Any other error
   * except `CostlySchemaError` means that the registry is unavailable.
   */
  validate(
    id: number,
    bytes: Uint8Array,
    subjectOf: SubjectOf,
    sender: Sender,
  ): Promise<void> | void {
    const payload = bytes.subarray(FRAME_BYTES);
    const subjectBy = (entry: Entry) =>
      subjectOf(() => entry.recordName(payload));
    const cached = this.#entries.get(id);
    if (cached?.subjects.has(subjectBy(cached))) {
      const nowMs = this.clock.monotonicMs();
      if (nowMs - cached.fetchedMs > REFRESH_MS) {
        cached.fetchedMs = nowMs;
        // If the registry is down, the cached schema stays in use.
        this.fetch(id, sender).catch(() => {});
      }
      return step(sender, () => cached.validate(payload));
    }
    return this.fetch(id, sender).then((entry) => {
      if (entry === null) {
        throw new SchemaMismatchError(`the registry has no schema ${id}`);
      }
      const subject = subjectBy(entry);
      if (entry.subjects.has(subject)) {
        return step(sender, () => entry.validate(payload));
      }
      throw new SchemaMismatchError(
        `schema ${id} is not a version of subject ${subject}`,
      );
    });
  }

  /** Looks a schema up again, and compiles it if it is new. */
  async fetch(id: number, sender: Sender): Promise<Entry | null> {
    const found = await this.find(id, sender);
    if (found === null) {
      this.#remove(id);
      return null;
    }
    const { source } = found;
    if (source) await loadFormat(source.kind, this.options, this.clock);
    return await step(sender, () => this.#add(id, found));
  }

  #add(id: number, found: FoundSchema): Entry {
    const { source } = found;
    // An external registry that was restored may give the id to another schema.
    const known = this.#entries.get(id);
    const isKnown = source && known?.source &&
      isSameSource(known.source, source);
    const entry = {
      ...isKnown ? known : this.#compile(source),
      ...found,
      fetchedMs: this.clock.monotonicMs(),
    };
    this.#remove(id);
    for (const oldest of this.#entries.keys()) {
      if (
        this.#entries.size < CACHED_COUNT_MAX &&
        this.#sizeBytes + entry.sizeBytes <= this.cacheBytes
      ) break;
      this.#remove(oldest);
    }
    this.#entries.set(id, entry);
    this.#sizeBytes += entry.sizeBytes;
    return entry;
  }

  #remove(id: number): void {
    this.#sizeBytes -= this.#entries.get(id)?.sizeBytes ?? 0;
    this.#entries.delete(id);
  }

  /** A failure is cached too, so that each retry does not compile the schema again. */
  #compile(source: RegisteredSchema | null): Compiled {
    if (source === null) return failing(new CostlySchemaError());
    const startMs = this.clock.monotonicMs();
    try {
      const schema = parseSchema(source, { isBounded: true });
      let sizeBytes = compiledBytes(source.kind, source);
      const validate = schema.validator({
        compilePattern: (text) => {
          const pattern = this.options.compilePattern(text);
          sizeBytes += STATE_BYTES * pattern.stateCount;
          return pattern;
        },
        onCode: ({ length }) => void (sizeBytes += 2 * length),
      });
      return {
        compileMs: this.clock.monotonicMs() - startMs,
        sizeBytes,
        recordName: (payload) => schema.recordName(payload),
        validate,
      };
    } catch (cause) {
      const reason = cause instanceof RangeError
        ? "it has too many properties or alternatives in one place; split it with $ref"
        : (cause as Error).message;
      return failing(
        new SchemaError(
          `schema ${source.id} cannot be used for validation: ${reason}`,
        ),
      );
    }
  }
}

function step<T>({ share }: Sender, work: () => T): T | Promise<T> {
  return share ? share.step(work) : work();
}

/** A schema that failed to compile holds no code, and must not evict those that do. */
function failing(error: Error): Compiled {
  const fail = () => {
    throw error;
  };
  return {
    compileMs: Infinity,
    sizeBytes: 0,
    recordName: fail,
    validate: fail,
  };
}
