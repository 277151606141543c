// PeerHeartbeat (key 15021, kq's own): shows another broker that this one is alive.

import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import {
  peerHeartbeatRequest,
  peerHeartbeatResponse,
} from "../../../platform/wire/kafka/messages/peer_heartbeat.ts";
import {
  type HandlerContext,
  serve,
  topLevelFailure,
} from "../../api/context.ts";

export const peerHeartbeat = serve(
  peerHeartbeatRequest,
  peerHeartbeatResponse,
  {
    versions: [0, 0],
    requires: [["ClusterAction", "Cluster"]],
    handle: (
      _request,
      { broker }: HandlerContext<"heartbeats" | "logDirs">,
    ) => ({
      errorCode: ErrorCode.NONE,
      timeMs: Math.floor(broker.host.clock.wallMs()),
      silentBrokers: broker.heartbeats.silentBrokers,
      isDiskFull: broker.logDirs.isAnyFull,
    }),
    failure: topLevelFailure,
  },
);
