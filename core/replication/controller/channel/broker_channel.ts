// The controller's connection to one broker. It sends control requests one at a time. A
// newer state replaces a queued one, so that nothing piles up for a slow broker.
//
//   state ─► pending requests ─► sent and acknowledged, one by one ─► up to date
//              ▲                          └─► failed: backoff, then resend all
//              └── a newer state meanwhile

import { type Host, sleep } from "../../../platform/host/host.ts";
import {
  INTER_BROKER_KEEP_ALIVE,
  KafkaConnection,
  type LinkSecurity,
  UNSECURED,
} from "../../../platform/rpc/client.ts";
import { exchange } from "../../../platform/rpc/exchange.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  leaderAndIsrRequest,
  leaderAndIsrResponse,
} from "../../../platform/wire/kafka/messages/leader_and_isr.ts";
import {
  stopReplicaRequest,
  stopReplicaResponse,
} from "../../../platform/wire/kafka/messages/stop_replica.ts";
import {
  updateMetadataRequest,
  updateMetadataResponse,
} from "../../../platform/wire/kafka/messages/update_metadata.ts";
import type {
  BrokerEndpoint,
  BrokerImage,
  PartitionImage,
  TopicImage,
} from "../../metadata/cluster_image.ts";
import {
  type ControlContext,
  leaderAndIsrOf,
  type ReplicaResult,
  replicaResults,
  stopReplicaOf,
  updateMetadataOf,
} from "./control_messages.ts";
import {
  type ControlRequest,
  controlRequestsFor,
  type ControlState,
} from "./control_requests.ts";
import { RETRY_BACKOFF_MS } from "../../../platform/base/backoff.ts";

const LEADER_AND_ISR = exchange(leaderAndIsrRequest, leaderAndIsrResponse);
const STOP_REPLICA = exchange(stopReplicaRequest, stopReplicaResponse);
const UPDATE_METADATA = exchange(updateMetadataRequest, updateMetadataResponse);

/** How many consecutive failures occur before one is logged. */
const FAILURES_LOGGED = 50;
const CONNECT_TIMEOUT_MS = 5000;

interface BrokerChannelOptions {
  readonly host: Host;
  readonly controllerId: number;
  readonly controllerEpoch: number;
  readonly broker: BrokerImage;
  /** A broker's inter-broker endpoint. */
  readonly endpointOf: (broker: BrokerImage) => BrokerEndpoint | null;
  /** The security of connections; plaintext if omitted. */
  readonly security?: LinkSecurity;
  /** The request timeout. */
  readonly timeoutMs: () => number;
  /** The offline replicas of a partition. */
  readonly offlineOf: (
    topic: TopicImage,
    partition: PartitionImage,
  ) => number[];
  /** Called when a broker has reported whether its replica is usable. */
  readonly onReplica: (result: ReplicaResult) => void;
  /** Called when the broker has acknowledged all pending state. */
  readonly onAcknowledged: (acknowledged: ControlState) => void;
  readonly logger: (line: string) => void;
}

const NONE: ReadonlySet<string> = new Set();

/** Sends the controller's latest state to one broker, one request at a time. */
export class BrokerChannel {
  readonly #options: BrokerChannelOptions;
  #connection: KafkaConnection | null = null;
  #acknowledged: ControlState | null = null;
  #wanted: ControlState | null = null;
  #mustRespond = false;
  #isRunning = false;
  #isClosed = false;
  /** Consecutive failures. */
  #failureCount = 0;

  constructor(options: BrokerChannelOptions) {
    this.#options = options;
  }

  get broker(): BrokerImage {
    return this.#options.broker;
  }

  /** The state that the broker has acknowledged; `null` for none yet. */
  get acknowledged(): ControlState | null {
    return this.#acknowledged;
  }

  publish(now: ControlState): void {
    this.#wanted = now;
    this.#run();
  }

  /** Makes the broker report again whether each of its replicas is usable. */
  askForReplicas(): void {
    this.#mustRespond = true;
    this.#run();
  }

  close(): void {
    this.#isClosed = true;
    this.#connection?.close();
  }

  #run(): void {
    if (this.#isRunning || this.#isClosed) return;
    this.#isRunning = true;
    void this.#sendAll();
  }

  async #sendAll(): Promise<void> {
    const { host, broker, onAcknowledged, logger } = this.#options;
    while (!this.#isClosed) {
      const now = this.#wanted;
      const mustRespond = this.#mustRespond;
      if (now === null || (now === this.#acknowledged && !mustRespond)) break;
      this.#mustRespond = false;
      try {
        // kq brokers watch the znodes, and are sent only what is not in them yet.
        const acknowledged = broker.isKq === true
          ? { image: now.image, deleted: this.#acknowledged?.deleted ?? NONE }
          : this.#acknowledged;
        const orders = controlRequestsFor(
          broker.id,
          acknowledged,
          now,
          mustRespond,
        );
        for (const order of orders) await this.#send(order, now);
        this.#acknowledged = now;
        this.#failureCount = 0;
        if (!this.#isClosed) onAcknowledged(now);
      } catch (error) {
        if (this.#isClosed) return;
        this.#mustRespond ||= mustRespond;
        this.#failureCount += 1;
        // A broker may register a while before it listens.
        if (this.#failureCount === FAILURES_LOGGED) {
          const why = error instanceof Error ? error.message : String(error);
          logger(
            "Controller: cannot send a metadata update to broker " +
              `${broker.id}, retrying: ${why}`,
          );
        }
        await sleep(host.clock, RETRY_BACKOFF_MS);
      }
    }
    this.#isRunning = false;
  }

  /** @throws {KafkaError | HostError} If there is no response, or the whole request is rejected. */
  async #send(order: ControlRequest, { image }: ControlState): Promise<void> {
    const connection = await this.#connected();
    const { controllerId, controllerEpoch, broker } = this.#options;
    const contextFor = (version: number): ControlContext => ({
      header: { controllerId, controllerEpoch, brokerEpoch: broker.epoch },
      version,
      image,
    });
    switch (order.kind) {
      case "leaders": {
        const version = connection.versionOf(leaderAndIsrRequest);
        // Brokers that watch the znodes themselves need no requests.
        if (version < 0) return;
        const response = await connection.sendAs(
          LEADER_AND_ISR,
          version,
          leaderAndIsrOf(
            order.topics,
            contextFor(version),
            this.#options.endpointOf,
          ),
        );
        check(response.errorCode);
        const results = replicaResults(order.topics, response, broker.isKq);
        for (const replica of results) this.#options.onReplica(replica);
        return;
      }
      case "metadata": {
        const version = connection.versionOf(updateMetadataRequest);
        if (version < 0) return;
        const response = await connection.sendAs(
          UPDATE_METADATA,
          version,
          updateMetadataOf(
            order,
            contextFor(version),
            this.#options.offlineOf,
          ),
        );
        return check(response.errorCode);
      }
      case "stop": {
        const version = connection.versionOf(stopReplicaRequest);
        if (version < 0) return;
        const response = await connection.sendAs(
          STOP_REPLICA,
          version,
          stopReplicaOf(order.replicas, contextFor(version)),
        );
        check(response.errorCode);
        for (const { errorCode } of response.partitionErrors) {
          // A replica on an offline log directory is deleted when the directory is
          // repaired.
          if (errorCode !== ErrorCode.KAFKA_STORAGE_ERROR) check(errorCode);
        }
      }
    }
  }

  async #connected(): Promise<KafkaConnection> {
    if (this.#connection?.isOpen) return this.#connection;
    const {
      host,
      broker,
      endpointOf,
      controllerId,
      timeoutMs,
      security = UNSECURED,
    } = this.#options;
    const endpoint = endpointOf(broker);
    if (endpoint === null) {
      throw new KafkaError(
        "BROKER_NOT_AVAILABLE",
        `Broker ${broker.id} has no inter-broker listener.`,
      );
    }
    const connection = await KafkaConnection.open(host, endpoint, {
      clientId: `${controllerId}`,
      connectTimeoutMs: CONNECT_TIMEOUT_MS,
      requestTimeoutMs: timeoutMs(),
      ...INTER_BROKER_KEEP_ALIVE,
      ...await security(),
    });
    if (this.#isClosed) connection.close();
    return this.#connection = connection;
  }
}

/** @throws {KafkaError} If it is an error. */
function check(errorCode: number): void {
  if (errorCode !== ErrorCode.NONE) throw KafkaError.ofCode(errorCode);
}
