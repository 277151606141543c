// The client workload on an ensemble whose servers are killed, and its responses. At the
// end, nothing acknowledged may be missing or duplicated, and ephemeral znodes must exist
// as long as their sessions do.

import type { SimRandom } from "../../../core/testing/sim/random.ts";
import { pause, waitUntil } from "../../../core/testing/wait_until.ts";
import type { Tree } from "../../harness/ensemble/znode_dump.ts";
import {
  CreateMode,
  hex,
  RequestFailure,
  type Stat,
  ZnodeSession,
} from "../../harness/ensemble/znode_session.ts";

export const LOAD_PATH = "/load";

interface LoadOptions {
  readonly ports: readonly number[];
  readonly random: SimRandom;
  readonly workerCount: number;
  /** Between two requests of a worker. */
  readonly pauseMs: number;
  readonly timeoutMs: number;
  /**
   * A sync may show less than was acknowledged elsewhere. A ZooKeeper leader responds to
   * its own clients' syncs without a quorum: before it has applied what it has committed,
   * and also after a pause in which another leader was elected.
   */
  readonly syncsLate: boolean;
  readonly problem: (text: string) => void;
}

/** A znode's state, as far as its client knows. */
type Known = "there" | "gone" | "unknown";

const EPHEMERALS_MAX = 5;
/** An abandoned session expires at most this late, not counting elections. */
const LATE_MS = 6000;

export class ZnodeLoad {
  acknowledgedCount = 0;
  lostCount = 0;
  /** Sessions with an ephemeral znode that were closed or abandoned. */
  endedCount = 0;
  readonly #options: LoadOptions;
  readonly #workers: Worker[] = [];
  #leaving: Promise<void> = Promise.resolve();
  #watcher: ZnodeSession | null = null;
  #isRunning = false;
  #resumed: PromiseWithResolvers<void> | null = null;
  #busyCount = 0;
  /** The time of the last acknowledgement. */
  acknowledgedMs = performance.now();

  constructor(options: LoadOptions) {
    this.#options = options;
  }

  acknowledged(): void {
    this.acknowledgedCount++;
    this.acknowledgedMs = performance.now();
  }

  get isRunning(): boolean {
    return this.#isRunning;
  }

  async start(): Promise<void> {
    const { ports, timeoutMs, problem, workerCount } = this.#options;
    const maker = new ZnodeSession({ ports, timeoutMs, problem });
    for (const name of ["", "/queue", "/ephemeral", "/leaver", "/pair"]) {
      await maker.create(`${LOAD_PATH}${name}`, "");
    }
    await maker.close();
    this.#isRunning = true;
    for (let index = 0; index < workerCount; index++) {
      const worker = new Worker(this, index, this.#options);
      this.#workers.push(worker);
      await worker.start();
    }
    this.#watcher = new ZnodeSession({ ports, timeoutMs, problem });
    this.#leaving = this.#leave();
  }

  /** Pauses all sessions, once their pending requests have responses. */
  async hush(): Promise<void> {
    this.#resumed = Promise.withResolvers();
    while (this.#busyCount > 0) await pause(5);
  }

  /** Resumes the sessions. */
  resume(): void {
    this.#resumed?.resolve();
    this.#resumed = null;
  }

  /** Runs a step of a session, but not while all are paused. */
  async busy(step: () => Promise<void>): Promise<void> {
    while (this.#resumed !== null) await this.#resumed.promise;
    this.#busyCount++;
    try {
      await step();
    } finally {
      this.#busyCount--;
    }
  }

  /** Waits until a request sent from now on is acknowledged. */
  async untilAcknowledged(limitMs: number): Promise<void> {
    const before = this.acknowledgedCount;
    // Every worker may already have had one request in flight.
    await waitUntil(
      () => this.acknowledgedCount > before + this.#workers.length,
      "an acknowledged write",
      { timeoutMs: limitMs, intervalMs: 10 },
    );
  }

  /** Stops the load; the workers' sessions stay open. */
  async stop(): Promise<void> {
    this.#isRunning = false;
    await Promise.all(this.#workers.map((worker) => worker.ended));
    await this.#leaving;
  }

  /** Checks a server's final tree; the workers' sessions stay open. */
  judge(tree: Tree): void {
    for (const worker of this.#workers) worker.judge(tree);
    this.#judgeQueue(tree);
    for (const path of tree.keys()) {
      if (path.startsWith(`${LOAD_PATH}/leaver/`)) {
        this.#options.problem(`${path} outlives its session`);
      }
    }
  }

  /** Ends all sessions. */
  async close(): Promise<void> {
    await Promise.all(
      [...this.#workers.map(({ session }) => session), this.#watcher].map(
        (session) => session?.close().catch(() => {}),
      ),
    );
  }

  /** Checks that a queue's sequence numbers are distinct, and that each requested entry exists once. */
  #judgeQueue(tree: Tree): void {
    const seen = new Map<string, string>();
    const numbers = new Set<string>();
    for (const [path, { data }] of tree) {
      if (!path.startsWith(`${LOAD_PATH}/queue/`)) continue;
      const other = seen.get(data);
      if (other !== undefined) {
        this.#options.problem(`${path} and ${other} are from one request`);
      }
      seen.set(data, path);
      const number = path.slice(-10);
      if (numbers.has(number)) {
        this.#options.problem(`${path}: its number is there twice`);
      }
      numbers.add(number);
    }
  }

  /** Runs sessions one after another that connect, create an ephemeral znode and leave. */
  async #leave(): Promise<void> {
    const checks: Promise<void>[] = [];
    for (let count = 0; this.#isRunning; count++) {
      const path = `${LOAD_PATH}/leaver/${count}`;
      await this.busy(() => this.#comeAndGo(path, checks));
      await pause(200);
    }
    await Promise.all(checks);
  }

  async #comeAndGo(path: string, checks: Promise<void>[]): Promise<void> {
    const { ports, problem, random } = this.#options;
    const session = new ZnodeSession({ ports, timeoutMs: 4000, problem });
    try {
      await session.create(path, "", CreateMode.ephemeral);
      await pause(random.between(0, 500));
      if (random.chance(0.5)) {
        const renewedMs = session.renewedMs;
        await session.abandon();
        this.endedCount++;
        checks.push(this.#checkAbandoned(path, renewedMs, session.timeoutMs));
        return;
      }
      await session.close();
      this.endedCount++;
      await this.#checkClosed(path, session);
    } catch (error) {
      if (!(error instanceof RequestFailure)) throw error;
      await session.abandon();
    }
  }

  /** Checks that a closed session's znode disappears at once on every server. */
  async #checkClosed(path: string, { lastZxid }: ZnodeSession): Promise<void> {
    const { problem, syncsLate } = this.#options;
    let seen = await this.#look(path);
    if (seen !== null && syncsLate) seen = await this.#look(path, "write");
    if (seen !== null) {
      problem(
        `${path} is there at 0x${hex(this.#watcher!.lastZxid)} on port ${
          this.#watcher!.port
        }, after its close at 0x${hex(lastZxid)}`,
      );
    }
  }

  /** Checks that an abandoned session keeps its znode for its timeout, but not forever. */
  async #checkAbandoned(
    path: string,
    renewedMs: number,
    timeoutMs: number,
  ): Promise<void> {
    const { problem, syncsLate } = this.#options;
    const isEarly = () => performance.now() - renewedMs < timeoutMs - 100;
    for (;;) {
      const askedMs = performance.now();
      let stat = await this.#look(path);
      if (stat === null && syncsLate && isEarly()) {
        stat = await this.#look(path, "write");
      }
      if (stat === null) {
        const silentMs = Math.round(performance.now() - renewedMs);
        if (isEarly()) problem(`${path} is gone after ${silentMs} ms`);
        return;
      }
      const isLate = askedMs - renewedMs > timeoutMs + LATE_MS;
      // Session timeouts restart when servers fail.
      if (isLate && !this.#isRunning) {
        const lateUntilMs = performance.now() + timeoutMs + LATE_MS;
        while (performance.now() < lateUntilMs) {
          await pause(200);
          if (await this.#look(path) === null) return;
        }
        return problem(`${path} outlives its abandoned session`);
      }
      await pause(300);
    }
  }

  /** The ensemble's committed state of a path, as far as a sync guarantees that. */
  async #look(
    path: string,
    barrier: "sync" | "write" = "sync",
  ): Promise<Stat | null> {
    const watcher = this.#watcher!;
    for (;;) {
      try {
        if (barrier === "sync") await watcher.sync();
        else await watcher.set(`${LOAD_PATH}/leaver`, "", -1);
        const { connectCount } = watcher;
        const seen = await watcher.exists(path);
        // The barrier has no effect on another server.
        if (watcher.connectCount === connectCount) return seen;
      } catch (error) {
        const isLost = error instanceof RequestFailure &&
          error.failure === "lost";
        if (!isLost) throw error;
      }
    }
  }
}

/** One session with znodes of its own. */
class Worker {
  readonly session: ZnodeSession;
  ended: Promise<void> = Promise.resolve();
  readonly #load: ZnodeLoad;
  readonly #options: LoadOptions;
  readonly #index: number;
  readonly #counter: string;
  /** The last count sent, and the last one known to be stored. */
  #sentCount = 0;
  #storedCount = 0;
  #serial = 0;
  readonly #plain = new Map<string, Known>();
  readonly #ephemeral = new Map<string, Known>();
  readonly #pairs = new Map<string, Known>();
  /** The path of each entry, by its content. */
  readonly #queued = new Map<string, string>();

  constructor(load: ZnodeLoad, index: number, options: LoadOptions) {
    this.#load = load;
    this.#index = index;
    this.#options = options;
    this.#counter = `${LOAD_PATH}/counter-${index}`;
    const { ports, timeoutMs, problem } = options;
    this.session = new ZnodeSession({ ports, timeoutMs, problem });
  }

  async start(): Promise<void> {
    await this.session.create(this.#counter, "0");
    await this.session.create(`${LOAD_PATH}/plain-${this.#index}`, "");
    this.ended = this.#run();
  }

  async #run(): Promise<void> {
    const { random, pauseMs, problem } = this.#options;
    while (this.#load.isRunning) {
      try {
        await this.#load.busy(() => this.#step(random.next()));
        this.#load.acknowledged();
      } catch (error) {
        if (!(error instanceof RequestFailure)) throw error;
        if (error.failure === "expired") break;
        if (error.failure === "lost") {
          this.#load.lostCount++;
          await this.#lookAround();
        } else problem(`${error.message}, which is not what was known`);
      }
      await pause(pauseMs * random.between(0.5, 1.5));
    }
  }

  #step(draw: number): Promise<void> {
    if (draw < 0.3) return this.#count();
    if (draw < 0.5) return this.#create();
    if (draw < 0.65) return this.#delete();
    if (draw < 0.75) return this.#enqueue();
    if (draw < 0.85) return this.#createEphemeral();
    if (draw < 0.95) return this.#readCounter();
    return this.#createPair();
  }

  /** The counter's text equals its version, so a duplicate write would be detected. */
  async #count(): Promise<void> {
    const next = this.#sentCount = this.#storedCount + 1;
    const stat = await this.session.set(this.#counter, `${next}`, next - 1);
    if (stat.version !== next) {
      this.#options.problem(`${this.#counter}: ${next} has another version`);
    }
    this.#storedCount = next;
  }

  /** A session must read its own writes. */
  async #readCounter(): Promise<void> {
    const { data, stat } = await this.session.get(this.#counter);
    const value = Number(data);
    if (
      value < this.#storedCount || value > this.#sentCount ||
      value !== stat.version
    ) {
      this.#options.problem(
        `${this.#counter} is ${data} in version ${stat.version}, where ${this.#storedCount} was stored and ${this.#sentCount} sent last`,
      );
    }
    this.#storedCount = Math.max(this.#storedCount, value);
  }

  async #create(): Promise<void> {
    const path = `${LOAD_PATH}/plain-${this.#index}/${this.#serial++}`;
    this.#plain.set(path, "unknown");
    await this.session.create(path, path);
    this.#plain.set(path, "there");
  }

  async #delete(): Promise<void> {
    const paths = [...this.#plain].filter(([, known]) => known === "there");
    if (paths.length === 0) return;
    const [path] = paths[this.#options.random.below(paths.length)];
    this.#plain.set(path, "unknown");
    await this.session.delete(path);
    this.#plain.set(path, "gone");
  }

  async #enqueue(): Promise<void> {
    const data = `${this.#index}:${this.#serial++}`;
    const path = await this.session.create(
      `${LOAD_PATH}/queue/q-`,
      data,
      CreateMode.sequential,
    );
    this.#queued.set(data, path);
  }

  async #createEphemeral(): Promise<void> {
    const there = [...this.#ephemeral].filter(([, known]) => known === "there");
    if (there.length >= EPHEMERALS_MAX) {
      const [path] = there[0];
      this.#ephemeral.set(path, "unknown");
      await this.session.delete(path);
      this.#ephemeral.set(path, "gone");
      return;
    }
    const path = `${LOAD_PATH}/ephemeral/${this.#index}-${this.#serial++}`;
    this.#ephemeral.set(path, "unknown");
    await this.session.create(path, "", CreateMode.ephemeral);
    this.#ephemeral.set(path, "there");
  }

  async #createPair(): Promise<void> {
    const path = `${LOAD_PATH}/pair/${this.#index}-${this.#serial++}`;
    this.#pairs.set(path, "unknown");
    await this.session.createAll([`${path}a`, `${path}b`], path);
    this.#pairs.set(path, "there");
  }

  /** After a lost request, determines its outcome and checks that nothing else changed. */
  async #lookAround(): Promise<void> {
    for (;;) {
      try {
        await this.session.sync();
        await this.#readCounter();
        for (const [path, known] of this.#ephemeral) {
          if (known !== "there") continue;
          const stat = await this.session.exists(path);
          if (stat === null) {
            this.#options.problem(`${path} is gone, its session lives`);
          }
        }
        return;
      } catch (error) {
        if (!(error instanceof RequestFailure)) throw error;
        if (error.failure !== "lost") return;
      }
    }
  }

  judge(tree: Tree): void {
    const { problem } = this.#options;
    const { sessionId, isExpired } = this.session;
    const counter = tree.get(this.#counter);
    const value = Number(counter?.data);
    if (
      counter === undefined || value < this.#storedCount ||
      value > this.#sentCount || value !== counter.stat.version
    ) {
      problem(
        `${this.#counter} is ${counter?.data} in version ${counter?.stat.version}, where ${this.#storedCount} was acknowledged and ${this.#sentCount} sent last`,
      );
    }
    this.#judgeAll(tree, this.#plain, "");
    this.#judgeAll(tree, this.#pairs, "a");
    this.#judgeAll(tree, this.#pairs, "b");
    for (const path of this.#pairs.keys()) {
      if (tree.has(`${path}a`) !== tree.has(`${path}b`)) {
        problem(`${path}: one of two is there`);
      }
    }
    if (isExpired) {
      for (const path of this.#ephemeral.keys()) {
        if (tree.has(path)) problem(`${path} outlives its session`);
      }
    } else this.#judgeAll(tree, this.#ephemeral, "");
    for (const path of this.#ephemeral.keys()) {
      const owner = tree.get(path)?.stat.ephemeralOwner ?? sessionId;
      if (owner !== sessionId) problem(`${path} is of 0x${hex(owner)}`);
    }
    for (const [data, path] of this.#queued) {
      if (tree.get(path)?.data !== data) {
        problem(`${path} is acknowledged, and not there`);
      }
    }
  }

  #judgeAll(
    tree: Tree,
    znodes: ReadonlyMap<string, Known>,
    suffix: string,
  ): void {
    for (const [path, known] of znodes) {
      if (known === "unknown") continue;
      if (tree.has(`${path}${suffix}`) !== (known === "there")) {
        this.#options.problem(
          `${path}${suffix} is acknowledged to be ${known}, and is not`,
        );
      }
    }
  }
}
