// Keeps exactly the catalog's persistent queries running.

import { storedKeyId } from "../cluster/stored_keys.ts";
import { scopeOf, type SqlContext } from "../engine/apply.ts";
import type { Catalog, PersistentQuery } from "../engine/catalog.ts";
import { dropLines, faultLines } from "../engine/misfits.ts";
import { DROP_REASONS, type Drops, type Scope } from "../plan/scope.ts";
import type { SettingTexts } from "../plan/settings.ts";
import { QuerySchemas } from "../registry/query_schemas.ts";
import type { Schemas } from "../registry/schemas.ts";
import type { Command } from "./command_records.ts";
import { NOTE_MS, ProcessingLog } from "./processing_log.ts";
import { sourcesOf } from "../plan/query_plan.ts";
import type { Source } from "../plan/source.ts";
import { type QueryState, queryState } from "./query_state.ts";
import { groupOfQuery, type ServerWorld } from "./world.ts";

/** The owner of the catalog. */
interface Keeper {
  readonly world: ServerWorld;
  readonly schemas: Schemas;
  readonly sqlContext: SqlContext;
  catalogFor(settings: SettingTexts): Catalog;
  commandOf(query: PersistentQuery): Command;
}

export class PersistentQueries {
  readonly log: ProcessingLog;
  readonly #engine: Keeper;
  readonly #known = new Map<
    string,
    { readonly query: PersistentQuery; readonly scope: Scope }
  >();
  readonly #logged = new WeakMap<Scope, { count: number; atMs: number }>();

  constructor(engine: Keeper) {
    this.#engine = engine;
    this.log = new ProcessingLog(engine.world);
  }

  async follow(wanted: ReadonlyMap<string, PersistentQuery>): Promise<void> {
    const { runner } = this.#engine.world;
    for (const [id, { query }] of this.#known) {
      if (wanted.get(id) === query) continue;
      this.#known.delete(id);
      await runner.stop(id);
      if (!wanted.has(id)) await runner.clean(id);
    }
    for (const query of wanted.values()) {
      if (!this.#known.has(query.id)) await this.#start(query);
    }
  }

  /** Logs the rows that queries drop before the streams library sees them, at most once a minute. */
  logDrops(): void {
    const { clock, note } = this.#engine.world;
    const nowMs = clock.monotonicMs(), reason = DROP_REASONS.nullGroupKey;
    for (const [id, { scope }] of this.#known) {
      const count = scope.drops?.get(reason) ?? 0;
      const last = this.#logged.get(scope) ?? { count: 0, atMs: -Infinity };
      if (count === last.count || nowMs - last.atMs < NOTE_MS) continue;
      this.#logged.set(scope, { count, atMs: nowMs });
      note(`${id}: ${dropLines(new Map([[reason, count - last.count]]))}`);
    }
  }

  async #start(query: PersistentQuery): Promise<void> {
    const { world } = this.#engine;
    const { id } = query;
    const { settings, starts } = this.#engine.commandOf(query);
    const scope = this.scopeFor(id, settings);
    this.#known.set(id, { query, scope });
    if (query.isPaused) return;
    const schemas = new QuerySchemas(
      this.#engine.schemas,
      query,
      (topics) =>
        storedKeyId(world.cluster, groupOfQuery(world.serviceId, id), topics),
    );
    await world.runner.start({
      id,
      scope,
      settings,
      starts,
      state: this.#storedState(query),
      prepare: () => schemas.prepare(),
      beforeRecords: (topic, records) => schemas.beforeRecords(topic, records),
    });
  }

  /** With its own failure counts; failures are also logged. */
  scopeFor(id: string, settings: SettingTexts): Scope {
    return {
      ...scopeOf(this.#engine.catalogFor(settings), this.#engine.sqlContext),
      ...this.log.faultsOf(id),
      drops: new Map(),
    };
  }

  stateOf({ id, isPaused }: PersistentQuery): "RUNNING" | "PAUSED" | "ERROR" {
    if (isPaused) return "PAUSED";
    return this.#engine.world.runner.failureOf(id) === null
      ? "RUNNING"
      : "ERROR";
  }

  /** Where the query of a table keeps its rows; `null` if only the table's topic has them. */
  storedStateOf(table: Source, catalog: Catalog): QueryState | null {
    const [query] = writersOf(table, catalog);
    return query === undefined ? null : this.#storedState(query);
  }

  #storedState(query: PersistentQuery): QueryState | null {
    const { runner, serviceId } = this.#engine.world;
    if (!runner.hasStateTopics) return null;
    const { hasRowsTopic } = this.#engine.commandOf(query);
    return queryState(query, groupOfQuery(serviceId, query.id), hasRowsTopic);
  }

  /** Why sources are not being updated, by their own queries or by those that feed them. */
  stalenessOf(sources: readonly Source[], catalog: Catalog): string | null {
    const reasons: string[] = [];
    const names = new Set(sources.map(({ name }) => name));
    for (const name of names) {
      const source = catalog.source(name, 0);
      const writers = writersOf(source, catalog);
      if (writers.length === 0 && source.isQueried && source.what === "TABLE") {
        reasons.push(`the query of ${name} was terminated`);
      }
      for (const query of writers) {
        const { id, plan } = query, state = this.stateOf(query);
        if (state === "PAUSED") {
          reasons.push(`query ${id} is paused (RESUME ${id} continues it)`);
        }
        if (state === "ERROR") {
          reasons.push(`query ${id} has failed (EXPLAIN ${id} shows why)`);
        }
        for (const input of sourcesOf(plan)) names.add(input.name);
      }
    }
    return reasons.length === 0
      ? null
      : `the result may be out of date: ${reasons.join(", and ")}`;
  }

  /** What the queries that feed some sources have dropped or skipped; `undefined` for nothing. */
  async dropsBefore(
    sources: readonly Source[],
    catalog: Catalog,
  ): Promise<string | undefined> {
    const queries = new Set(
      sources.flatMap((source) => writersOf(source, catalog)),
    );
    const lines: string[] = [];
    for (const { id, plan } of queries) {
      for (const source of sourcesOf(plan)) {
        for (const query of writersOf(source, catalog)) queries.add(query);
      }
      const drops = new Map(this.dropsOf(id));
      if (plan.group?.window || plan.joins.some(({ within }) => within)) {
        const count = await this.#engine.world.runner.lateCount(id);
        if (count > (drops.get(DROP_REASONS.late) ?? 0)) {
          drops.set(DROP_REASONS.late, count);
        }
      }
      // Only counts: the reader of a table may not be allowed to see its input.
      const skippedCount = this.#known.get(id)?.scope.misfits.count ?? 0;
      if (skippedCount > 0) drops.set("not fitting the columns", skippedCount);
      lines.push(...dropLines(drops).map((line) => `${id}: ${line}`));
    }
    return lines.join("; ") || undefined;
  }

  /** What a query has dropped since it was started on this server. */
  dropsOf(id: string): Drops {
    return this.#known.get(id)?.scope.drops ?? new Map();
  }

  /** What a query has skipped since it was started on this server. */
  faultsOf(id: string): string[] {
    const scope = this.#known.get(id)?.scope;
    return scope === undefined
      ? []
      : faultLines(scope).map((line) => `${id}: ${line}`);
  }

  async close(): Promise<void> {
    await Promise.all(
      [...this.#known.keys()].map((id) => this.#engine.world.runner.stop(id)),
    );
    await this.log.idle();
  }
}

function writersOf({ name }: Source, catalog: Catalog): PersistentQuery[] {
  return [...catalog.queries.values()].filter(({ sink }) => sink.name === name);
}
