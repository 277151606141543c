// The hook that authenticates a client connection before it is used. The supplied
// function decides what is sent; the connection only carries it.

import type { Infer, InferInput, MessageSchema } from "../wire/kafka/schema.ts";
import type { Exchange } from "./exchange.ts";

/**
 * What authentication may do with its connection; everything else waits until it is
 * done.
 */
export interface LoginChannel {
  /** `host:port` of the broker. */
  readonly address: string;
  /** The highest version that both sides know, -1 for none. */
  versionOf(request: MessageSchema): number;
  send<Q extends MessageSchema, R extends MessageSchema>(
    api: Exchange<Q, R>,
    version: number,
    request: InferInput<Q>,
  ): Promise<Infer<R>>;
  /** Sends a token without Kafka's header; returns the broker's token, which has none either, or else nothing. */
  sendBare(token: Uint8Array, hasResponse: boolean): Promise<Uint8Array>;
}

/**
 * Authenticates a connection.
 *
 * @returns Milliseconds until it has to be repeated; 0 for never.
 * @throws {KafkaError} `SASL_AUTHENTICATION_FAILED` if the broker rejects the
 *   credentials.
 */
export type ConnectionLogin = (channel: LoginChannel) => Promise<number>;
