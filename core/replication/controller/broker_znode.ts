// The znode that registers this broker in its cluster.

import { BATCH_VERSION } from "../metadata/tombstone_batches.ts";
import { VERSION } from "../../platform/base/version.ts";
import { isZkError } from "../../platform/wire/zookeeper/errors.ts";
import type { ClusterOptions } from "./cluster.ts";
import {
  type BrokerEndpoint,
  type BrokerStart,
  STREAMS_FEATURE,
} from "../metadata/cluster_image.ts";
import { registerBroker } from "../metadata/registration.ts";
import { brokerPath, encodeBroker } from "../metadata/znode_layout.ts";
import type { ZnodeOperation } from "../../platform/coordination/znode_client.ts";
import { prepareStart, type StorageReport } from "../metadata/broker_start.ts";

const REGISTRATION_TIMEOUT_MS = 30_000;

export class BrokerZnode {
  /** How long joining the cluster may take. */
  readonly timeoutMs: number;
  /** Distinguishes this start from another one that got the same epoch. */
  readonly startedMs: number;
  readonly #options: ClusterOptions;
  readonly #brokerId: number;
  #endpoints: readonly BrokerEndpoint[];
  #start: BrokerStart | undefined;
  /** The epoch of this process's latest registration. */
  #epoch: number | null = null;

  constructor(options: ClusterOptions, brokerId: number) {
    this.timeoutMs = options.registrationTimeoutMs ?? REGISTRATION_TIMEOUT_MS;
    this.#options = options;
    this.#brokerId = brokerId;
    this.startedMs = options.host.clock.wallMs();
    this.#endpoints = options.endpoints;
  }

  /** @returns The broker's epoch. */
  async create(): Promise<number> {
    const { host, znodes, logger } = this.#options;
    return this.#epoch = await registerBroker(
      { host, znodes },
      this.#brokerId,
      this.#content,
      {
        prepare: () => this.#prepareStart(),
        timeoutMs: this.timeoutMs,
        endedEpoch: this.#options.endedEpoch?.() ?? null,
        onWait: (address) =>
          logger?.(
            `Broker ${this.#brokerId} is already registered at ${address}; ` +
              "waiting for that session to expire",
          ),
      },
    );
  }

  async #prepareStart(): Promise<
    { start: BrokerStart; write: ZnodeOperation } | null
  > {
    const { znodes, storage } = this.#options;
    if (storage === undefined) return null;
    // A running process loses nothing between two of its sessions.
    const report: StorageReport = this.#epoch === null ? storage.report() : {
      kind: "intact",
      lastEpoch: this.#epoch,
      lastStartedMs: this.startedMs,
    };
    const { epochs, write } = await prepareStart(
      znodes,
      this.#brokerId,
      report,
      this.startedMs,
    );
    this.#start = { ...epochs, minIsr: storage.minIsr };
    return { start: this.#start, write };
  }

  async setEndpoints(endpoints: readonly BrokerEndpoint[]): Promise<void> {
    const { host, znodes } = this.#options;
    this.#endpoints = endpoints;
    await znodes.set(
      brokerPath(this.#brokerId),
      encodeBroker(this.#content, host.clock.wallMs()),
      -1,
    );
  }

  /** Only its own znode: a failed start may have found that of another broker with this id. */
  async remove(): Promise<void> {
    const { znodes } = this.#options;
    const path = brokerPath(this.#brokerId);
    const registered = await znodes.exists(path);
    if (registered?.ephemeralOwner !== znodes.sessionId) return;
    await quietly(znodes.delete(path, registered.version));
  }

  get #content() {
    const { rack = null, features = {}, jmxPort, directories } = this.#options;
    return {
      endpoints: this.#endpoints,
      rack,
      machine: this.#options.machine,
      features: {
        [STREAMS_FEATURE]: { minVersion: 1, maxVersion: 1 },
        ...features,
      },
      jmxPort,
      directories,
      isKq: true,
      release: VERSION,
      recordsStop: true,
      tombstoneVersion: BATCH_VERSION,
      start: this.#start,
    };
  }
}

/** Ignores a znode that is already gone, or now has another owner. */
export async function quietly(removal: Promise<unknown>): Promise<void> {
  try {
    await removal;
  } catch (error) {
    if (!isZkError(error, "NO_NODE", "BAD_VERSION", "SESSION_EXPIRED")) {
      throw error;
    }
  }
}
