// One broker of a simulated cluster, across all its restarts.

import { TestBroker } from "../../fixtures/broker_fixture.ts";
import type { SimHost } from "../../sim/host.ts";

export const PORT = 9092;

interface ClusterBrokerOptions {
  readonly id: number;
  readonly sim: SimHost;
  readonly config: { readonly [key: string]: string | number };
  /** Whether acknowledged records are flushed to disk, so that they survive any power failure. */
  readonly isFlushing: boolean;
  /** The partitions whose ISR contains the broker. */
  readonly inSync: (id: number) => Iterable<string>;
  readonly onStarted?: (running: TestBroker) => void;
  readonly logger: (line: string) => void;
}

/** One broker of a simulated cluster, across all its restarts. */
export class ClusterBroker {
  readonly id: number;
  readonly sim: SimHost;
  /**
   * Partitions in which it may have lost acknowledged records, until the controller
   * removes it from the ISR; as in `t-0`.
   */
  readonly tainted = new Set<string>();
  readonly #options: ClusterBrokerOptions;
  #running: TestBroker | null = null;
  #isStarting = false;
  #isOver = false;
  /** A sync may have failed, so it is unknown which parts of the page cache are on disk. */
  #isInDoubt = false;

  constructor(options: ClusterBrokerOptions) {
    this.#options = options;
    this.id = options.id;
    this.sim = options.sim;
  }

  get name(): string {
    return this.sim.name;
  }

  /** `null` while it is not serving. */
  get running(): TestBroker | null {
    return this.sim.isCrashed ? null : this.#running;
  }

  /** It was stopped, has failed, or could not start, and needs a restart. */
  get isDown(): boolean {
    return this.#isOver || this.sim.isCrashed;
  }

  get isStarting(): boolean {
    return this.#isStarting && !this.isDown;
  }

  /** Starts the broker on the data that its previous run left. */
  start(): void {
    const { sim, id, config } = this.#options;
    if (this.#isOver) this.crash(this.#isInDoubt ? "power" : "kill");
    if (sim.isCrashed) sim.restart();
    this.#isInDoubt = false;
    this.#isOver = false;
    this.#isStarting = true;
    this.#running = null;
    const isAlive = sim.lifeTeller;
    TestBroker.start(sim.host, {
      "broker.id": id,
      "listeners": `PLAINTEXT://${this.name}:${PORT}`,
      ...config,
    }, (line) => {
      if (isAlive()) this.#logger(line);
    }).then(
      (running) => {
        if (!isAlive()) return;
        this.#logger("serves");
        this.#isStarting = false;
        this.#running = running;
        this.#options.onStarted?.(running);
        running.running.failed.then((error) => {
          if (isAlive()) this.#fail(error);
        });
      },
      (error) => {
        if (!isAlive()) return;
        this.#logger(`does not start: ${String(error)}`);
        this.#isStarting = false;
        this.#isOver = true;
        this.#isInDoubt = this.#options.isFlushing;
      },
    );
  }

  crash(cause: "kill" | "power"): void {
    const { isFlushing, inSync } = this.#options;
    this.#logger(cause);
    if (cause === "power" && !isFlushing) {
      for (const each of inSync(this.id)) this.tainted.add(each);
    }
    this.sim.disk.clearFaults();
    this.sim.crash(cause);
  }

  /** Stops it as an operator does. */
  stop(onStopped?: () => void): void {
    const { running, sim } = this;
    const isAlive = sim.lifeTeller;
    if (running === null) return;
    this.#logger("stops");
    running.stop().then((isClean) => {
      if (!isAlive()) return;
      this.#logger(`has stopped${isClean ? "" : ", not cleanly"}`);
      this.#running = null;
      this.#isOver = true;
      onStopped?.();
    }, (error) => {
      if (!isAlive()) return;
      this.#logger(`could not stop: ${String(error)}`);
      this.#isOver = true;
    });
  }

  #fail(error: Error): void {
    this.#logger(`has failed: ${error.message}`);
    // The other brokers are healthy now; later it may have the last copy of unflushed
    // records.
    if (!this.#options.isFlushing) return this.crash("power");
    this.#isInDoubt = true;
    this.stop();
  }

  #logger(line: string): void {
    const { sim, logger } = this.#options;
    logger(`${Math.round(sim.loop.nowMs)} ${this.name}: ${line}`);
  }
}
