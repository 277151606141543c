// DescribeVoters (key 15062, kq's own): the voters of a controller quorum as one broker
// reaches them, and whether their metadata is equal.

import { type Infer, message } from "../schema.ts";

export const describeVotersRequest = message({
  key: 15062,
  name: "DescribeVotersRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    /** Compares the digests now; otherwise the last background comparison is reported. */
    compare: "bool",
  },
});

export const describeVotersResponse = message({
  key: 15062,
  name: "DescribeVotersResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    throttleTimeMs: "int32",
    errorCode: "int16",
    errorMessage: { type: "string", nullableSince: 0, default: null },
    /** The SCRAM user with which the responding node authenticates to controllers. */
    nodeUser: { type: "string", nullableSince: 0, default: null },
    voters: {
      array: {
        id: "int32",
        host: "string",
        port: "uint16",
        /** A `VoterState`. */
        state: "string",
        setAside: { array: { path: "string", reason: "string" } },
        /** As the voter has reported it in OpenQuorumChannel. */
        fsyncMs: { type: "int32", tag: 0 },
      },
    },
    // Do not reuse tag 0, which 1.0.0 reads.
    /** The `settings` of the remote controller that the responding node last connected to. */
    controllerSettings: { tag: 1, array: { name: "string", value: "string" } },
  },
});

export type VoterState =
  | "leader"
  /** It follows the leader, and their digests were equal at the last comparison. */
  | "equal"
  | "different"
  /** It or the leader runs a release that does not compare, or it did not do so in time. */
  | "unchecked"
  /** It runs, but neither leads nor follows. */
  | "joining"
  | "unreachable";

export type DescribeVotersResponse = Infer<typeof describeVotersResponse>;
