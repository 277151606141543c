// The oldest release of kq that this one shares a cluster with.

import { ConfigError } from "../../platform/config/config_error.ts";

export const OLDEST_PEER = "1.0.0";

/** The error that stops a starting node. @param peer Such as `broker 2`. */
export function oldPeerError(peer: string): ConfigError {
  return new ConfigError(
    `Cannot join the cluster: ${peer} runs a release of kq before ${OLDEST_PEER}. Either do a rolling upgrade ` +
      `to ${OLDEST_PEER} first, or stop all nodes and then start them with this version`,
  );
}
