// Holds a running capture's state, keeps it in line with the catalog and the topics, and commits it.

import type { Admin } from "../../client/admin.ts";
import { knownTopic } from "../../client/topic_lookups.ts";
import type {
  Inspection,
  PostgresSource,
  Table,
} from "../../platform/host/postgres.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { ExitError } from "../cli/usage_error.ts";
import { findLoss, lostChangesError, publicationSql } from "./checks.ts";
import type { CaptureJob } from "./job.ts";
import { inspectChecked } from "./preflight.ts";
import { addedLeafIds, reasonToCopy, type Shape, shapeOf } from "./shape.ts";
import { tableSql } from "./sql_text.ts";
import type { Progress, StoredState, TableState } from "./state.ts";
import { createMissingTopics, requireCompacted } from "./topics.ts";
import type { CaptureWriter } from "./writer.ts";

export interface Clients {
  readonly source: PostgresSource;
  readonly admin: Admin;
  readonly writer: CaptureWriter;
}

export class Tracker {
  /** The topic of each of the job's tables. */
  readonly topics: readonly string[];
  /** The newest one. All its tables exist. */
  inspection: Inspection;
  /** The changes and the copied rows in the open Kafka transaction. */
  readonly uncommitted = { changeCount: 0, copiedRowCount: 0 };
  #progress: Progress;
  readonly #tables: Map<string, TableState>;
  /** The topics whose state has changed since the last commit. */
  readonly #changed = new Set<string>();

  constructor(
    readonly job: CaptureJob,
    readonly clients: Clients,
    { progress, tables }: StoredState & { readonly progress: Progress },
    inspection: Inspection,
  ) {
    this.topics = job.tables.map(job.format.topicOf);
    this.inspection = inspection;
    this.#progress = progress;
    this.#tables = new Map(tables);
  }

  /** As it was last committed. */
  get progress(): Progress {
    return this.#progress;
  }

  get topicsToCopy(): string[] {
    return this.topics.filter((topic) => this.stateOf(topic).copied === null);
  }

  stateOf(topic: string): TableState {
    return this.#tables.get(topic)!;
  }

  tableOf(topic: string): Table {
    return this.inspection.tables[this.topics.indexOf(topic)]!;
  }

  setCopied(topic: string, copied: Shape): void {
    this.#set({ ...this.stateOf(topic), copied });
  }

  requestCopy(topic: string, reason: string): void {
    const state = this.stateOf(topic);
    if (state.copied === null) return;
    this.job.log(
      `Comparing ${
        tableSql(state.table)
      } with its topic again, because ${reason}`,
    );
    this.#set({ ...state, copied: null });
  }

  /** Commits the records that were sent, together with the state. */
  async commit(change: Partial<Progress> = {}): Promise<void> {
    const progress = { ...this.#progress, ...change }, { counts } = this.job;
    await this.clients.writer.commit([
      ...[...this.#changed].map((topic) => this.stateOf(topic)),
      progress,
    ]);
    this.#progress = progress;
    this.#changed.clear();
    counts.currentMs = progress.currentMs;
    for (const name of ["changeCount", "copiedRowCount"] as const) {
      counts[name] += this.uncommitted[name];
      this.uncommitted[name] = 0;
    }
  }

  /**
   * Reads the catalog again, and provides the publication and the topics.
   *
   * @throws {ExitError} If the capture cannot continue.
   */
  async refresh(): Promise<void> {
    const { job, topics } = this, { source, admin } = this.clients;
    let inspection = await inspectChecked(job, source);
    const loss = findLoss(
      { progress: this.#progress, tables: this.#tables },
      inspection,
      job.names,
    );
    if (loss !== null) throw lostChangesError(loss, job.names);
    await createMissingTopics(admin, topics, job.format);
    for (
      let sql;
      ([sql] = publicationSql(inspection, job.names.slot)).length > 0;
    ) {
      await source.execute(sql!);
      job.log(`Ran ${sql}`);
      inspection = await inspectChecked(job, source);
    }
    this.inspection = inspection;
    for (const state of this.#tables.values()) {
      if (!topics.includes(state.topic)) {
        this.#set({ ...state, published: null, copied: null });
      }
    }
    for (const topic of topics) await this.#refreshTable(topic);
    job.counts.hasSlot = inspection.slot !== null;
    job.counts.retainedBytes = inspection.slot?.retainedBytes ?? 0;
    job.counts.tablesToCopyCount = this.topicsToCopy.length;
  }

  async #refreshTable(topic: string): Promise<void> {
    const { format } = this.job, { admin } = this.clients;
    const table = this.tableOf(topic), { id, schema, name } = table;
    const { topicId, partitions: { length: partitionCount } } = knownTopic(
      admin,
      topic,
    )!;
    const old = this.#tables.get(topic), isSameTopic = old?.topicId === topicId;
    if (format.isTable && !isSameTopic) await requireCompacted(admin, [topic]);
    if (
      format.isTable && isSameTopic && old.partitionCount !== partitionCount
    ) {
      throw new ExitError(
        ExitCode.REFUSED,
        `the topic ${topic} got more partitions, so a row's old and new records would be in different ones; delete the topic, create it with cleanup.policy=compact, and start the capture, which copies the table again`,
      );
    }
    const { membership } = this.inspection.publication!.tables.find((each) =>
      each.id === id
    )!;
    const shape = shapeOf(table, this.inspection);
    if (old?.copied) {
      const reason = isSameTopic
        ? await this.#reasonToCopy(old.copied, shape)
        : "the topic was recreated";
      if (reason !== null) this.requestCopy(topic, reason);
    }
    const copied = this.#tables.get(topic)?.copied ? shape : null;
    this.#set({
      topic,
      table: { schema, name },
      topicId,
      partitionCount,
      published: { id, membership },
      copied,
    });
  }

  async #reasonToCopy(old: Shape, now: Shape): Promise<string | null> {
    const { isTable } = this.job.format,
      reason = reasonToCopy(old, now, isTable);
    if (reason !== null || !isTable) return reason;
    for (const id of addedLeafIds(old, now)) {
      if (!await this.clients.source.isEmpty(id)) {
        return "a new partition has rows";
      }
    }
    return null;
  }

  #set(state: TableState): void {
    if (
      JSON.stringify(state) === JSON.stringify(this.#tables.get(state.topic))
    ) return;
    this.#tables.set(state.topic, state);
    this.#changed.add(state.topic);
  }
}
