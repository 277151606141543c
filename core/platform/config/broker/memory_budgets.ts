// Divides a node's memory limit among everything that grows with its clients. Pure.
//
// The runtime, its threads and the metadata take a fixed part. Each budget is a share of
// the rest, up to the size that a machine with plenty of memory uses.
//
// Most budgets only make clients wait. Those that reject a request or a connection, or
// expire a producer id, apply only if the operator has set `memory.limit.bytes`: a workload
// that uses little of the other budgets may exceed one of them and still fit.

import { isLoopback } from "../../base/ip_network.ts";
import type { Logger } from "../../logging/logger.ts";
import { GIB, KIB, MIB } from "../../base/units.ts";
import type { BrokerConfig } from "./broker_config.ts";

const FIXED_BYTES = 192 * MIB;
const SPARE_MIN_BYTES = 32 * MIB;
/** The most that one producer id takes. */
const PRODUCER_ID_BYTES = 160;
/** Each kind of worker thread gets one thread for this much spare memory. */
const BYTES_PER_THREAD = 192 * MIB;
/** A TLS connection in use, with the smallest buffers. */
const TLS_CONNECTION_BYTES = 80 * KIB;

/** The budgets of one broker; `Infinity` where there is none. */
export interface MemoryBudgets {
  /** The broker's share of the node's limit; `Infinity` if that is unknown. */
  readonly limitBytes: number;
  /** Requests, from their first bytes until they are decoded or appended. */
  readonly requestBytes: number;
  /** Decoded requests that wait for records, replicas or other clients. */
  readonly waitingBytes: number;
  /** The largest request. One request at a time may exceed `requestBytes`. */
  readonly requestMaxBytes: number;
  /** The content of the one large compressed batch that is checked at a time. */
  readonly decompressedBytes: number;
  /** Responses that sockets have not taken. */
  readonly responseBytes: number;
  /** The bodies, fetched records and responses of the REST server, if it is on. */
  readonly restBytes: number;
  /** What TLS connections buffer beyond their minimum, on all threads. */
  readonly tlsBytes: number;
  readonly tlsConnectionCount: number;
  /** Records that wait for the disks, in all log directories. */
  readonly queuedWriteBytes: number;
  /** The key maps of all log cleaner threads. */
  readonly cleanerBytes: number;
  readonly remoteCacheBytes: number;
  /** What group coordinators observe of their groups, and what leaders note of consumers' fetches. */
  readonly groupProgressBytes: number;
  readonly fetchPositionBytes: number;
  readonly producerIdCount: number;
  /** Worker threads of each kind. */
  readonly threadCount: number;
}

/** @param systemBytes The limit of the process's cgroup, or the machine's memory. */
export function memoryBudgets(
  config: Pick<BrokerConfig, "memory.limit.bytes" | "brokers.per.machine">,
  systemBytes: number = Infinity,
): MemoryBudgets {
  const setBytes = config["memory.limit.bytes"];
  const limitBytes = Math.floor(
    (setBytes > 0 ? setBytes : systemBytes) / config["brokers.per.machine"],
  );
  const spareBytes = Math.max(limitBytes - FIXED_BYTES, SPARE_MIN_BYTES);
  const share = (divisor: number, max = Infinity) =>
    Math.min(Math.floor(spareBytes / divisor), max);
  const ifSet = (limit: number) => setBytes > 0 ? limit : Infinity;
  // The other budgets stop growing, so producer ids get more of a larger node.
  const producerBytes = Math.max(share(4), share(2) - 80 * MIB);
  return {
    limitBytes,
    requestBytes: share(10, 256 * MIB),
    waitingBytes: share(10, 256 * MIB),
    requestMaxBytes: ifSet(share(3)),
    decompressedBytes: ifSet(share(2)),
    responseBytes: share(10, 256 * MIB),
    restBytes: Math.max(share(10, 256 * MIB), 16 * MIB),
    tlsBytes: share(10),
    tlsConnectionCount: ifSet(share(TLS_CONNECTION_BYTES)),
    queuedWriteBytes: share(16),
    cleanerBytes: share(8, 2 * GIB),
    remoteCacheBytes: share(5),
    groupProgressBytes: Math.max(share(48, 30 * MIB), 3000 * KIB),
    fetchPositionBytes: Math.max(share(90, 16 * MIB), 1600 * KIB),
    producerIdCount: ifSet(Math.floor(producerBytes / PRODUCER_ID_BYTES)),
    threadCount: Math.max(1, share(BYTES_PER_THREAD)),
  };
}

/** Logs a node's limit and its source. A developer's node, on loopback and without a limit, does so only for debugging. */
export function logMemoryLimit(
  logger: Logger,
  config: Pick<BrokerConfig, "memory.limit.bytes">,
  memory: { limitBytes(): number; machineBytes(): number },
  listeners: readonly { readonly address: { readonly host: string } }[],
): void {
  const setBytes = config["memory.limit.bytes"];
  const systemBytes = memory.limitBytes();
  const isLocal = listeners.every(({ address }) => isLoopback(address.host));
  const [sizeBytes, source, level] = setBytes > 0
    ? [setBytes, "memory.limit.bytes", "info"] as const
    : systemBytes < memory.machineBytes()
    ? [systemBytes, "the cgroup", "info"] as const
    : [systemBytes, "the machine's size", isLocal ? "debug" : "info"] as const;
  logger(
    `The memory limit is ${Math.floor(sizeBytes / MIB)} MiB, from ${source}`,
    { level },
  );
}

/** The defaults that a budget lowers. */
const LOWERED = [
  ["num.io.threads", "threadCount"],
  ["num.network.threads", "threadCount"],
  ["producer.id.max.count", "producerIdCount"],
  ["remote.log.reader.cache.bytes", "remoteCacheBytes"],
  ["socket.request.max.bytes", "requestMaxBytes"],
] as const satisfies readonly [keyof BrokerConfig, keyof MemoryBudgets][];

/** Whether a setting's default follows from the memory limit. */
export function followsMemoryLimit(name: string): name is keyof BrokerConfig {
  return name === "log.cleaner.dedupe.buffer.size" ||
    LOWERED.some(([key]) => key === name);
}

/**
 * Replaces defaults with the values that follow from the budgets.
 *
 * @param isSet Whether the operator has chosen a setting's value, which then stays.
 */
export function withMemoryBudgets(
  config: BrokerConfig,
  budgets: MemoryBudgets,
  isSet: (key: string) => boolean,
): BrokerConfig {
  if (budgets.limitBytes === Infinity) return config;
  const derived: (readonly [keyof BrokerConfig, number])[] = [
    ["log.cleaner.dedupe.buffer.size", budgets.cleanerBytes],
    ...LOWERED.map(([key, budget]) =>
      [key, Math.min(config[key], budgets[budget])] as const
    ),
  ];
  return {
    ...config,
    ...Object.fromEntries(derived.filter(([key]) => !isSet(key))),
  };
}
