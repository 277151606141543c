// An in-memory network on which the broker's own process is a super user, for `--apply`.
// No socket leads to it, and every address leads to this broker.

import type { ClientNet, Connection } from "../../platform/host/host.ts";
import { memoryConnection } from "../../platform/rpc/memory_connection.ts";
import { codecFor } from "../../platform/wire/kafka/codec.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { encodeResponseFrame } from "../../platform/wire/kafka/frames.ts";
import { decodeRequestHeader } from "../../platform/wire/kafka/headers.ts";
import { Reader } from "../../platform/wire/reader.ts";
import type { Broker } from "../api/broker.ts";
import type { ClientConnection, ServedApi } from "../api/context.ts";
import { failureOf } from "../common/error_response.ts";
import { topicIdMapping } from "./topic_ids.ts";
import { ALLOW_ALL, BROKER_CLIENT_ID } from "../auth/broker_traffic.ts";

/** @param listenerName Metadata responses carry the addresses of this listener. */
export function localNet(
  broker: Broker,
  listenerName: string,
  apis: readonly ServedApi[],
): ClientNet {
  return {
    connect: () => Promise.resolve(localConnection(broker, listenerName, apis)),
  };
}

function localConnection(
  broker: Broker,
  listenerName: string,
  apis: readonly ServedApi[],
): Connection {
  const connection = socketlessConnection({
    principal: "User:kq-apply",
    peerHost: "127.0.0.1",
    listenerName,
  });
  return memoryConnection((frame) => respond(broker, apis, connection, frame));
}

/** The connection of a request that did not arrive on one of this broker's listeners. */
export function socketlessConnection(
  client: Pick<ClientConnection, "principal" | "peerHost" | "listenerName">,
): ClientConnection {
  return {
    ...client,
    id: -1,
    peer: `${client.peerHost}:0`,
    login: null,
    clientSoftwareName: "",
    clientSoftwareVersion: "",
    isOpen: true,
    isReading: true,
    closed: new Promise(() => {}),
    quiet: () => {},
    holdUntil: () => {},
  };
}

async function respond(
  broker: Broker,
  apis: readonly ServedApi[],
  connection: ClientConnection,
  frame: Uint8Array,
): Promise<Uint8Array> {
  const reader = new Reader(frame);
  const { clientId } = decodeRequestHeader(reader);
  const view = new DataView(frame.buffer, frame.byteOffset);
  const [apiKey, apiVersion, correlationId] = [
    view.getInt16(0),
    view.getInt16(2),
    view.getInt32(4),
  ];
  const api = apis.find(({ key }) => key === apiKey)!;
  const context = {
    broker,
    connection,
    authorizer: ALLOW_ALL,
    apiKey,
    apiVersion,
    correlationId,
    clientId,
    isFromBroker: clientId === BROKER_CLIENT_ID,
  };
  const request = codecFor(api.request, apiVersion).decode(reader);
  const { image } = broker.cluster;
  const topicIds = topicIdMapping(apiKey, apiVersion);
  topicIds?.addNames(request as never, image);
  let body: unknown;
  let version = apiVersion;
  try {
    if (apiVersion > api.maxVersion) {
      // Only ApiVersions arrives in a version that is too new; its error has version 0.
      version = 0;
      throw new KafkaError("UNSUPPORTED_VERSION");
    }
    body = await api.handle(request, context);
  } catch (error) {
    body = api.failure(failureOf(error), request, context);
  }
  topicIds?.addIds(body as never, image);
  return encodeResponseFrame({ ...api.response, key: apiKey }, {
    version,
    correlationId,
    body: body as never,
  });
}
