// Reports the records that a server's queries skip, in
// `<service id>ksql_processing_log` and occasionally in the server's own log.

import { Serial } from "../../../platform/base/serial.ts";
import { faultLines } from "../engine/misfits.ts";
import { jsonRecord } from "../formats/json_documents.ts";
import type { Faults, Scope } from "../plan/scope.ts";
import type { ServerWorld } from "./world.ts";

/** The maximum number of queued entries; further ones are only counted. */
const WAITING_MAX = 100;
export const NOTE_MS = 60_000;

export class ProcessingLog {
  readonly #world: ServerWorld;
  readonly #topic: string;
  readonly #turns = new Serial();
  #hasTopic = false;
  /** The records that all queries have skipped since the server started. */
  skippedCount = 0;

  constructor(world: ServerWorld) {
    this.#world = world;
    this.#topic = `${world.serviceId}ksql_processing_log`;
  }

  faultsOf(queryId: string): Pick<Scope, "faults" | "misfits"> {
    const { clock } = this.#world;
    let nextNoteMs = -Infinity;
    const logged = (type: number, field: string): Faults => {
      let last: string | null = null;
      const tell = () => {
        if (field === "deserializationError") this.skippedCount++;
        this.#add(queryId, { type, [field]: { errorMessage: last } });
        if (clock.monotonicMs() < nextNoteMs) return;
        nextNoteMs = clock.monotonicMs() + NOTE_MS;
        for (const line of faultLines(both)) {
          this.#world.note(`${queryId}: ${line}`);
        }
      };
      return {
        count: 0,
        get last() {
          return last;
        },
        set last(text) {
          last = text;
          tell();
        },
      };
    };
    const both = {
      misfits: logged(0, "deserializationError"),
      faults: logged(1, "recordProcessingError"),
    };
    return both;
  }

  #add(queryId: string, message: unknown): void {
    if (this.#turns.waitingCount >= WAITING_MAX) return;
    const { cluster, clock } = this.#world;
    const time = clock.wallMs();
    const entry = {
      level: "ERROR",
      logger: `processing.${queryId}`,
      time,
      message,
    };
    this.#turns.run(async () => {
      if (!this.#hasTopic) {
        await cluster.make({
          name: this.#topic,
          partitionCount: 1,
          configs: {},
        });
      }
      this.#hasTopic = true;
      await cluster.write(this.#topic, jsonRecord(null, entry, time));
    }).catch(() => this.#hasTopic = false);
  }

  idle(): Promise<void> {
    return this.#turns.idle();
  }
}
