// The `kq sql` queries that write to a topic. They run to the end of their input or
// until interrupted, each as a stream application whose group stores its progress.

import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { crc32 } from "../../platform/base/crc32.ts";
import { race } from "../../platform/base/race.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { ExitError } from "../cli/usage_error.ts";
import { nodeDatabases } from "../../platform/host/node/databases.ts";
import type { PersistentQuery } from "../../processing/sql/engine/catalog.ts";
import { isRecordQuery } from "../../processing/sql/engine/record_query.ts";
import type { ResultRecord } from "../../processing/sql/engine/record_writer.ts";
import { sourcesOf } from "../../processing/sql/plan/query_plan.ts";
import { applicationConfig } from "../../processing/sql/plan/settings.ts";
import { QuerySchemas } from "../../processing/sql/registry/query_schemas.ts";
import { storedKeyId } from "../../processing/sql/cluster/stored_keys.ts";
import { SqlError } from "../../processing/sql/sql_error.ts";
import { buildTopology } from "../../processing/sql/topology/build.ts";
import { persistentQuery } from "../../processing/sql/topology/persistent_query.ts";
import {
  createStreams,
  type Streams,
} from "../../processing/streams/runtime/streams.ts";
import type { SqlInputs } from "./inputs.ts";
import { untilInterrupted } from "../connection/wait_reporter.ts";

export async function copyToEnd(
  query: PersistentQuery,
  inputs: SqlInputs,
): Promise<void> {
  const { id, plan, sink: { topic } } = query;
  const topics = await inputs.cluster.topics();
  const producer = await topics.writer.producerFor(topic);
  const schemas = new QuerySchemas(inputs.schemas, query);
  const run = persistentQuery(await schemas.prepare(), inputs.scope);
  let count = 0;
  let failure: Error | null = null;
  const write = async (records: readonly ResultRecord[]) => {
    count += records.length;
    for (const record of records) {
      await producer.sendNoWait(
        { topic, ...record },
        (error) => failure ??= error,
      );
    }
    if (failure !== null) throw failure;
  };
  // Aggregates write each change, in time order.
  for await (
    const arrivals of await inputs.arrivals(plan, !isRecordQuery(plan))
  ) {
    await schemas.beforeRecords(arrivals.topic, []);
    await write(
      arrivals.records.flatMap((record) => run.push(arrivals.topic, record)),
    );
  }
  if (!inputs.context.interrupted.aborted) await write(run.finish());
  await producer.flush();
  if (failure !== null) throw failure;
  inputs.context.note(
    `${id} wrote ${count} record${count === 1 ? "" : "s"} to ${topic}`,
  );
}

export class RunningQueries {
  readonly #inputs: SqlInputs;
  readonly #running = new Map<PersistentQuery, Streams>();

  constructor(inputs: SqlInputs) {
    this.#inputs = inputs;
  }

  /** Runs exactly these queries. */
  async follow(wanted: ReadonlyMap<string, PersistentQuery>): Promise<void> {
    for (const [query, streams] of this.#running) {
      if (wanted.get(query.id) === query) continue;
      this.#running.delete(query);
      await streams.close();
    }
    for (const query of wanted.values()) {
      if (!query.isPaused && !this.#running.has(query)) {
        await this.#start(query);
      }
    }
  }

  async #start(query: PersistentQuery): Promise<void> {
    const { context, cluster, scope, catalog: { settingTexts } } = this.#inputs;
    const { id, plan, sink } = query;
    const sources = sourcesOf(plan);
    // Other runs count their ids from 0, too.
    const mark = crc32(
      encodeUtf8([sink, ...sources].map(({ topic }) => topic).join()),
    ).toString(16);
    const applicationId = `_kq-sql-${id}-${mark}`,
      topics = await cluster.topics();
    const schemas = new QuerySchemas(
      this.#inputs.schemas,
      query,
      (names) => storedKeyId(topics, applicationId, names),
    );
    const streams = createStreams(
      { ...context.host, databases: nodeDatabases() },
      buildTopology(await schemas.prepare(), scope),
      new Map([
        ...applicationConfig(settingTexts),
        [
          "auto.offset.reset",
          settingTexts.get("auto.offset.reset") ??
            (cluster.span.from.kind === "latest" ? "latest" : "earliest"),
        ],
        ...topics.config,
        ["producer.allow.auto.create.topics", "false"],
        ["application.id", applicationId],
      ]),
      {
        beforeRecords: (topic, records) =>
          schemas.beforeRecords(topic, records),
        onWarning: (line) => context.note(`${id}: ${line}`),
      },
    );
    this.#running.set(query, streams);
    await untilInterrupted(context, streams.start());
    context.note(
      `${id} writes to ${sink.topic} until Ctrl-C; the same statement goes on from there`,
    );
  }

  /** @throws The error that ends one of them. */
  async untilInterrupted(): Promise<void> {
    const all = [...this.#running.values()];
    if (all.length === 0) return;
    await untilInterrupted(
      this.#inputs.context,
      race(all.map(({ ended }) => ended)),
    ).catch(() => {
      // That is how they are meant to end.
    });
    const failure = all.find((streams) => streams.failure !== null)?.failure;
    if (failure) {
      throw failure instanceof SqlError
        ? new ExitError(ExitCode.FAILED, failure.message)
        : failure;
    }
  }
}
