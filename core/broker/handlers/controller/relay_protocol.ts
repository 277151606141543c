// How a controller has a broker serve an admin request (KIP-919), so that validation,
// authorization and the audit log have one implementation.
//
// A controller has no credentials for a broker's listener, so the broker connects:
//
//   1. The controller writes its address to the broker's ephemeral znode `relayPath`.
//   2. The broker opens the channel `relay`, and sends `relayHello`.
//   3. The controller sends `relayRequest`, and the broker `relayResponse`.
//
// The request itself is never stored, because it may hold a password.

import { MIB } from "../../../platform/base/units.ts";
import { type Connection, HostError } from "../../../platform/host/host.ts";
import { FrameStream } from "../../../platform/rpc/frame_stream.ts";
import { decodeWhole } from "../../../platform/wire/kafka/codec.ts";
import {
  type Infer,
  type InferInput,
  message,
  type MessageSchema,
} from "../../../platform/wire/kafka/schema.ts";
import { Writer } from "../../../platform/wire/writer.ts";
import type { ServedApi } from "../../api/context.ts";
import { alterPartitionReassignments } from "./alter_partition_reassignments.ts";
import { encodeBody } from "./forwarding.ts";
import { listPartitionReassignments } from "./list_partition_reassignments.ts";
import { describeConfigs } from "../describe_configs.ts";
import { incrementalAlterConfigs } from "../incremental_alter_configs.ts";
import { createAcls, deleteAcls, describeAcls } from "../security/acls.ts";

/** What Kafka's Admin client sends to a controller, apart from the quorum's own APIs. */
export const RELAYED_APIS: readonly ServedApi[] = [
  describeAcls,
  createAcls,
  deleteAcls,
  describeConfigs,
  incrementalAlterConfigs,
  alterPartitionReassignments,
  listPartitionReassignments,
];

/** How long a channel stays open. Clients give up after 30 s by default. */
export const RELAY_TIMEOUT_MS = 25_000;

export function relayPath(brokerId: number): string {
  return `/admin/kq_relay_${brokerId}`;
}

export const relayHello = message({
  name: "RelayHello",
  versions: [0, 0],
  flexibleSince: 0,
  fields: { brokerId: "int32" },
});

export const relayRequest = message({
  name: "RelayRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    apiKey: "int16",
    apiVersion: "int16",
    body: "bytes",
    principal: "string",
    peerHost: "string",
    /** Whether the controller has an authorizer. The next two fields are its settings. */
    hasAuthorizer: "bool",
    isSuperUser: "bool",
    allowsWhereNoRule: "bool",
  },
});

export type RelayRequest = Infer<typeof relayRequest>;

export const relayResponse = message({
  name: "RelayResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    errorCode: "int16",
    errorMessage: { type: "string", nullableSince: 0, default: null },
    /** `null` if the broker could not pass the request to its handler. */
    body: { type: "bytes", nullableSince: 0, default: null },
  },
});

/** One end of the channel. */
export class RelayChannel {
  readonly #frames: FrameStream;

  constructor(readonly io: Connection) {
    this.#frames = new FrameStream(io, { frameMaxBytes: 100 * MIB });
  }

  async send<S extends MessageSchema>(
    schema: S,
    value: InferInput<S>,
  ): Promise<void> {
    const body = encodeBody(schema, 0, value);
    const prefix = new Writer();
    prefix.int32(body.length);
    await this.io.write(prefix.written());
    await this.io.write(body);
  }

  /** @throws {HostError} If the channel is closed. */
  async receive<S extends MessageSchema>(schema: S): Promise<Infer<S>> {
    const frame = await this.#frames.next();
    if (frame !== null) return decodeWhole(schema, 0, frame);
    throw new HostError("reset", `${this.io.peer} closed the connection`);
  }
}
