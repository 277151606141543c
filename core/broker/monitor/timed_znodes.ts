// Wraps a coordinator session to time its calls, track its writes and count its disconnects.

import type { Logger } from "../../platform/base/logger.ts";
import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import type { Clock } from "../../platform/host/host.ts";
import type { SessionMetrics } from "../../platform/metrics/broker_metrics.ts";
import { isZkError } from "../../platform/wire/zookeeper/errors.ts";
import { MetadataWrites } from "./metadata_writes.ts";

/** @param znodes Must be connected. */
export function timedZnodes(
  znodes: ZnodeClient,
  clock: Clock,
  metrics: SessionMetrics,
  logger: Logger,
): ZnodeClient {
  countStates(znodes, metrics);
  const writes = new MetadataWrites(clock, logger);
  metrics.writeProblem = () => writes.problem;
  const timed = <T>(call: Promise<T>) => {
    const beganMs = clock.monotonicMs();
    const end = (outcome: unknown) => {
      metrics.latency.add(clock.monotonicMs() - beganMs);
      if (isZkError(outcome, "AUTH_FAILED")) metrics.authFailures.count++;
    };
    call.then(end, end);
    return call;
  };
  return {
    get sessionId() {
      return znodes.sessionId;
    },
    get livesUntilMs() {
      return znodes.livesUntilMs;
    },
    create: (...given) =>
      timed(
        writes.track(znodes.create(...given), [{
          kind: "create",
          path: given[0],
        }]),
      ),
    get: (...given) => timed(znodes.get(...given)),
    exists: (...given) => timed(znodes.exists(...given)),
    set: (...given) =>
      timed(
        writes.track(znodes.set(...given), [{ kind: "set", path: given[0] }]),
      ),
    children: (...given) => timed(znodes.children(...given)),
    delete: (...given) =>
      timed(
        writes.track(znodes.delete(...given), [{
          kind: "delete",
          path: given[0],
        }]),
      ),
    multi: (...given) =>
      timed(
        writes.track(znodes.multi(...given), given[0]),
      ),
    onState: (run) => znodes.onState(run),
    checkReconnects: (check) => znodes.checkReconnects?.(check),
    close: () => znodes.close(),
  };
}

function countStates(znodes: ZnodeClient, metrics: SessionMetrics): void {
  metrics.isConnected = true;
  metrics.connects.count++;
  znodes.onState((state) => {
    metrics.isConnected = state === "connected";
    if (state === "connected") metrics.connects.count++;
    if (state === "disconnected") metrics.disconnects.count++;
    if (state === "expired") metrics.expiries.count++;
  });
}
