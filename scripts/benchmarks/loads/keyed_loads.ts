// The loads of the keyed benchmark, and their driver in programs/keyed.

import { fileURLToPath } from "node:url";
import { findGo } from "../../harness/go.ts";
import { timed } from "../../harness/probe.ts";
import type { NodeSetup, NodesTarget } from "./servers.ts";

const SOURCES = fileURLToPath(new URL("../programs/keyed/", import.meta.url));

/** The rate at which producers send as fast as they can. */
export const SATURATED = 0;

/** The flags of programs/keyed/main.go. */
interface DriverOptions {
  readonly rates: readonly number[];
  readonly partitions?: number;
  readonly keys?: boolean;
  readonly config?: string;
  readonly backlog?: number;
  readonly syscalls?: boolean;
  readonly waits?: boolean;
  readonly settle?: number;
  readonly device?: string;
}

export interface KeyedLoad {
  readonly title: string;
  readonly options: DriverOptions;
  /** Has a single turn unless `KQ_BENCH_EXTRA_ROUNDS` is set. */
  readonly isExtra?: boolean;
  /** Runs until the page cache is full before it is measured, and counts the disk's writes. */
  readonly isSustained?: boolean;
  /** Each cluster also takes turns with the durability that is not its default, and is compared with itself. */
  readonly comparesDurability?: boolean;
  /** Clusters that take turns with the ordinary ones, and run only for this load. */
  readonly variants?: readonly Variant[];
}

/** Another setup of the first executable's nodes. */
export interface Variant extends NodeSetup {
  readonly label: string;
  /** The rates that it runs, of those of its load. */
  readonly rates: readonly number[];
}

/** NaN where there was nothing to measure. */
const NO_RESULT = {
  rate: NaN,
  p50Ms: NaN,
  p99Ms: NaN,
  /** Of all brokers, per record. */
  cpuUs: NaN,
  /** Of the busiest thread, per batch produced in the cluster. */
  threadUs: NaN,
  /** Of all brokers, per record. */
  syscalls: NaN,
  backlogRate: NaN,
  diskMb: NaN,
  /** What the disk writes for each byte of the replicas' record values. */
  diskFactor: NaN,
};
export type KeyedResult = typeof NO_RESULT;

const RATES = [200, 2000, 10_000, SATURATED];
const TWO_RATES = [2000, SATURATED];
/** Makes Apache Kafka wait for the disk too. */
const FLUSHED = "flush.messages=1";
/** Makes kq acknowledge before the disk has the records, as Apache Kafka does. */
const CACHED = "write.caching=true";

/** The topic config that gives a cluster the other server's durability. */
export function otherDurabilityOf({ name }: NodesTarget): string {
  return name === "kq" ? CACHED : FLUSHED;
}

export const keyedLoads: readonly KeyedLoad[] = [
  {
    title: "keys, 100 partitions",
    options: { rates: RATES },
    variants: [
      { label: "KQ_WORKERS=off", env: { KQ_WORKERS: "off" }, rates: TWO_RATES },
      { label: "two log directories", directoryCount: 2, rates: TWO_RATES },
    ],
  },
  {
    title: "system calls",
    isExtra: true,
    options: { rates: [200], syscalls: true },
  },
  {
    title: "four brokers per machine",
    isExtra: true,
    options: { rates: [10_000, SATURATED] },
    variants: [
      { label: "4 per machine", brokerCount: 4, rates: [10_000, SATURATED] },
    ],
  },
  {
    title: "no keys, 100 partitions",
    isExtra: true,
    options: { rates: RATES, keys: false },
  },
  {
    title: FLUSHED,
    isExtra: true,
    options: { rates: TWO_RATES, config: FLUSHED },
  },
  {
    title: "draining a backlog",
    isExtra: true,
    options: { rates: [2000], backlog: 100_000 },
  },
  {
    title: "keys, 1,000 partitions",
    isExtra: true,
    options: { rates: RATES, partitions: 1000 },
  },
  {
    title: "no keys, 1,000 partitions",
    isExtra: true,
    options: { rates: RATES, partitions: 1000, keys: false },
  },
];

const NO_KEYS: DriverOptions = {
  rates: TWO_RATES,
  keys: false,
  partitions: 12,
};

export const securedLoads: readonly KeyedLoad[] = [
  {
    title: "keys, 100 partitions",
    options: { rates: [200, ...TWO_RATES] },
    comparesDurability: true,
  },
  {
    title: "no keys, 12 partitions",
    options: NO_KEYS,
    comparesDurability: true,
  },
];

export function fsyncLoads(nodeCount: number): KeyedLoad[] {
  const saturated = { ...NO_KEYS, rates: [SATURATED] };
  const nodes = nodeCount === 1 ? "one node" : "three nodes";
  const short = Object.entries({
    "keyed": { rates: TWO_RATES },
    "no keys": saturated,
    "a client waits for each record": { ...saturated, waits: true },
  }).map(([name, options]) => ({
    title: `${nodes}, ${name}`,
    options,
    comparesDurability: true,
  }));
  const sustained = Object.entries({
    "keyed": { rates: [SATURATED] },
    "no keys": saturated,
  }).map(([name, options]) => ({
    title: `${nodes}, sustained, ${name}`,
    options,
    isSustained: true,
  }));
  return nodeCount === 1 ? short : [...short, ...sustained];
}

export class KeyedDriver {
  readonly #program: string;

  private constructor(program: string) {
    this.#program = program;
  }

  /** @throws {UnavailableError} Without Go. */
  static async build(directory: string): Promise<KeyedDriver> {
    const program = `${directory}/keyed`;
    const args = ["build", "-C", SOURCES, "-buildvcs=false", "-o", program];
    await timed(await findGo(), args);
    return new KeyedDriver(program);
  }

  /**
   * Runs one turn on a new topic.
   *
   * @returns A result for each rate.
   * @throws {Error} If a record is not acknowledged or does not arrive.
   */
  async run(
    { bootstrap, pids, caFile: ca = "" }: NodesTarget,
    options: DriverOptions,
    seconds: number,
  ): Promise<KeyedResult[]> {
    const replicas = bootstrap.split(",").length;
    const flags = Object.entries({
      ...options,
      seconds,
      bootstrap,
      replicas,
      pids,
      ca,
    })
      .map(([name, value]) => `-${name}=${value}`);
    const { stdout } = await timed(this.#program, flags);
    return stdout.trim().split("\n")
      .map((line) => ({ ...NO_RESULT, ...JSON.parse(line) }));
  }
}
