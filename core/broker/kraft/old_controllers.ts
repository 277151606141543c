// Stops a starting node that has reached a controller older than `OLDEST_PEER`.
//
// Controllers after 1.0.0 report their release when a channel opens. The others name it only in
// their response to `srvr`, and only while the quorum has a leader.

import { askWord } from "../../ensemble/four_letter_client.ts";
import { NOT_SERVING } from "../../ensemble/server/server_view.ts";
import type { Voter } from "../../platform/config/broker/kraft_settings.ts";
import { type Host, HostError, sleep } from "../../platform/host/host.ts";
import { oldPeerError } from "../common/oldest_peer.ts";
import { memberOf } from "./channels.ts";
import type { QuorumNet } from "./quorum_net.ts";

const TIMEOUT_MS = 2000;
const POLL_MS = 100;

/** @throws {ConfigError} If a controller that this node has reached is too old. */
export async function rejectOldControllers(
  host: Host,
  net: QuorumNet,
): Promise<void> {
  for (const controller of [...net.withoutRelease.values()]) {
    const status = await statusOf({ ...host, net }, controller);
    if (/^Zookeeper version: \S+-kq0\./.test(status)) {
      throw oldPeerError(`controller ${controller.id}`);
    }
  }
  net.withoutRelease.clear();
}

/** Empty if the controller is unreachable. A follower serves a little later than its leader. */
async function statusOf(host: Host, controller: Voter): Promise<string> {
  const deadlineMs = host.clock.monotonicMs() + TIMEOUT_MS;
  try {
    for (;;) {
      const { client } = memberOf(controller);
      const status = await askWord(host, client!, "srvr", TIMEOUT_MS);
      if (status !== NOT_SERVING || host.clock.monotonicMs() >= deadlineMs) {
        return status;
      }
      await sleep(host.clock, POLL_MS);
    }
  } catch (error) {
    if (error instanceof HostError) return "";
    throw error;
  }
}
