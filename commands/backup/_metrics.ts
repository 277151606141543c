// Serves the state of `kq backup create --follow` to Prometheus.

import type { Address, Host } from "../../core/platform/host/host.ts";
import type { HttpServer } from "../../core/platform/http/http_server.ts";
import {
  type MetricRow,
  startMetricsServer,
} from "../../core/tools/servers/metrics_server.ts";

export interface FollowStatus {
  readonly startedMs: number;
  /** When the newest backup was last known to be complete; 0 before the first. */
  currentMs: number;
  backupCount: number;
  uploadedBytes: number;
  errorCount: number;
  incompleteCount: number;
}

/** @throws {HostError} If the address cannot be listened on. */
export function serveMetrics(
  host: Host,
  address: Address,
  status: FollowStatus,
): Promise<HttpServer> {
  const rows: MetricRow[] = [
    [
      "kq_backup_age_seconds",
      "Time since the newest backup last matched the cluster, or since the start",
      () =>
        (host.clock.wallMs() - (status.currentMs || status.startedMs)) / 1000,
    ],
    [
      "kq_backup_last_success_timestamp_seconds",
      "When it did; 0 before the first backup",
      () => status.currentMs / 1000,
    ],
    ["kq_backup_backups_total", "Backups written", () => status.backupCount],
    [
      "kq_backup_uploaded_bytes_total",
      "New record data",
      () => status.uploadedBytes,
    ],
    ["kq_backup_errors_total", "Failed attempts", () => status.errorCount],
    [
      "kq_backup_incomplete_partitions",
      "Partitions that the newest backup could not read",
      () => status.incompleteCount,
    ],
  ];
  return startMetricsServer(host, address, rows);
}
