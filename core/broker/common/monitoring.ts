// The monitoring work that a broker always does: it ticks its meters, counts unclean
// elections and tracks disk and CPU usage. Everything else is loaded on demand.

import type { ClusterMembership } from "../../replication/controller/cluster.ts";
import {
  type ClusterImage,
  NO_LEADER,
  topicsDelta,
} from "../../replication/metadata/cluster_image.ts";
import { type Host, HostError } from "../../platform/host/host.ts";
import type { LogDirs } from "../../log/directories/log_dirs.ts";
import type { BrokerMetrics } from "../../platform/metrics/broker_metrics.ts";
import { CpuHistory } from "../../platform/metrics/cpu_history.ts";
import { DiskTrend } from "../../platform/metrics/disk_trend.ts";
import { Tick, TICK_MS } from "../../platform/metrics/meter.ts";
import type { EndedRequest } from "../../platform/metrics/request_metrics.ts";
import type { Program } from "../../platform/monitor/process_mbeans.ts";
import type { ServerMemory } from "../network/server_memory.ts";
import type { ServerConnection } from "../network/server_connection.ts";
import type { ClientStrain } from "./client_strain.ts";
import type { EventHistory } from "../../platform/monitor/event_history.ts";

const TICKS_PER_MINUTE = 12;

/** The monitored parts of a broker. */
interface Watched {
  readonly host: Host;
  readonly cluster: ClusterMembership;
  readonly logDirs: LogDirs;
  readonly metrics: BrokerMetrics;
}

/** The monitored parts that handlers do not see. */
interface MonitoredParts {
  /** `null` under simulation. */
  readonly program: Program | null;
  readonly connections: () => Iterable<ServerConnection>;
  /** The memory held by requests and responses in progress. */
  readonly memory: () => ServerMemory;
  readonly strain: ClientStrain;
  readonly events: EventHistory;
}

/**
 * Runs a broker's always-on monitoring: meter ticks, unclean election counts and disk
 * usage.
 */
export class Monitoring {
  /** By the path of the log directory. */
  readonly diskTrends = new Map<string, DiskTrend>();
  readonly cpu: CpuHistory = new CpuHistory();
  /** Notified of each completed request, if tracing is enabled. */
  onRequest: ((request: EndedRequest) => void) | null = null;
  /** Whether the broker is in controlled shutdown. */
  isStopping = false;
  /** What stops the broker against its will, such as `the loss of the ACLs`. */
  failure: string | null = null;
  #stopTicking: () => void = () => {};

  constructor(readonly parts: MonitoredParts) {}

  start(broker: Watched): void {
    const { host: { clock }, metrics } = broker;
    const busySeconds = () => this.parts.program?.vitals.loopBusySeconds() ?? 0;
    const busyBefore = busySeconds();
    const tickLater = (number: number, beforeMs: number) => {
      this.#stopTicking = clock.after(TICK_MS, () => {
        const nowMs = clock.monotonicMs();
        metrics.busy.count = busySeconds() - busyBefore;
        metrics.tick(new Tick(nowMs - beforeMs));
        forgetDeletedTopics(broker);
        if (number % TICKS_PER_MINUTE === 0) {
          const sample = this.parts.program?.vitals.cpuSample();
          if (sample !== undefined) this.cpu.note(nowMs, sample);
          this.#lookAtDisks(broker, nowMs);
        }
        tickLater(number + 1, nowMs);
      });
    };
    tickLater(0, clock.monotonicMs());
    broker.cluster.onChange((after, before) => {
      if (before.controllerId !== broker.cluster.brokerId) return;
      metrics.uncleanElections.count += uncleanElectionCount(before, after);
    });
  }

  close(): void {
    this.#stopTicking();
  }

  #lookAtDisks(broker: Watched, nowMs: number): void {
    for (const { path, state } of broker.logDirs.directories) {
      const freeBytes = state.isOnline ? spaceOf(broker, path).freeBytes : -1;
      if (freeBytes < 0) continue;
      if (!this.diskTrends.has(path)) {
        this.diskTrends.set(path, new DiskTrend());
      }
      this.diskTrends.get(path)!.note(nowMs, freeBytes);
    }
  }
}

/** Both are -1 if the disk does not respond. */
export function spaceOf({ host }: Watched, path: string) {
  try {
    return host.disk.space(path);
  } catch (error) {
    if (error instanceof HostError) return { totalBytes: -1, freeBytes: -1 };
    throw error;
  }
}

/**
 * A controller decides based on an image that it has seen: a new leader that was not in
 * the ISR of that image was elected uncleanly.
 */
function uncleanElectionCount(
  before: ClusterImage,
  after: ClusterImage,
): number {
  return topicsDelta(before, after).changed.flatMap((topic) =>
    topic.before.partitions.filter(({ index, isr, elr, isRecovering }) => {
      const next = topic.after.partitions[index];
      if (next === undefined || next.leader === NO_LEADER) return false;
      if (next.isRecovering && !isRecovering) return true;
      return isr.length > 0 && !isr.includes(next.leader) &&
        !elr?.some(({ id }) => id === next.leader);
    })
  ).length;
}

function forgetDeletedTopics({ metrics, cluster }: Watched): void {
  for (const name of metrics.topics.keys()) {
    if (!cluster.image.topics.has(name)) metrics.topics.delete(name);
  }
}
