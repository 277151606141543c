// The future logs of one directory, that is, logs being moved into it: their folders,
// and those left by a previous run. `log_moves.ts` decides what happens to them.

import type { TopicConfig } from "../../platform/config/topic/topic_config.ts";
import type { Host } from "../../platform/host/host.ts";
import type { OffsetCheckpoint } from "../checkpoint_file.ts";
import { createLog } from "../log_recovery/create_log.ts";
import { loadLog } from "../log_recovery/load_log.ts";
import type { LogEnvironment } from "../log_parts.ts";
import {
  futureName,
  parseFutureName,
  partitionName,
  type TopicPartition,
} from "../partition_files.ts";
import type { PartitionLog } from "../partition_log.ts";

/** A folder that a log was being moved into when the previous run ended. */
export interface LeftFuture extends TopicPartition {
  readonly path: string;
  /** From the directory's checkpoint; 0 if it has none. */
  readonly logStartOffset: number;
}

interface FutureLogsOptions {
  readonly host: Host;
  /** The directory. */
  readonly path: string;
  readonly environment: () => LogEnvironment;
  readonly topicConfig: (topic: string) => TopicConfig;
  readonly report: (text: string) => void;
}

/** Manages the folders of the logs that are being moved into one log directory. */
export class FutureLogs {
  readonly #options: FutureLogsOptions;
  readonly #logs = new Set<PartitionLog>();
  #left: LeftFuture[] = [];

  constructor(options: FutureLogsOptions) {
    this.#options = options;
  }

  /** Creates an empty future log. @throws {HostError} */
  create(
    options: TopicPartition & {
      readonly topicId: string | null;
      readonly config: TopicConfig;
    },
  ): PartitionLog {
    const { host, path, environment } = this.#options;
    const unique = host.randomBytes(16).toHex();
    const place = { path: `${path}/${futureName(options, unique)}` };
    const log = createLog(
      environment(),
      { ...options, place },
      options.topicId,
    );
    this.#logs.add(log);
    return log;
  }

  /** Stops tracking a log. */
  forget(log: PartitionLog): void {
    this.#logs.delete(log);
  }

  /** Records a folder that was found, if it is a future log's. */
  found(name: string, logStarts: OffsetCheckpoint): void {
    const partition = parseFutureName(name);
    if (partition === null) return;
    this.#left.push({
      ...partition,
      path: `${this.#options.path}/${name}`,
      logStartOffset: logStarts.get(
        partitionName(partition.topic, partition.partition),
      ) ?? 0,
    });
  }

  /** The folders that were found; returned only once. */
  takeLeft(): LeftFuture[] {
    const left = this.#left;
    this.#left = [];
    return left;
  }

  /** Opens a folder that was found. @throws {HostError} */
  open({ path, ...partition }: LeftFuture): PartitionLog {
    const { environment, topicConfig, report } = this.#options;
    const log = loadLog(environment(), {
      ...partition,
      place: { path },
      config: topicConfig(partition.topic),
      isClean: false,
      recoveryPoint: 0,
      highWatermark: null,
      report,
    });
    this.#logs.add(log);
    return log;
  }

  /** Immediately removes a log that was found. @throws {HostError} */
  remove(log: PartitionLog): void {
    this.#logs.delete(log);
    log.abandon();
    this.#options.host.disk.removeTree(log.place.path);
  }

  /** Releases all logs, and leaves their folders. */
  abandon(): void {
    for (const log of this.#logs) log.abandon();
  }
}
