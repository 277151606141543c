// What an export's folder remembers: its form, and how far each partition has been exported. The
// files alone do not show that. They can be moved, and their names lack trailing offsets without records.

import { partitionKey, type TopicPartition } from "../../client/metadata.ts";
import type { Host } from "../../platform/host/host.ts";
import type { ObjectStore } from "../../platform/objects/object_store.ts";
import type { TimeFolders } from "./file_names.ts";
import { StateFiles } from "./state_files.ts";

export interface ExportForm {
  /** A value of `-o`, or `parquet-table`. `parquet` has one column for the whole value. */
  readonly format: string;
  readonly timeFolders: TimeFolders | null;
}

export interface Position extends TopicPartition {
  /** Each record from the start of the export up to here is in a file, or was reported as deleted. */
  readonly offset: number;
  /** `null` if the cluster has no topic ids. */
  readonly topicId: string | null;
  /** How many partitions the topic had when the export began. */
  readonly partitionCount: number;
}

interface Document extends ExportForm {
  readonly positions: readonly Position[];
}

export class Positions {
  /** `null` if the folder has no positions yet. */
  form: ExportForm | null = null;
  readonly #files: StateFiles<Document>;
  readonly #positions = new Map<string, Position>();
  readonly #partitionCounts = new Map<string, number>();
  /** The documents that `#positions` includes. */
  #names: string[] = [];

  constructor(host: Host, store: ObjectStore) {
    this.#files = new StateFiles(host, store, "positions");
  }

  async load(): Promise<void> {
    const documents = await this.#files.read();
    for (const { format, timeFolders, positions } of documents.values()) {
      this.form = { format, timeFolders };
      this.#merge(positions);
    }
    this.#names = [...documents.keys()];
  }

  of(place: TopicPartition): Position | undefined {
    return this.#positions.get(partitionKey(place));
  }

  /** Whether the partition was added to its topic after the export began. */
  isAdded({ topic, partition }: TopicPartition): boolean {
    return partition >= (this.#partitionCounts.get(topic) ?? Infinity);
  }

  /** Does nothing if the folder has these positions already. */
  async save(
    form: ExportForm,
    positions: readonly Position[],
    retrying: (call: () => Promise<void>) => Promise<void>,
  ): Promise<void> {
    if (!this.#merge(positions)) return;
    const name = this.#files.nextName();
    const document = { ...form, positions: [...this.#positions.values()] };
    await retrying(() => this.#files.write(name, document));
    await retrying(() => this.#files.delete(this.#names));
    this.#names = [name];
  }

  /** A position never moves back, so a late write of a former owner is harmless. @returns Whether any has changed. */
  #merge(positions: readonly Position[]): boolean {
    let hasChanged = false;
    for (const position of positions) {
      const { topic, offset, topicId } = position, known = this.of(position);
      const partitionCount = Math.min(
        position.partitionCount,
        this.#partitionCounts.get(topic) ?? Infinity,
      );
      this.#partitionCounts.set(topic, partitionCount);
      if (
        known !== undefined &&
        (offset < known.offset ||
          offset === known.offset && topicId === known.topicId)
      ) continue;
      this.#positions.set(partitionKey(position), {
        ...position,
        partitionCount,
      });
      hasChanged = true;
    }
    return hasChanged;
  }
}
