// What a controller reports about itself to other nodes.

import type { Durations } from "../../ensemble/durations.ts";
import { roleOf } from "../../ensemble/server/server_view.ts";
import { MINUTE_MS } from "../../platform/base/units.ts";
import { VERSION } from "../../platform/base/version.ts";
import { controllerSettingsOf } from "../../platform/config/broker/controller_settings.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import type { OpenQuorumChannelResponse } from "../../platform/wire/kafka/messages/open_quorum_channel.ts";
import type { ControllerState } from "./controller_api.ts";

/** An idle quorum writes nothing, and its disks may have recovered since. */
const FSYNC_MEMORY_MS = 10 * MINUTE_MS;

/** @param listsFolders Whether to read the disk for histories that are set aside. */
export function describeController(
  controller: ControllerState,
  listsFolders: boolean,
): OpenQuorumChannelResponse {
  const { net, view, context } = controller;
  const guard = view?.peer?.guard;
  return {
    errorCode: ErrorCode.NONE,
    errorMessage: null,
    clusterId: net.clusterId,
    nodeId: context.settings.nodeId,
    voters: controller.voters,
    candidateIds: controller.candidateIds,
    advertisedHost:
      net.self !== null && controller.listeners.hasAdvertisedHost()
        ? net.self.host
        : "",
    release: VERSION,
    settings: controllerSettingsOf(context.config),
    fsyncMs: view
      ? recentFsyncMs(view.store.fsyncs, context.host.clock.monotonicMs())
      : 0,
    status: {
      role: (view && roleOf(view)) ?? "none",
      originMs: net.originMs(),
      votersVersion: `${view?.members()?.version ?? 0}`,
      hasMetadata: view === null
        ? !controller.isNew
        : view.store.lastLoggedZxid > 0n,
      hasBrokerData: controller.hasBrokerData,
      comparisonCount: guard?.comparisonCount ?? 0,
      isDifferent: guard?.isDifferent ?? false,
      setAside: view && listsFolders ? view.store.setAsideHistories() : [],
    },
  };
}

/** The shorter of the last two, because one slow fsync can be a pause of the process. */
function recentFsyncMs(
  { lastMs, previousMs, lastAtMs }: Durations,
  nowMs: number,
): number {
  return nowMs - lastAtMs > FSYNC_MEMORY_MS
    ? 0
    : Math.round(Math.min(lastMs, previousMs));
}
