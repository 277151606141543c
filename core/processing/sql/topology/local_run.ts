// A topology that runs only in this process, on the records that it is given: no group,
// no topics of its own, and in-memory stores.

import {
  type TestDriver,
  testDriver,
} from "../../streams/driver/test_driver.ts";
import { serdes } from "../../streams/serdes.ts";
import type { StoreFactory } from "../../streams/stores/byte_table.ts";
import type { Topology } from "../../streams/topology/topology.ts";
import type { RecordPlace } from "../engine/misfits.ts";
import type { TopicRecord } from "../engine/record_reader.ts";
import type { ResultRecord } from "../engine/record_writer.ts";

const BYTES = { key: serdes.bytes, value: serdes.bytes };
/** After this many records, the unread changelog output is discarded. */
const SWEEP_COUNT = 1000;

export class LocalRun {
  readonly #driver: TestDriver;
  #place: RecordPlace | null = null;
  #count = 0;

  /**
   * @param build Receives the position of the current record in its real topic.
   * @param stores The stores of an earlier run, to continue with.
   */
  constructor(
    build: (place: () => RecordPlace | null) => Topology,
    stores?: StoreFactory,
  ) {
    this.#driver = testDriver(build(() => this.#place), {
      "statestore.cache.max.bytes": "0",
    }, { stores });
  }

  /** Its output must be read before the next record is pushed. */
  push(
    topic: string,
    { key, value, timestampMs, headers, partition, offset }: TopicRecord,
  ): void {
    if (++this.#count % SWEEP_COUNT === 0) {
      for (const written of this.#driver.topics) this.read(written);
    }
    this.#place = { topic, partition, offset };
    this.#driver.input(topic, BYTES).send(key, value, timestampMs, headers);
  }

  /** What was written to a topic since the last call. */
  read(topic: string): ResultRecord[] {
    return this.#driver.output(topic, BYTES).read().map((record) => ({
      ...record,
      headers: record.headers ?? [],
    }));
  }

  /** Emits the results that were waiting for later records. */
  finish(): void {
    this.#driver.finish();
  }
}
