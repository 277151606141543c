// All disk operations of a log, as sweep workloads. Each step is tried both as the last
// one before a crash and as the one that fails.

import { compactionWorkload } from "./compaction_sweep.ts";
import { directoriesWorkload } from "./directories_sweep.ts";
import type { SweepWorkload } from "./disk_sweep.ts";
import { journalWorkload } from "./journal_sweep.ts";
import { rolledWorkload, smallWorkload } from "./log_sweep.ts";
import { moveWorkload } from "./move_sweep.ts";
import { movesWorkload } from "./moves_sweep.ts";
import { deferredAppendsWorkload, onSlowDisk } from "./queued_sweep.ts";
import { caseCount } from "../thoroughness.ts";
import { retentionWorkload } from "./retention_sweep.ts";
import {
  smallTransactionsWorkload,
  transactionsWorkload,
} from "./transaction_sweep.ts";
import { trimWorkload } from "./trim_sweep.ts";

export const DISK_WORKLOADS: readonly SweepWorkload[] = [
  rolledWorkload,
  smallWorkload,
  retentionWorkload,
  trimWorkload,
  compactionWorkload,
  directoriesWorkload,
  moveWorkload,
  movesWorkload,
  transactionsWorkload,
  smallTransactionsWorkload,
  deferredAppendsWorkload,
  journalWorkload,
  ...[rolledWorkload, compactionWorkload].map(onSlowDisk),
  ...[
    retentionWorkload,
    trimWorkload,
    directoriesWorkload,
    moveWorkload,
    movesWorkload,
    transactionsWorkload,
    journalWorkload,
  ].slice(0, caseCount(0, Infinity)).map(onSlowDisk),
];
