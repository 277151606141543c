// A Kafka broker for tests: `import { startBroker } from "kq/testing"`, in Node and Deno.

import type {
  ActiveFault,
  BrokerAction,
  FaultRule,
} from "./core/broker/features/faults/types.ts";
import {
  type KqProcess,
  removeTree,
  spawnKq,
} from "./core/platform/host/node/kq_process.ts";
import { ClusterProcess } from "./core/tools/test_cluster/cluster_process.ts";
import {
  type BrokerOptions,
  type ClusterInfo,
  type ClusterRequest,
  TEST_CLUSTER_WORD,
} from "./core/tools/test_cluster/types.ts";

export type { ActiveFault, BrokerOptions, ClusterInfo, FaultRule };
export type {
  SettingValue,
  TestTopic,
} from "./core/tools/test_cluster/types.ts";

/** An installed fault rule. Disposing it removes it. */
export interface Fault extends AsyncDisposable {
  /** How many requests it has affected; 0 once it is removed. */
  hits(): Promise<number>;
  /** Removes this rule. */
  remove(): Promise<void>;
}

/** Fault injection. Every call fails unless the broker was started with `faults: true`. */
export interface Faults {
  /** Installs a rule that delays, fails or drops matching requests. */
  add(rule: FaultRule): Promise<Fault>;
  /** Lists the installed rules, with their hit counts. */
  list(): Promise<ActiveFault[]>;
  /** Removes all rules. */
  clear(): Promise<void>;
  /** Shuts a broker down cleanly. It keeps its data and its port. The default id is 1. */
  stop(brokerId?: number): Promise<void>;
  /** Starts a stopped broker. */
  start(brokerId?: number): Promise<void>;
  /** Stops a broker and starts it again. */
  restart(brokerId?: number): Promise<void>;
  /** Makes a broker hang: its connections stay open, but no data passes. */
  pause(brokerId?: number): Promise<void>;
  /** Lets a paused broker continue. */
  resume(brokerId?: number): Promise<void>;
  /** Elects another in-sync replica, and returns its id. */
  moveLeader(topic: string, partition: number, to?: number): Promise<number>;
  /** Makes the members of a consumer group rejoin it. */
  rebalance(group: string): Promise<void>;
}

/** A running test cluster. */
export interface TestBroker extends ClusterInfo, AsyncDisposable {
  /** The process that runs all brokers. */
  readonly pid: number;
  /** The last 1,000 log lines. */
  readonly log: readonly string[];
  readonly faults: Faults;
  /** Stops the brokers and deletes their data. */
  stop(): Promise<void>;
}

/**
 * Starts a cluster on free loopback ports, with its data in a temporary directory.
 * It stops and deletes its data on `stop()`, or when this process exits or is killed.
 *
 * ```js
 * await using broker = await startBroker({ topics: ["orders"] });
 * const producer = createProducer({ "bootstrap.servers": broker.bootstrapServers });
 * ```
 */
export async function startBroker(
  options: BrokerOptions = {},
): Promise<TestBroker> {
  let child!: KqProcess;
  const cluster = new ClusterProcess(
    (onLine) => child = spawnKq(import.meta.url, TEST_CLUSTER_WORD, onLine),
    removeTree,
  );
  const send = <T>(request: ClusterRequest) =>
    child.during(cluster.request<T>(request));
  const stop = () => child.during(cluster.stop());
  try {
    return {
      ...await send<ClusterInfo>({ kind: "start", options }),
      pid: child.id,
      log: cluster.log,
      faults: faultsOf(send),
      stop,
      [Symbol.asyncDispose]: stop,
    };
  } catch (error) {
    await stop();
    throw new Error(`Cannot start the broker: ${(error as Error).message}`);
  }
}

function faultsOf(
  send: <T = void>(request: ClusterRequest) => Promise<T>,
): Faults {
  let lastId = 0;
  const list = () => send<ActiveFault[]>({ kind: "list" });
  const control = (action: BrokerAction) => (brokerId = 1) =>
    send({ kind: "broker", action, brokerId });
  return {
    add: async (rule) => {
      const id = String(++lastId);
      await send({ kind: "add", id, rule });
      const remove = () => send({ kind: "clear", id });
      const hits = async () =>
        (await list()).find((fault) => fault.id === id)?.hits ?? 0;
      return { hits, remove, [Symbol.asyncDispose]: remove };
    },
    list,
    clear: () => send({ kind: "clear" }),
    stop: control("stop"),
    start: control("start"),
    restart: control("restart"),
    pause: control("pause"),
    resume: control("resume"),
    moveLeader: (topic, partition, to) =>
      send<number>({ kind: "moveLeader", topic, partition, to }),
    rebalance: (group) => send({ kind: "rebalance", group }),
  };
}
