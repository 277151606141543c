// OpenQuorumChannel (key 15060, kq's own): turns an authenticated connection to a
// controller listener into a connection of the coordinator ensemble. After a response
// without an error, both sides speak that channel's protocol, and the client speaks first.

import { type Infer, message } from "../schema.ts";

export const openQuorumChannelRequest = message({
  key: 15060,
  name: "OpenQuorumChannelRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    /** Null if the sender does not know it yet. */
    clusterId: { type: "string", nullableSince: 0 },
    /** The controller that the sender expects to reach; -1 for any. */
    nodeId: "int32",
    /** 1 session, 2 replication, 3 election, 4 relay; 0 only describes the controller. */
    channel: "int8",
    /** The sending controller and its advertised address. */
    sender: {
      tag: 0,
      struct: {
        id: { type: "int32", default: -1 },
        host: "string",
        port: "uint16",
      },
    },
    /** When the sender's cluster was created, since 1970; 0 if it does not know. */
    originMs: { type: "int64", tag: 1, default: 0 },
    /** Asks the leader to have its followers compare their digests now. */
    sendDigest: { type: "bool", tag: 2, default: false },
  },
});

export const openQuorumChannelResponse = message({
  key: 15060,
  name: "OpenQuorumChannelResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    errorCode: "int16",
    errorMessage: { type: "string", nullableSince: 0, default: null },
    clusterId: { type: "string", nullableSince: 0, default: null },
    nodeId: { type: "int32", default: -1 },
    /** Null until the controller belongs to a quorum. */
    voters: {
      nullableSince: 0,
      default: null,
      array: { id: "int32", host: "string", port: "uint16" },
    },
    /** Before that: the controllers with which it would form a new quorum. */
    candidateIds: { array: "int32", nullableSince: 0, default: null },
    status: {
      tag: 0,
      struct: {
        /** "leader", "follower" or "none"; empty from a release without a status. */
        role: "string",
        originMs: "int64",
        /** A zxid in decimal, which a number would round. */
        votersVersion: { type: "string", default: "0" },
        hasMetadata: "bool",
        /** Whether the node's broker has a copy of the metadata. */
        hasBrokerData: "bool",
        /** How often it has compared its digest with a leader's. */
        comparisonCount: "int64",
        isDifferent: "bool",
        /** Only for channel 0. */
        setAside: { array: { path: "string", reason: "string" } },
      },
    },
    /** The host that the controller's settings advertise; empty if they name none. */
    advertisedHost: { type: "string", tag: 1, default: "" },
    // Do not reuse tag 2, which 1.0.0 reads.
    /** The controller's values of the settings that Kafka reads there, unless they are defaults. */
    settings: { tag: 3, array: { name: "string", value: "string" } },
    /** How long the latest fsyncs of its metadata took at least; 0 if there was none recently. */
    fsyncMs: { type: "int32", tag: 4 },
    /** Its release of kq; empty up to 1.0.0. */
    release: { type: "string", tag: 5 },
  },
});

export type OpenQuorumChannelRequest = Infer<typeof openQuorumChannelRequest>;
export type OpenQuorumChannelResponse = Infer<typeof openQuorumChannelResponse>;
