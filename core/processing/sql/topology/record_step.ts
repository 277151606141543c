// A query that processes one record at a time, as one step of a topology.

import type { Message } from "../../streams/message.ts";
import type { Context, Processor } from "../../streams/processor.ts";
import { leaveOut } from "../engine/misfits.ts";
import { recordQuery } from "../engine/record_query.ts";
import { recordWriter, type ResultRecord } from "../engine/record_writer.ts";
import type { QueryPlan } from "../plan/query_plan.ts";
import type { Scope } from "../plan/scope.ts";
import type { Source } from "../plan/source.ts";
import type { Key } from "./keys.ts";

type Bytes = Key | null;

export class RecordStep implements Processor<Bytes, Bytes> {
  readonly #query: ReturnType<typeof recordQuery>;
  readonly #write: ReturnType<typeof recordWriter>;
  readonly #scope: Scope;
  #context!: Context<Bytes, Bytes>;

  constructor(plan: QueryPlan, sink: Source, scope: Scope) {
    this.#query = recordQuery(plan, scope);
    this.#write = recordWriter(sink);
    this.#scope = scope;
  }

  init(context: Context<Bytes, Bytes>): void {
    this.#context = context;
  }

  process({ key, value, timestampMs, headers = [] }: Message<Bytes, Bytes>) {
    const { source } = this.#context;
    try {
      const rows = this.#query({
        key,
        value,
        timestampMs,
        headers,
        partition: source?.partition ?? 0,
        offset: source?.offset ?? 0,
      });
      for (const row of rows) this.#forward(this.#write(row));
    } catch (error) {
      leaveOut(error, source, this.#scope);
    }
  }

  #forward(record: ResultRecord): void {
    this.#context.forward(record);
  }
}
