// A simulated broker across all its restarts: crashes it, restarts it, and checks what
// must survive.

import { HostError, sleep } from "../../platform/host/host.ts";
import { TestBroker } from "../fixtures/broker_fixture.ts";
import type { SimHost } from "../sim/host.ts";
import { SimCrash } from "../sim/process.ts";
import type { SimNet } from "../sim/net.ts";
import { check, type ScenarioRun } from "./scenario.ts";

/** After the faults end, everything must finish within this time. */
const HEALING_MS = 120_000;

/** A broker machine, `broker:9092`, and a client machine. */
export interface BrokerStage extends ScenarioRun {
  readonly server: SimHost;
  readonly client: SimHost;
  readonly net: SimNet;
}

/** Crashes the broker, and restarts it whenever it is down. */
export class BrokerSupervisor {
  /** By the client's clock, when the broker returned from its last power cut; `Infinity` while it is down. */
  restartedMs = -Infinity;
  readonly #stage: BrokerStage;
  readonly #overrides: { readonly [key: string]: string | number };
  readonly #topicsMade: string[] = [];
  /** The error that stopped further restarts. */
  failure: unknown = null;
  #running: TestBroker | null = null;
  #isEnding = false;
  readonly #ending = Promise.withResolvers<void>();
  #loop: Promise<void> | null = null;

  constructor(
    stage: BrokerStage,
    overrides: { readonly [key: string]: string | number },
  ) {
    this.#stage = stage;
    this.#overrides = overrides;
  }

  /** The running broker, as far as is known. */
  get running(): TestBroker | null {
    return this.#stage.server.isCrashed ? null : this.#running;
  }

  /** Starts the broker for the first time, without faults during startup. */
  async begin(
    prepare: (broker: TestBroker) => Promise<unknown>,
  ): Promise<void> {
    this.#running = await this.#start();
    await prepare(this.#running);
    this.#loop = this.#supervise().catch((error) => {
      this.#stage.logger(`the supervisor failed: ${message(error)}`);
      this.failure = error;
    });
  }

  /** Injects crashes and outages with pauses in between, then clears all faults. */
  async makeTrouble(count: number): Promise<void> {
    const { random, server, client, net, logger } = this.#stage;
    for (let i = 0; i < count; i++) {
      await sleep(client.host.clock, random.between(50, 5000));
      const what = random.next();
      logger(`trouble ${i} at ${Math.round(client.loop.nowMs)} ms`);
      if (what < 0.5) server.disk.crashAtCall(1 + random.below(120));
      else if (what < 0.6) server.crash("kill");
      else if (what < 0.7) server.crash("power");
      else if (what < 0.8) net.resetConnections();
      else if (what < 0.9) await this.#cut();
      else server.disk.failNthCall(1 + random.below(60));
      if (random.chance(0.3)) await this.#makeTopic(`extra-${i}`);
    }
    server.disk.clearFaults();
    net.heal();
  }

  /** Stops the broker cleanly; everything it created must still exist. */
  async end(): Promise<void> {
    const { image } = this.#running!.broker.cluster;
    for (const topic of this.#topicsMade) {
      check(image.topics.has(topic), `Topic ${topic} was made, and is lost`);
    }
    this.#isEnding = true;
    this.#ending.resolve();
    check(await this.#running!.stop(), "The last stop was not clean");
    await this.#loop;
  }

  async #supervise(): Promise<void> {
    const { server, client, random, logger } = this.#stage;
    while (!this.#isEnding) {
      const broker = this.#running;
      if (broker !== null) {
        await Promise.race([
          server.crashed,
          broker.running.failed,
          this.#ending.promise,
        ]);
        if (this.#isEnding) return;
        for (const line of broker.lines) logger(`broker: ${line}`);
      }
      // If a broker stopped after a failed sync, crash the machine too: no process can
      // tell which parts of the page cache are on disk.
      server.crash("power");
      this.#running = null;
      this.restartedMs = Infinity;
      await sleep(client.host.clock, random.between(10, 2000));
      server.disk.clearFaults();
      server.restart();
      if (random.chance(0.2)) server.disk.crashAtCall(1 + random.below(60));
      try {
        this.#running = await this.#start();
        this.restartedMs = client.host.clock.monotonicMs();
        logger(`started at ${Math.round(client.loop.nowMs)} ms`);
      } catch (error) {
        const isFault = server.isCrashed || error instanceof HostError;
        if (!isFault) throw error;
        logger(`did not start: ${message(error)}`);
      }
    }
  }

  #start(): Promise<TestBroker> {
    const { server } = this.#stage;
    const starting = TestBroker.start(server.host, {
      ...this.#overrides,
      "listeners": "PLAINTEXT://broker:9092",
    });
    const crashed = server.crashed.then(() => {
      throw new SimCrash("The broker crashed while it started");
    });
    starting.catch(() => {}); // Ignore errors from a crashed broker.
    return Promise.race([starting, crashed]);
  }

  async #cut(): Promise<void> {
    const { net, client, random } = this.#stage;
    net.partition("client", "broker", { isOneWay: random.chance(0.5) });
    await sleep(client.host.clock, random.between(10, 8000));
    net.heal();
  }

  async #makeTopic(name: string): Promise<void> {
    const { server, client } = this.#stage;
    const broker = this.#running;
    if (broker === null || server.isCrashed) return;
    const isAlive = server.lifeTeller;
    const making = broker.createTopic(name).then(() => {
      if (isAlive()) this.#topicsMade.push(name);
    }).catch(() => {});
    await Promise.race([making, sleep(client.host.clock, 3000)]);
  }
}

/** @throws {SimFailure} If a promise stays pending for longer than recovery may take. */
export async function within<T>(
  { client }: BrokerStage,
  promise: Promise<T>,
  otherwise: string,
): Promise<T> {
  const late = Promise.withResolvers<"late">();
  const callOff = client.host.clock.after(
    HEALING_MS,
    () => late.resolve("late"),
  );
  const outcome = await Promise.race([promise, late.promise]);
  callOff();
  check(
    outcome !== "late",
    `After ${HEALING_MS} ms without faults ${otherwise}`,
  );
  return outcome as T;
}

function message(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
