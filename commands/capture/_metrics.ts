// Serves the state of `kq capture` to Prometheus.

import type { Address } from "../../core/platform/host/host.ts";
import type { HttpServer } from "../../core/platform/http/http_server.ts";
import type { CaptureJob } from "../../core/tools/capture/job.ts";
import { startMetricsServer } from "../../core/tools/servers/metrics_server.ts";

/** @throws {HostError} If the address cannot be listened on. */
export function serveMetrics(
  { host, counts }: CaptureJob,
  address: Address,
): Promise<HttpServer> {
  return startMetricsServer(host, address, [
    [
      "kq_capture_lag_seconds",
      "Time since the topics last had all changes",
      () => Math.max(host.clock.wallMs() - counts.currentMs, 0) / 1000,
    ],
    [
      "kq_capture_retained_wal_bytes",
      "WAL that the slot held at the last check",
      () => counts.retainedBytes,
    ],
    [
      "kq_capture_connected",
      "1 while the capture works, and 0 while it retries",
      () => Number(counts.isConnected),
    ],
    [
      "kq_capture_tables_to_copy",
      "Tables whose copy is not complete",
      () => counts.tablesToCopyCount,
    ],
    ["kq_capture_changes_total", "Changes written", () => counts.changeCount],
    [
      "kq_capture_copied_rows_total",
      "Rows written by copies",
      () => counts.copiedRowCount,
    ],
    ["kq_capture_errors_total", "Failed attempts", () => counts.errorCount],
  ]);
}
