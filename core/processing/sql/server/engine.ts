// A server's streams, tables and queries. A statement that changes them is checked,
// then appended to the command topic, and takes effect when it is read back. So all
// servers of a service reach the same state, also after a restart.

import { Serial } from "../../../platform/base/serial.ts";
import { may, type SqlCluster, TopicTail } from "../cluster/cluster.ts";
import { apply, type Effect, type SqlContext } from "../engine/apply.ts";
import { Catalog, type PersistentQuery } from "../engine/catalog.ts";
import type { TopicRecord } from "../engine/record_reader.ts";
import type { SettingTexts } from "../plan/settings.ts";
import type { Source } from "../plan/source.ts";
import { Schemas } from "../registry/schemas.ts";
import { SqlError } from "../sql_error.ts";
import { parseStatements } from "../text/statements.ts";
import type { Statement } from "../text/syntax.ts";
import {
  changesNothing,
  checkPermissions,
  deletedSources,
  prepareChange,
} from "./changes.ts";
import {
  type Command,
  commandRecord,
  commandScript,
  readCommand,
} from "./command_records.ts";
import { PersistentQueries } from "./persistent_queries.ts";
import { needsRowsTopic } from "./query_state.ts";
import { TableStores } from "./table_stores.ts";
import type { ServerWorld } from "./world.ts";

/** The outcome of a command. */
interface Outcome {
  readonly offset: number;
  readonly key: string;
  readonly status: "SUCCESS" | "ERROR";
  readonly message: string;
  readonly queryId: string | null;
}

export class Engine {
  readonly schemas: Schemas;
  readonly queries: PersistentQueries;
  readonly tables: TableStores;
  readonly commandTopic: string;
  /** Of all commands so far, in their order. */
  readonly outcomes: Outcome[] = [];
  readonly #tail: TopicTail;
  readonly #turns = new Serial();
  #catalog = new Catalog();
  /** The command that created each source, by name, and each query, by id. */
  readonly #sources = new Map<string, Command>();
  readonly #queries = new Map<string, Command>();
  #script = "";

  constructor(
    readonly world: ServerWorld,
    readonly sqlContext: SqlContext,
  ) {
    const { serviceId, cluster, registry, clock } = world;
    this.commandTopic = `_confluent-ksql-${serviceId}_command_topic`;
    this.#tail = new TopicTail(cluster, this.commandTopic, () => {
      // Following a half-restored topic would stop queries and delete their state.
      throw new SqlError(
        `${this.commandTopic} was recreated; restart the SQL server to load its statements`,
      );
    });
    this.schemas = new Schemas(
      this.#catalog.schemas,
      () => Promise.resolve(registry),
      clock,
    );
    this.queries = new PersistentQueries(this);
    this.tables = new TableStores(world, this.schemas);
  }

  /** Replays the stored commands, and starts the remaining queries. */
  async start(): Promise<void> {
    const configs = {
      "cleanup.policy": "delete",
      "retention.ms": "-1",
      "retention.bytes": "-1",
    };
    await this.world.cluster.make({
      name: this.commandTopic,
      partitionCount: 1,
      configs,
    });
    await this.catchUp();
  }

  /** Applies the commands that other servers have appended. */
  catchUp(): Promise<void> {
    return this.#turns.run(() => this.#readOn());
  }

  close(): Promise<void> {
    return this.#turns.run(async () => {
      await this.queries.close();
      await this.tables.close();
    });
  }

  /** The catalog as a request sees it, with its own settings. */
  catalogFor(settings: SettingTexts = new Map()): Catalog {
    const catalog = this.#catalog.clone();
    for (const [name, text] of settings) catalog.settingTexts.set(name, text);
    return catalog;
  }

  commandOf(made: Source | PersistentQuery): Command {
    return "id" in made
      ? this.#queries.get(made.id)!
      : this.#sources.get(made.name)!;
  }

  /**
   * @param user The cluster with the requesting user's permissions.
   * @throws If the statement cannot be executed.
   */
  submit(
    statement: Statement,
    given: Pick<Command, "key" | "statement" | "settings">,
    user: SqlCluster,
  ): Promise<Outcome> {
    return this.#turns.run(async () => {
      await this.#readOn();
      const [before, after] = [this.#catalog, this.catalogFor(given.settings)];
      const schemas = await this.schemas.forStatement(
        statement,
        after.settings,
      );
      const effect = apply(statement, after, this.sqlContext)!;
      const change = { statement, effect, before, after };
      await checkPermissions(change, user, this.commandTopic);
      // It has passed no check. If it were stored, it could affect what another server
      // has just created.
      if (
        effect.kind === "done" && changesNothing(change) &&
        !await may(user, "WRITE", this.commandTopic)
      ) {
        const offset = this.outcomes.at(-1)?.offset ?? -1;
        return {
          offset,
          key: given.key,
          status: "SUCCESS",
          message: effect.message,
          queryId: null,
        };
      }
      const { cluster, clock } = this.world;
      const starts = await prepareChange(change, user, this.schemas, cluster);
      const record = commandRecord(
        { ...given, starts, schemas },
        clock.wallMs(),
      );
      const offset = await cluster.write(this.commandTopic, record);
      await this.#readOn();
      const outcome = this.outcomes.findLast((each) => each.offset === offset);
      // Another server's command may have come between.
      if (outcome?.status !== "SUCCESS") {
        throw new SqlError(
          outcome?.message ??
            `command ${offset} is stored, but cannot be read yet`,
        );
      }
      // Only after its query has stopped, which still writes its last records.
      for (const source of deletedSources(change)) {
        await user.remove(source.topic);
        await this.schemas.remove(source);
      }
      return outcome;
    });
  }

  async #readOn(): Promise<void> {
    const count = this.outcomes.length;
    for await (const records of this.#tail.news()) {
      for (const record of records) this.outcomes.push(this.#carryOut(record));
    }
    if (this.outcomes.length > count) this.world.keepScript(this.#script);
    await this.queries.follow(this.#catalog.queries);
    this.queries.logDrops();
    if (this.outcomes.length === count) return;
    await this.tables.keep([...this.#catalog.sources.values()].map((table) => ({
      table,
      state: this.queries.storedStateOf(table, this.#catalog),
    })));
  }

  #carryOut(record: TopicRecord): Outcome {
    const { offset } = record;
    try {
      const command = readCommand(record);
      const effect = this.#apply(command, offset);
      const queryId = effect.kind === "query" ? effect.query.id : null;
      const message = effect.kind === "query"
        ? `Created query with ID ${queryId}`
        : effect.message;
      return { offset, key: command.key, status: "SUCCESS", message, queryId };
    } catch (error) {
      if (!(error instanceof SqlError)) throw error;
      const { message } = error;
      this.world.note(
        `${this.commandTopic} offset ${offset} is left out: ${message}`,
      );
      return { offset, key: "", status: "ERROR", message, queryId: null };
    }
  }

  #apply(command: Command, offset: number): Effect {
    const catalog = this.catalogFor(command.settings);
    catalog.nextQuery = offset;
    for (const { subject, schema } of command.schemas) {
      catalog.schemas.add(subject, schema);
    }
    const [parsed] = parseStatements(command.statement);
    const effect = parsed &&
      apply(parsed.statement, catalog, this.sqlContext);
    if (!effect) throw new SqlError("its statement changes nothing");
    for (const [name, source] of catalog.sources) {
      if (source !== this.#catalog.sources.get(name)) {
        this.#sources.set(name, command);
        this.tables.declare(source, offset, commandScript(command));
      }
    }
    if (effect.kind === "query") {
      const { id } = effect.query;
      // A replaced query keeps the start offsets and the topics of the original.
      const replaced = this.#catalog.queries.get(id);
      const original = replaced ? this.#queries.get(id)! : command;
      const { starts } = original;
      const hasRowsTopic = original.hasRowsTopic &&
        (replaced === undefined || needsRowsTopic(replaced.plan));
      const settings = new Map(command.settings), { guarantee } = this.world;
      if (guarantee !== undefined && !settings.has("processing.guarantee")) {
        settings.set("processing.guarantee", guarantee);
      }
      this.#queries.set(id, { ...command, settings, starts, hasRowsTopic });
    }
    catalog.settingTexts.clear();
    this.#catalog = catalog;
    this.#script += commandScript(command);
    return effect;
  }
}
