// Turns the changes of the stream into records.

import { assert } from "../../platform/base/assert.ts";
import { layoutOf, removeKeys } from "./copier.ts";
import type {
  OutputRecord,
  PreviousValue,
  Provenance,
  TableEncoder,
} from "./formats/format.ts";
import {
  MalformedMessageError,
  type Relation,
  type RowChange,
} from "./messages.ts";
import { columnsText } from "./shape.ts";
import { isSameTable } from "./sql_text.ts";
import { TopicRows } from "./topic_rows.ts";
import type { Tracker } from "./tracker.ts";

/**
 * An update lacks the large values that it has not changed, so they come from the row's previous record.
 * The first such update reads the rows of at least the first length from the topic. A row that
 * has shrunk since its value was stored out of line needs the second length.
 */
const KEPT_LENGTHS = [1000, 0];

/** A topic, and what is known of its large rows. */
interface Target {
  readonly topic: string;
  rows: TopicRows | null;
  /** How many of `KEPT_LENGTHS` were tried. */
  readCount: number;
  readonly previous: PreviousValue;
}

interface Route {
  readonly target: Target;
  readonly columnCount: number;
  /** `null` if the key's columns are unknown. */
  readonly encoder: TableEncoder | null;
  /** Until the first new change: the columns, to compare with those of the copy. */
  uncheckedColumns: string | null;
}

export class ChangeWriter {
  readonly #targets: readonly Target[];
  /** By relation id; `null` for a table that is not captured. */
  readonly #routes = new Map<number, Route | null>();
  /** Set after the description of a partitioned table, which that of the changed partition follows. */
  #parentTopic: string | null = null;

  /** @param commit Commits the records up to the previous change. */
  constructor(
    private readonly tracker: Tracker,
    private readonly commit: () => Promise<void>,
  ) {
    this.#targets = tracker.topics.map((topic) => {
      const target: Target = {
        topic,
        rows: null,
        readCount: 0,
        previous: (key) => target.rows?.get(key) ?? null,
      };
      return target;
    });
  }

  async describe(relation: Relation): Promise<void> {
    const { tracker } = this, { id, columns } = relation;
    const target =
      this.#targets.find(({ topic }) => tracker.tableOf(topic).id === id) ??
        this.#targets.find(({ topic }) =>
          isSameTable(tracker.tableOf(topic), relation)
        );
    if (target === undefined) {
      this.#checkPartition(id);
      return void this.#routes.set(id, null);
    }
    const table = tracker.tableOf(target.topic);
    this.#parentTopic = table.kind === "p" ? target.topic : null;
    // Only the catalog has the order of the key's columns, but it may have changed since.
    const isCurrentKey = !relation.key?.length ||
      relation.key.toSorted().join() === table.key.toSorted().join();
    const layout = await layoutOf(
      tracker,
      table,
      columns,
      isCurrentKey ? table.key : relation.key!,
    );
    this.#routes.set(id, {
      target,
      columnCount: columns.length,
      encoder: layout && tracker.job.format.encoderOf(layout),
      uncheckedColumns: columnsText(columns),
    });
  }

  /** @returns A promise if the caller has to wait before the next change. */
  write(change: RowChange, from: Provenance): Promise<void> | undefined {
    const route = this.#routeOf(change.relationId);
    if (route === null) return;
    const { target, encoder, columnCount } = route;
    if (
      (change.before?.length ?? columnCount) !== columnCount ||
      (change.after?.length ?? columnCount) !== columnCount
    ) {
      throw new MalformedMessageError("a row has other columns than its table");
    }
    if (route.uncheckedColumns !== null) {
      const { copied } = this.tracker.stateOf(target.topic);
      if (
        this.tracker.job.format.isTable &&
        copied?.columns !== route.uncheckedColumns
      ) {
        this.tracker.requestCopy(target.topic, "its columns have changed");
      }
      route.uncheckedColumns = null;
    }
    const records = encoder?.changed(change, from, target.previous);
    return records
      ? this.#send(target, records)
      : this.#writeIncomplete(route, change, from);
  }

  async truncate(
    relationIds: readonly number[],
    from: Provenance,
  ): Promise<void> {
    const { tracker, commit } = this;
    if (!tracker.job.format.isTable) return;
    for (const id of relationIds) {
      const target = this.#routeOf(id)?.target;
      if (target === undefined) continue;
      // After a crash, the topic has only the keys that still need a tombstone.
      await commit();
      this.#forget(target);
      const rows = await TopicRows.read(
        tracker.clients.admin,
        target.topic,
        () => "",
      );
      try {
        await removeKeys(tracker, target.topic, rows, {
          from,
          cause: "truncate",
          commit,
        });
      } finally {
        rows.close();
      }
      tracker.uncommitted.changeCount++;
    }
  }

  close(): void {
    for (const target of this.#targets) this.#forget(target);
  }

  /** A partition that is created and dropped between two inspections appears only in the stream. */
  #checkPartition(id: number): void {
    const { tracker } = this, topic = this.#parentTopic;
    if (topic === null || !tracker.job.format.isTable) return;
    if (!tracker.stateOf(topic).copied?.leaves.some((leaf) => leaf.id === id)) {
      tracker.requestCopy(topic, "a new partition has changes");
    }
  }

  #routeOf(relationId: number): Route | null {
    this.#parentTopic = null;
    const route = this.#routes.get(relationId);
    assert(
      route !== undefined,
      "a change precedes the description of its table",
    );
    return route;
  }

  #send(
    { topic, rows }: Target,
    records: readonly OutputRecord[],
  ): Promise<void> | undefined {
    let waiting: Promise<void> | undefined;
    for (const record of records) {
      rows?.put(record.key, record.value);
      waiting = this.tracker.clients.writer.send(topic, record) ?? waiting;
    }
    this.tracker.uncommitted.changeCount++;
    return waiting;
  }

  async #writeIncomplete(
    { target, encoder }: Route,
    change: RowChange,
    from: Provenance,
  ): Promise<void> {
    const { tracker } = this;
    while (encoder !== null && target.readCount < KEPT_LENGTHS.length) {
      const lengthMin = KEPT_LENGTHS[target.readCount++];
      await this.commit();
      target.rows?.close();
      target.rows = await TopicRows.read(
        tracker.clients.admin,
        target.topic,
        (value) => value.length >= lengthMin ? value : null,
      );
      const records = encoder.changed(change, from, target.previous);
      if (records !== null) return await this.#send(target, records);
    }
    // The row is not copied yet, or a column was renamed. The copy writes the row with this change.
    tracker.requestCopy(
      target.topic,
      "a change lacks a value that the topic does not have",
    );
  }

  #forget(target: Target): void {
    target.rows?.close();
    target.rows = null;
    target.readCount = 0;
  }
}
