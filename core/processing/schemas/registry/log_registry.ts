// A schema registry on a log. Every operation first reads the log to its end, so that all
// instances on one `_schemas` topic give the same responses.

import { Serial } from "../../../platform/base/serial.ts";
import type { Clock } from "../../../platform/host/host.ts";
import type { JsonMap } from "../exact_json.ts";
import type { Registry, SchemaJson, SchemaVersion } from "./registry.ts";
import {
  compatibilityMessages,
  findSame,
  parseWithReferences,
  RegistryError,
} from "./registry_rules.ts";
import { guidOf, RegistryState, type StoredVersion } from "./registry_state.ts";

export interface SchemaLog {
  /**
   * The keys and values that were appended since the previous call. `"reset"` means
   * that the topic was deleted, so that the earlier entries no longer apply.
   */
  readNew(): AsyncIterable<readonly [JsonMap | null, JsonMap | null] | "reset">;
  append(key: object, value: object | null): Promise<void>;
}

interface Registration {
  /** Only in the mode IMPORT. */
  readonly id?: number;
  readonly version?: number;
  readonly normalizes?: boolean;
  /** False for the schemas that SQL generates. */
  readonly isStrict?: boolean;
}

export class LogRegistry implements Registry {
  readonly #state = new RegistryState();
  readonly #turns = new Serial();

  /** @param defaultLevel The compatibility level until one is set. */
  constructor(
    private readonly log: SchemaLog,
    readonly clock: Clock,
    private readonly defaultLevel: string,
  ) {}

  /** Runs `use` on the current state, with no other operation of this instance in between. */
  withState<T>(use: (state: RegistryState) => T | Promise<T>): Promise<T> {
    return this.#turns.run(async () => {
      await this.#catchUp();
      return await use(this.#state);
    });
  }

  async byId(id: number): Promise<SchemaJson | null> {
    return this.#state.byId(id) ??
      await this.withState((state) => state.byId(id));
  }

  version(
    subject: string,
    version: number | "latest",
  ): Promise<SchemaVersion | null> {
    return this.withState((state) =>
      version === "latest"
        ? state.versions(subject).at(-1) ?? null
        : state.version(subject, version)
    );
  }

  ids(subject: string): Promise<number[]> {
    return this.withState((state) =>
      state.versions(subject).map(({ id }) => id)
    );
  }

  subjects(id: number): Promise<string[]> {
    return this.withState((state) =>
      state.versions(null).filter((each) => each.id === id).map((each) =>
        each.subject
      )
    );
  }

  register(subject: string, schema: SchemaJson): Promise<number> {
    return this.withState(async () => (await this.add(subject, schema, {})).id);
  }

  /** Keeps the versions that other schemas reference readable, because it only marks them. */
  remove(subject: string): Promise<void> {
    return this.withState((state) =>
      this.delete(state.versions(subject), false)
    );
  }

  // The methods below must run inside `withState`.

  configOf(subject: string | null): JsonMap & { compatibilityLevel: string } {
    const { configs } = this.#state;
    const set = [null, subject].flatMap((each) =>
      Object.entries(configs.get(each) ?? {})
    )
      .filter(([name, value]) => name !== "subject" && value !== null);
    return {
      compatibilityLevel: this.defaultLevel,
      ...Object.fromEntries(set),
    };
  }

  modeOf(subject: string | null): string {
    const { modes } = this.#state;
    const global = modes.get(null) ?? "READWRITE";
    return global === "READONLY_OVERRIDE"
      ? global
      : modes.get(subject) ?? global;
  }

  checkWritable(subject: string | null): void {
    if (!this.modeOf(subject).startsWith("READONLY")) return;
    throw new RegistryError(
      42205,
      `${
        subject === null ? "the registry" : `subject ${subject}`
      } is in read-only mode`,
    );
  }

  async add(
    subject: string,
    json: SchemaJson,
    options: Registration,
  ): Promise<StoredVersion> {
    const state = this.#state;
    const normalizes = options.normalizes ||
      this.configOf(subject).normalize === true;
    /** A version whose record lost the race for its id, and is still the last one of its key. */
    let lost: StoredVersion | null = null;
    while (true) {
      const known = await findSame(
        state,
        state.versions(subject),
        json,
        normalizes,
        this.clock,
      );
      if (known !== undefined && known.id === (options.id ?? known.id)) {
        return known;
      }
      try {
        await this.#checkNew(subject, json, options);
      } catch (error) {
        if (lost !== null) await this.#store(lost);
        throw error;
      }
      const id = options.id ??
        state.versions(null, true).findLast((each) =>
          guidOf(each) === guidOf(json)
        )?.id ??
        state.lastId + 1;
      const version = options.version ??
        (state.versions(subject, true).at(-1)?.version ?? 0) + 1;
      await this.#store({ subject, version, id, ...json, deleted: false });
      const winner = state.version(subject, version);
      if (winner?.id === id && guidOf(winner) === guidOf(json)) return winner;
      // Another instance was first. Compaction keeps a key's last record, which must not be the
      // loser. If the version is still free, the retry overwrites it. If the retry is rejected, a
      // deleted version does: a tombstone could delete one that a third instance registers meanwhile.
      if (winner !== null) await this.#store(winner);
      lost = winner === null
        ? { ...state.byId(id)!, subject, version, deleted: true }
        : null;
    }
  }

  async #checkNew(
    subject: string,
    json: SchemaJson,
    { id, version, isStrict = false }: Registration,
  ): Promise<void> {
    const state = this.#state;
    this.checkWritable(subject);
    if (this.modeOf(subject) === "IMPORT") {
      if (id === undefined) {
        throw new RegistryError(
          42205,
          `subject ${subject} is in import mode, which requires an id`,
        );
      }
      parseWithReferences(state, json, false);
      const owner = state.byId(id);
      if (owner !== null && guidOf(owner) !== guidOf(json)) {
        throw new RegistryError(42205, `id ${id} belongs to another schema`);
      }
      if (version === undefined || state.version(subject, version) === null) {
        return;
      }
      throw new RegistryError(
        42205,
        `subject ${subject} already has a version ${version}`,
      );
    }
    if (id !== undefined || version !== undefined) {
      throw new RegistryError(
        42205,
        `subject ${subject} is not in import mode, so it does not accept an id or a version`,
      );
    }
    const level = this.configOf(subject).compatibilityLevel;
    const schema = parseWithReferences(state, json, isStrict);
    const messages = await compatibilityMessages(
      state,
      schema,
      state.versions(subject),
      level,
      this.clock,
    );
    if (messages.length === 0) return;
    throw new RegistryError(
      40900,
      `the schema is not ${level} compatible with subject ${subject}: ${
        messages.slice(0, 5).join("; ")
      }`,
    );
  }

  async delete(
    versions: readonly StoredVersion[],
    isPermanent: boolean,
  ): Promise<void> {
    for (const { subject } of versions) this.checkWritable(subject);
    // Compaction removes the deleted records. This one remains, so that no id is used again.
    if (isPermanent) {
      await this.write({ keytype: "NOOP", magic: 0 }, {
        id: this.#state.lastId,
      });
    }
    for (const stored of versions) {
      await this.write(
        keyOf(stored),
        isPermanent ? null : { ...stored, deleted: true },
      );
    }
  }

  async write(key: object, value: object | null): Promise<void> {
    await this.log.append(key, value);
    await this.#catchUp();
  }

  #store(stored: StoredVersion): Promise<void> {
    return this.write(keyOf(stored), stored);
  }

  async #catchUp(): Promise<void> {
    for await (const entry of this.log.readNew()) {
      if (entry === "reset") this.#state.clear();
      else this.#state.apply(...entry);
    }
  }
}

function keyOf({ subject, version }: StoredVersion): object {
  return { keytype: "SCHEMA", subject, version, magic: 1 };
}
