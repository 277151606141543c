// Finds a broker for a request, and relays the request to it; see relay_protocol.ts.

import { RETRY_BACKOFF_MS } from "../../platform/base/backoff.ts";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { Serial } from "../../platform/base/serial.ts";
import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import { withDeadline } from "../../platform/host/deadline.ts";
import { type Clock, HostError, sleep } from "../../platform/host/host.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { isZkError, ZkError } from "../../platform/wire/zookeeper/errors.ts";
import { Channel } from "./channels.ts";
import type { QuorumNet } from "./quorum_net.ts";
import {
  RELAY_TIMEOUT_MS,
  RelayChannel,
  relayHello,
  relayPath,
  type RelayRequest,
  relayRequest,
  relayResponse,
} from "../handlers/controller/relay_protocol.ts";

/** How long a broker has to connect before the next one is called. */
const CALL_TIMEOUT_MS = 4000;
/** How long a request may wait for a broker. */
const FIND_BROKER_MS = 20_000;

export class Relay {
  /** The channel has one acceptor, so one broker is called at a time. */
  readonly #calls = new Serial();
  /** A call starts only when the znode of the previous one is deleted. */
  readonly #signals = new Serial();

  constructor(readonly clock: Clock, readonly net: QuorumNet) {}

  /**
   * Sends a request once, to the first of these brokers that connects.
   *
   * @returns The body of the response.
   * @throws {KafkaError} BROKER_NOT_AVAILABLE if it was not sent; REQUEST_TIMED_OUT if its result is unknown.
   */
  async send(
    znodes: ZnodeClient,
    brokerIds: readonly number[],
    request: RelayRequest,
  ): Promise<Uint8Array> {
    const channel = await this.#open(znodes, brokerIds);
    const cancel = this.clock.after(RELAY_TIMEOUT_MS, () => channel.io.close());
    try {
      await channel.send(relayRequest, request);
      const { errorCode, errorMessage, body } = await channel.receive(
        relayResponse,
      );
      if (body === null) throw KafkaError.ofCode(errorCode, errorMessage);
      return body;
    } catch (error) {
      if (!(error instanceof HostError)) throw error;
      throw new KafkaError(
        "REQUEST_TIMED_OUT",
        `The broker that got this request did not respond (${error.message}); check whether it took effect, and retry.`,
      );
    } finally {
      cancel();
      channel.io.close();
    }
  }

  async #open(
    znodes: ZnodeClient,
    brokerIds: readonly number[],
  ): Promise<RelayChannel> {
    const deadlineMs = this.clock.monotonicMs() + FIND_BROKER_MS;
    for (const brokerId of brokerIds) {
      const channel = await this.#calls.run(() =>
        this.clock.monotonicMs() < deadlineMs
          ? this.#call(znodes, brokerId)
          : null
      );
      if (channel !== null) return channel;
    }
    throw new KafkaError(
      "BROKER_NOT_AVAILABLE",
      "The controller needs a running broker of kq for this request, and found none; start a broker.",
    );
  }

  /** @returns `null` if the broker does not connect in time. */
  async #call(
    znodes: ZnodeClient,
    brokerId: number,
  ): Promise<RelayChannel | null> {
    const connected = Promise.withResolvers<RelayChannel>();
    const accepted: RelayChannel[] = [];
    const listener = await this.net.listen(
      { host: "", port: Channel.relay },
      (io) => {
        const channel = new RelayChannel(io);
        accepted.push(channel);
        // A broker that was called earlier may connect late.
        channel.receive(relayHello).then(
          (hello) => hello.brokerId === brokerId && connected.resolve(channel),
          () => io.close(),
        );
      },
    );
    const result = withDeadline(
      this.clock,
      CALL_TIMEOUT_MS,
      connected.promise,
      () => null,
    );
    // Without a quorum this takes longer than the call.
    const deadlineMs = this.clock.monotonicMs() + CALL_TIMEOUT_MS;
    this.#signals.run(() =>
      this.#signal(znodes, relayPath(brokerId), result, deadlineMs)
    ).catch((error) => {
      if (!(error instanceof ZkError)) connected.reject(error);
    });
    let chosen: RelayChannel | null = null;
    try {
      return chosen = await result;
    } finally {
      listener.close();
      for (const channel of accepted) {
        if (channel !== chosen) channel.io.close();
      }
    }
  }

  /** Holds the znode until the call has ended. Another controller may hold it first. */
  async #signal(
    znodes: ZnodeClient,
    path: string,
    call: Promise<unknown>,
    deadlineMs: number,
  ): Promise<void> {
    const data = encodeUtf8(JSON.stringify(this.net.self));
    while (this.clock.monotonicMs() < deadlineMs) {
      await znodes.create(path, data, "ephemeral").catch((error) => {
        if (!isZkError(error, "NODE_EXISTS")) throw error;
      });
      // After a lost connection, NODE_EXISTS may be the result of this session's own write.
      if ((await znodes.exists(path))?.ephemeralOwner === znodes.sessionId) {
        await call;
        return await znodes.delete(path, -1);
      }
      await sleep(this.clock, RETRY_BACKOFF_MS);
    }
  }
}
