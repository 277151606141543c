// When the last scheduled backup finished. Every broker reports it, because a timer that has
// stopped, or whose machine is lost, cannot report anything itself.

import { SECOND_MS } from "../../../platform/base/units.ts";
import type { ZnodeClient } from "../../../platform/coordination/znode_client.ts";
import type { Clock } from "../../../platform/host/host.ts";
import {
  type MbeanRow,
  Rows,
  subjects,
} from "../../../platform/monitor/mbean.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import { ZkError } from "../../../platform/wire/zookeeper/errors.ts";
import {
  createIfMissing,
  find,
} from "../../../replication/controller/metadata_recovery/history.ts";
import { KQ_ROOT } from "../../../replication/metadata/tombstones.ts";
import {
  encodeJson,
  parseObject,
} from "../../../replication/metadata/znode_layout.ts";

const PATH = `${KQ_ROOT}/backup_schedule`;

interface BackupReport {
  readonly timeMs: number;
  /** 0 if no further backup is expected. */
  readonly alertAfterMs: number;
}

export class BackupSchedule {
  #last: BackupReport | null = null;
  #refreshing: Promise<unknown> | null = null;

  constructor(
    private readonly clock: Clock,
    private readonly znodes: ZnodeClient,
  ) {}

  async read(): Promise<BackupReport | null> {
    const data = (await find(this.znodes, PATH))?.data;
    if (!data?.length) return this.#last = null;
    const { time_ms, alert_after_ms } = parseObject(PATH, data);
    return this.#last = {
      timeMs: Number(time_ms),
      alertAfterMs: Number(alert_after_ms),
    };
  }

  /** @throws {KafkaError} A retriable one, while the coordinator ensemble is unavailable. */
  async report(alertAfterMs: number): Promise<void> {
    const timeMs = Math.floor(this.clock.wallMs());
    try {
      for (const path of [KQ_ROOT, PATH]) {
        await createIfMissing(this.znodes, path);
      }
      await this.znodes.set(
        PATH,
        encodeJson({
          version: 1,
          time_ms: timeMs,
          alert_after_ms: alertAfterMs,
        }),
        -1,
      );
    } catch (error) {
      if (!(error instanceof ZkError)) throw error;
      throw new KafkaError(
        "REQUEST_TIMED_OUT",
        `Cannot record the backup: ${error.message}`,
      );
    }
    this.#last = { timeMs, alertAfterMs };
  }

  mbeans(): MbeanRow[] {
    const secondsSince = (timeMs: number): number =>
      Math.max(0, Math.floor((this.clock.wallMs() - timeMs) / SECOND_MS));
    return [
      ...new Rows("kq:type=BackupSchedule", subjects(() => this.#current(), {}))
        .plain({
          long: {
            AgeSeconds: ({ timeMs }) => secondsSince(timeMs),
            OverdueSeconds: ({ timeMs, alertAfterMs }) =>
              secondsSince(timeMs + alertAfterMs),
          },
        }),
    ];
  }

  /** A scrape cannot wait, so it refreshes the report for the next scrape. Without a quorum, the last report stays. */
  #current(): BackupReport[] {
    this.#refreshing ??= this.read().catch(() => {}).finally(() =>
      this.#refreshing = null
    );
    return this.#last !== null && this.#last.alertAfterMs > 0
      ? [this.#last]
      : [];
  }
}
