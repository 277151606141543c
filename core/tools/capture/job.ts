// What the parts of a capture share: its options, and the numbers for its metrics.

import type { Host } from "../../platform/host/host.ts";
import type {
  PostgresSource,
  TableName,
} from "../../platform/host/postgres.ts";
import type { Logger } from "../../platform/logging/logger.ts";
import type { Format } from "./formats/format.ts";
import type { CaptureNames } from "./state.ts";

export interface CaptureJob {
  readonly host: Host;
  readonly names: CaptureNames;
  /** The settings of the Kafka clients. */
  readonly config: ReadonlyMap<string, string>;
  readonly openSource: () => PostgresSource;
  readonly tables: readonly TableName[];
  readonly formatName: string;
  readonly format: Format;
  readonly isUntilEnd: boolean;
  readonly interrupted: AbortSignal;
  readonly log: Logger;
  readonly counts: CaptureCounts;
}

/** Records count when their Kafka transaction has committed. */
export class CaptureCounts {
  changeCount = 0;
  copiedRowCount = 0;
  errorCount = 0;
  tablesToCopyCount = 0;
  retainedBytes = 0;
  isConnected = false;
  hasSlot = false;

  /** @param currentMs All changes before this time are written. */
  constructor(public currentMs: number) {}
}
