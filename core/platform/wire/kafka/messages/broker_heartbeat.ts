// BrokerHeartbeat (key 63): how a broker of a KRaft cluster keeps its session alive.
//
// v1 adds `offlineLogDirs`.
//
// v2 adds `cordonedLogDirs`.

import { type Infer, message } from "../schema.ts";

export const brokerHeartbeatRequest = message({
  key: 63,
  name: "BrokerHeartbeatRequest",
  versions: [0, 2],
  flexibleSince: 0,
  fields: {
    brokerId: "int32",
    brokerEpoch: { type: "int64", default: -1 },
    currentMetadataOffset: "int64",
    wantFence: "bool",
    wantShutDown: "bool",
    offlineLogDirs: { array: "uuid", tag: 0, since: 1 },
    cordonedLogDirs: {
      array: "uuid",
      tag: 1,
      since: 2,
      nullableSince: 2,
      default: null,
    },
  },
});

export const brokerHeartbeatResponse = message({
  key: 63,
  name: "BrokerHeartbeatResponse",
  versions: [0, 2],
  flexibleSince: 0,
  fields: {
    throttleTimeMs: "int32",
    errorCode: "int16",
    isCaughtUp: { type: "bool", default: false },
    isFenced: { type: "bool", default: true },
    shouldShutDown: "bool",
  },
});

export type BrokerHeartbeatRequest = Infer<typeof brokerHeartbeatRequest>;
export type BrokerHeartbeatResponse = Infer<typeof brokerHeartbeatResponse>;
