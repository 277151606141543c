// Statements run by `kq sql` itself: those that declare something, queries over topics
// and files, and those that write.

import { type CommandContext, isInConsole } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { ExitError } from "../cli/usage_error.ts";
import type { Row } from "../../processing/values/sql_type.ts";
import { printable } from "../cli/formats/rows.ts";
import { awaitAssertion } from "../../processing/sql/cluster/assertions.ts";
import {
  provideTopic,
  shownTopics,
} from "../../processing/sql/cluster/source_topics.ts";
import { apply, type SqlContext } from "../../processing/sql/engine/apply.ts";
import type { PersistentQuery } from "../../processing/sql/engine/catalog.ts";
import { writable } from "../../processing/sql/engine/insert_select.ts";
import { insertValues } from "../../processing/sql/engine/insert_values.ts";
import {
  describeListing,
  showListing,
} from "../../processing/sql/engine/listings.ts";
import {
  failedExpressions,
  faultLines,
  skippedRecords,
} from "../../processing/sql/engine/misfits.ts";
import { StepTimes } from "../../processing/sql/engine/step_times.ts";
import { printedLines } from "../../processing/sql/input/print_topic.ts";
import { sourcesOf } from "../../processing/sql/plan/query_plan.ts";
import { ownColumns } from "../../processing/sql/plan/source.ts";
import type {
  Query,
  Statement,
  StatementOf,
} from "../../processing/sql/text/syntax.ts";
import {
  explainedQuery,
  explainRun,
  explanationLines,
  sizeLine,
} from "../../processing/sql/topology/explain_run.ts";
import { type LocalCluster, SqlInputs } from "./inputs.ts";
import type { RunningQueries } from "./running_queries.ts";
import type { SqlScreen } from "./screen.ts";
import type { Backend } from "./session.ts";
import { explainBounded } from "../../processing/sql/batch/explain.ts";
import { sourcesIn } from "../../processing/sql/batch/sources.ts";
import { boundedRows } from "./bounded.ts";
import { retentionWarning } from "../../processing/sql/cluster/retention.ts";
import { noLookups } from "../../processing/sql/engine/lookups.ts";

interface LocalOptions {
  readonly screen: SqlScreen;
  readonly cluster: LocalCluster;
  /** Whether input is bounded; `null` if each query decides by EMIT CHANGES. */
  readonly hasEnd: boolean | null;
  readonly analyzes: boolean;
  readonly allowsPartial: boolean;
  readonly isShell: boolean;
  /** `--delimiter` */
  readonly delimiter?: string;
  readonly addFunctions: (sqlContext: SqlContext) => SqlContext;
}

export class LocalBackend implements Backend {
  readonly #context: CommandContext;
  readonly #options: LocalOptions;
  readonly #inputs: SqlInputs;
  #running: RunningQueries | null = null;

  constructor(context: CommandContext, options: LocalOptions) {
    this.#context = context;
    this.#options = options;
    this.#inputs = new SqlInputs(
      context,
      options.cluster,
      options.addFunctions,
      !options.isShell,
      options.delimiter,
    );
  }

  hasEnd(statement: Statement): boolean {
    if (!("query" in statement) && statement.kind !== "print") return true;
    return this.#options.hasEnd ??
      (statement.kind === "select" && statement.query.emit === null);
  }

  async names(): Promise<string[]> {
    const sources = [...this.#inputs.catalog.sources.values()];
    // Stay silent if there is no broker, because files need none.
    const topics = await (await this.#options.cluster.topics()).admin
      .listTopics({ timeoutMs: 2000 }).catch(() => []);
    return [...sources, ...sources.flatMap(ownColumns), ...topics].map((
      { name },
    ) => name);
  }

  async place(): Promise<string> {
    return `this process, on ${
      (await this.#options.cluster.topics()).config.get("bootstrap.servers")
    }`;
  }

  async linger(): Promise<void> {
    await this.#running?.untilInterrupted();
    this.#report();
  }

  async close(): Promise<void> {
    await this.#running?.follow(new Map());
    this.#inputs.close();
    await this.#options.cluster.close();
  }

  run(statement: Statement): Promise<void> {
    const { cluster, screen, allowsPartial } = this.#options;
    // An incomplete Parquet file would look like a complete one, and may replace one.
    return (statement.kind === "select" || statement.kind === "print") &&
        screen.output !== "parquet"
      ? cluster.skipped.allowDuring(() => this.#run(statement), allowsPartial)
      : this.#run(statement);
  }

  async #run(statement: Statement): Promise<void> {
    const { screen, analyzes, cluster } = this.#options;
    // What persistent queries have skipped so far does not count for this statement.
    this.#report();
    cluster.skipped.compactedTopics.clear();
    try {
      const isComplete = await this.#inputs.prepare(
        statement,
        this.hasEnd(statement),
        analyzes ? undefined : screen,
      );
      if (!isComplete) {
        this.#noteIfEndless(statement);
        await this.#respond(statement);
      }
      if ("query" in statement && this.#inputs.isBounded(statement.query)) {
        this.#checkComplete();
      }
    } finally {
      await this.#context.out.flush();
      this.#report();
    }
  }

  #noteIfEndless(statement: Statement): void {
    const { note } = this.#context;
    if (
      isInConsole(this.#context) || this.#options.isShell ||
      this.hasEnd(statement)
    ) return;
    if (
      statement.kind === "print" ||
      (statement.kind === "select" && !this.#inputs.isBounded(statement.query))
    ) {
      note(
        "this query waits for new records until Ctrl-C; --until-end stops at the current end",
      );
    }
  }

  /** @throws {ExitError} If records or values are missing from the result of the current statement. */
  #checkComplete(): void {
    const { allowsPartial, cluster } = this.#options;
    if (allowsPartial) return;
    const { sqlContext, catalog } = this.#inputs;
    const message = cluster.skipped.compactedTopics.size > 0
      ? "the result may be incomplete: AS OF read a compacted topic; --allow-partial accepts that"
      : skippedRecords(sqlContext.misfits.count, catalog.settingTexts) ??
        failedExpressions(sqlContext.faults);
    if (message !== null) throw new ExitError(ExitCode.FAILED, message);
  }

  /** Fails before an incomplete Parquet file is kept. Other outputs print all their rows first. */
  async *#checked(
    rows: AsyncIterable<readonly Row[]>,
  ): AsyncGenerator<readonly Row[]> {
    yield* rows;
    if (this.#options.screen.output === "parquet") this.#checkComplete();
  }

  async #respond(statement: Statement): Promise<void> {
    const { screen, cluster } = this.#options;
    const { catalog, sqlContext, schemas, scope } = this.#inputs;
    const { host: { clock }, interrupted: end } = this.#context;
    switch (statement.kind) {
      case "select":
        return await this.#select(statement.query);
      case "print":
        return await this.#print(statement);
      case "explain": {
        const { statement: inner } = statement;
        const isBounded = typeof inner !== "string" &&
          inner.kind === "select" && inner.query.emit === null;
        const parts = isBounded
          ? await this.#explain(inner.query)
          : await explainRun(
            explainedQuery(statement, catalog, sqlContext),
            scope,
            (source) => this.#inputs.size(source),
          );
        return await screen.document(parts, explanationLines(parts));
      }
      case "show": {
        const topics = statement.what === "TOPICS"
          ? await shownTopics(await cluster.topics(), statement)
          : [];
        return await screen.list(
          showListing(statement, catalog, sqlContext, topics),
        );
      }
      case "describe":
        return await screen.list(
          describeListing(statement, catalog, sqlContext),
        );
      case "insertValues": {
        const sink = await schemas.forWriting(
          writable(catalog, statement.into, statement.at),
        );
        await (await cluster.topics()).write(
          sink.topic,
          insertValues(statement, sink, scope, clock.wallMs()),
        );
        return;
      }
      case "assertTopic":
      case "assertSchema":
        return await awaitAssertion(statement, {
          cluster: await cluster.topics(),
          registry: await cluster.registry(),
          clock,
          end,
        });
      default:
        return await this.#change(statement);
    }
  }

  async #explain(query: Query) {
    const inputs = this.#inputs;
    const { logical, physical, keeps } = explainBounded(inputs.bounded(query));
    const reads: string[] = [];
    for (const { name, at } of sourcesIn(query)) {
      const source = inputs.catalog.source(name, at);
      reads.push(sizeLine(source, await inputs.size(source)));
    }
    return { logical, physical, reads, keeps };
  }

  async #select(query: Query): Promise<void> {
    const { screen, analyzes } = this.#options;
    const inputs = this.#inputs;
    const times = analyzes
      ? new StepTimes(this.#context.host.clock)
      : undefined;
    if (inputs.isBounded(query)) {
      const bounded = inputs.bounded(query, times);
      const rows = this.#checked(boundedRows(bounded, inputs));
      await screen.rows(bounded.columns, times?.computing(rows) ?? rows);
    } else {
      const plan = inputs.plan(query);
      await screen.rows(plan.columns, await inputs.rows(plan, times));
    }
    for (const line of times?.lines() ?? []) this.#context.note(line);
  }

  async #print(statement: StatementOf<"print">): Promise<void> {
    const { screen, cluster } = this.#options;
    const topics = await cluster.topics();
    const untilEnd = this.hasEnd(statement);
    const from = statement.fromBeginning || untilEnd
      ? cluster.span.from
      : { kind: "latest" as const };
    const input = await topics.open(await topics.find(statement.topic), {
      ...cluster.span,
      from,
      untilEnd,
    });
    for await (
      const lines of printedLines(statement, input, this.#inputs.schemas)
    ) await screen.lines(lines);
  }

  /** The catalog changes once the cluster has done its part. */
  async #change(statement: Statement): Promise<void> {
    const { catalog, sqlContext, schemas } = this.#inputs;
    const { topics } = this.#options.cluster;
    const after = catalog.clone();
    const tried = apply(statement, after, sqlContext)!;
    if (tried.kind === "query") {
      const { sink, plan, isInsert } = tried.query;
      await provideTopic(await topics(), sink, plan);
      if (!isInsert && this.#runsOnce(tried.query)) {
        await this.#requireEmpty(sink.topic);
      }
      const warning = isInsert
        ? null
        : await retentionWarning(await topics(), sink, plan);
      if (warning !== null) this.#inputs.context.note(warning);
    }
    const made = statement.kind === "create" &&
      after.sources.get(statement.name);
    if (made && made.newTopic.partitions !== null) {
      await provideTopic(await topics(), made, null);
    }
    const dropped = statement.kind === "drop" && statement.deleteTopic &&
      catalog.sources.get(statement.name);
    if (dropped) {
      await this.#running?.follow(after.queries);
      await (await topics()).remove(dropped.topic);
      await schemas.remove(dropped);
    }
    const effect = apply(statement, catalog, sqlContext)!;
    if (effect.kind === "query") await this.#keep(effect.query);
    await this.#running?.follow(catalog.queries);
  }

  #runsOnce({ plan }: PersistentQuery): boolean {
    const inputs = this.#inputs;
    return inputs.hasEnd(plan) || sourcesOf(plan).some(inputs.isFinite);
  }

  /** A bounded query remembers no progress, so a second run would write every row again. */
  async #requireEmpty(topic: string): Promise<void> {
    const topics = await this.#options.cluster.topics();
    const starts = await topics.offsets(topic, "earliest");
    const ends = await topics.offsets(topic, "latest");
    if (ends.every((end, index) => end <= starts[index])) return;
    throw new ExitError(
      ExitCode.FAILED,
      `topic ${topic} already has records, and CREATE … AS SELECT would add its rows to them; delete the topic first, or append with INSERT INTO`,
    );
  }

  /** Runs a query whose results go to a topic, to the end or until it is interrupted. */
  async #keep(query: PersistentQuery): Promise<void> {
    const inputs = this.#inputs;
    const { copyToEnd, RunningQueries } = await import("./running_queries.ts");
    if (this.#runsOnce(query)) {
      inputs.catalog.queries.delete(query.id);
      await copyToEnd(query, inputs);
    } else this.#running ??= new RunningQueries(inputs);
  }

  #report(): void {
    const { sqlContext } = this.#inputs;
    for (const line of faultLines(sqlContext)) {
      this.#context.note(printable(line));
    }
    sqlContext.faults.count = sqlContext.misfits.count = 0;
    sqlContext.faults.zeroDivisionCount = 0;
    sqlContext.drops.clear();
    for (const counts of sqlContext.lookups.values()) {
      Object.assign(counts, noLookups());
    }
  }
}
