// Saves and serves the broker's event history and load history, and finds the events that no state
// machine reports. It samples once a second, so that Produce and Fetch do no work for it.

import { logEvent, logEvents } from "../../../platform/logging/events.ts";
import { SECOND_MS } from "../../../platform/base/units.ts";
import type { BrokerFeature } from "../../api/feature.ts";
import { ClusterWatch } from "./cluster_watch.ts";
import { watchedApi } from "./coordinator_requests.ts";
import { describeEvents } from "./describe_events.ts";
import { EventFile } from "./event_file.ts";
import { describeLoadHistory, LoadHistory } from "./load_history.ts";
import { QuorumWatch } from "./quorum_watch.ts";
import { SlowDisks } from "./slow_disks.ts";
import { SlowWrites } from "./slow_writes.ts";
import { UnreadRecords } from "./unread_records.ts";

const TICK_MS = SECOND_MS;

export const eventsFeature: BrokerFeature = {
  apis: [describeEvents, describeLoadHistory],
  start: ({ broker, peers, session }) => {
    const { host: { clock }, logger, brokerId } = broker;
    const file = new EventFile(broker);
    const cluster = new ClusterWatch(broker, session);
    file.tick();
    const quorum = new QuorumWatch(broker);
    const load = new LoadHistory(clock, broker.metrics.allTopics);
    const unread = new UnreadRecords(broker, peers);
    let writes = new SlowWrites(broker);
    let disks = new SlowDisks(broker);
    let tickedMs = clock.monotonicMs();
    const tick = (): void => {
      const nowMs = clock.monotonicMs();
      const lateMs = Math.round(nowMs - tickedMs - TICK_MS);
      tickedMs = nowMs;
      cancel = clock.after(TICK_MS, tick);
      if (lateMs >= SECOND_MS) {
        logEvent(logger, {
          kind: "broker-paused",
          brokerId,
          ageMs: lateMs,
          cause: `it did not run for at least ${lateMs} ms`,
        });
        // The pause must not be blamed on followers or disks.
        writes = new SlowWrites(broker);
        disks = new SlowDisks(broker);
      }
      logEvents(logger, [
        ...quorum.tick(),
        ...writes.tick(nowMs),
        ...disks.tick(),
      ]);
      load.tick();
      unread.tick(nowMs);
      file.tick();
    };
    let cancel = clock.after(TICK_MS, tick);
    const stopListening = broker.host.threads?.watchdog.onStall((cause) =>
      logEvent(logger, { kind: "thread-stalled", brokerId, cause })
    );
    return {
      service: load,
      wrapApis: (apis) => apis.map((api) => watchedApi(api, unread)),
      stop: () => {
        cancel();
        stopListening?.();
        cluster.stop();
        file.close(broker.monitoring.failure === null);
      },
    };
  },
};
