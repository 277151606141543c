// The counters of a REST server.

import {
  type MbeanRow,
  only,
  Rows,
  subjects,
} from "../../platform/monitor/mbean.ts";
import type { RequestMemory } from "./request_memory.ts";

export class RestMetrics {
  writtenCount = 0;
  failedCount = 0;
  readCount = 0;
  streamCount = 0;
  readonly #responses = new Map<number, number>();

  countResponse(status: number): void {
    this.#responses.set(status, (this.#responses.get(status) ?? 0) + 1);
  }

  rows(memory: RequestMemory, users: { readonly count: number }): MbeanRow[] {
    const statuses = subjects(() => this.#responses, {
      status: ([status]) => status,
    });
    return [
      ...new Rows("kq:type=Rest", only(null)).plain({
        long: {
          WrittenRecordsTotal: () => this.writtenCount,
          FailedRecordsTotal: () => this.failedCount,
          ReadRecordsTotal: () => this.readCount,
          OpenRequests: () => memory.leaseCount,
          OpenStreams: () => this.streamCount,
          Users: () => users.count,
          MemoryBytes: () => memory.usedBytes,
          MemoryLimitBytes: () => memory.maxBytes,
        },
      }),
      ...new Rows("kq:type=RestResponses", statuses).plain({
        long: { Total: ([, count]) => count },
      }),
    ];
  }
}
