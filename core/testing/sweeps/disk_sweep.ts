// Crashes at, or fails, each disk call of a workload in turn, and checks what the next
// start recovers. The same call number gives the same run. The test suite tries a sample,
// different for each kind of failure; scripts/thorough tries all.
//
// A workload names its current step, so that calls can be counted by step.

import { HostError } from "../../platform/host/host.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { type SimHost, simHost } from "../sim/host.ts";
import { SimCrash } from "../sim/process.ts";
import { caseStride } from "../thoroughness.ts";

/** Every nth call is tried. The stride is prime, so that it does not align with a period of the workload. */
const STRIDE = caseStride(11);

/** How long the fault `full` lasts. */
const FULL_MS = 300;

/** A workload, and the checks on what must survive any disk failure. */
export interface SweepWorkload {
  readonly name: string;
  /** Directories that exist from the start, besides `/data`. */
  readonly directories?: readonly string[];
  /** The calls after whose crash a start has most to do, if they are not among the first few hundred. */
  readonly firstCrashCalls?: readonly number[];
  readonly begin: (sim: SimHost) => SweepLife;
}

/** One run of a workload; each of its phases reads `sim.host` again. */
export interface SweepLife {
  /** The current step. */
  readonly step: string;
  readonly live: () => Promise<void>;
  /** Restarts after `live` has ended, and stops again. */
  readonly recover: () => Promise<void>;
  /**
   * Starts, checks the recovered state against the expected one, then continues through a
   * clean stop and another start.
   */
  readonly check: (end: LifeEnd) => Promise<void>;
}

/** How a run ended, which determines what the next one must recover. */
export interface LifeEnd {
  /** Whether all writes survived: the process was killed, and no call failed. */
  readonly isAllKept: boolean;
}

/**
 * How a process ends: by a kill, or by a power failure that loses all unsynced data or a
 * seeded part of it (sectors, directory entries and whole files). `remount` loses such a part
 * in the same boot.
 */
export const ENDINGS = [
  "kill",
  "lost",
  "torn",
  "torn otherwise",
  "remount",
] as const;
type Ending = typeof ENDINGS[number];

/**
 * How a call fails (a write fails halfway); then the process is killed, or unsynced data is lost as
 * well. `full`: from that call on, a disk that needs space to overwrite has none for a moment.
 */
export const FAULTS = [
  { kind: "io", ending: "kill" },
  { kind: "io", ending: "power" },
  { kind: "noSpace", ending: "kill" },
  { kind: "noSpace", ending: "power" },
  { kind: "full", ending: "remount" },
] as const;
type Fault = typeof FAULTS[number];

/** How many calls were tried, by workload and step. */
export class PointCount {
  readonly #counts = new Map<string, number>();

  add(workload: string, step: string): void {
    const name = `${workload}: ${step}`;
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + 1);
  }

  get total(): number {
    return this.#counts.values().reduce((sum, count) => sum + count, 0);
  }

  /** Steps with their counts, and the sum. */
  toString(): string {
    const lines = [...this.#counts].map(([name, count]) =>
      `${String(count).padStart(6)} ${name}`
    );
    return [...lines, `${String(this.total).padStart(6)} in all`].join("\n");
  }
}

/**
 * The first call to try for one failure mode; each mode starts at a different call.
 *
 * @param way The name of the failure mode.
 */
function firstCall(way: string): number {
  const sum = [...way].reduce((sum, char) => sum + char.charCodeAt(0), 0);
  return 1 + sum % STRIDE;
}

/** Crashes the process at each call of a workload. @returns How many calls were tried. */
export async function sweepCrashes(
  workload: SweepWorkload,
  ending: Ending,
  counts: PointCount,
): Promise<number> {
  let count = 0;
  for (let callNumber = firstCall(ending);; callNumber += STRIDE) {
    const sim = machine(workload, seedOf(callNumber, ending));
    const life = workload.begin(sim);
    crashAt(sim, callNumber, ending);
    await liveUntilEnd(sim, () => life.live(), callNumber);
    if (!sim.isCrashed) return count;
    count++;
    counts.add(workload.name, life.step);
    sim.disk.clearFaults();
    sim.restart();
    await runAt(
      callNumber,
      life.step,
      sim,
      () => life.check({ isAllKept: ending === "kill" }),
    );
  }
}

/** Fails each call of a workload once. @returns How many calls were tried. */
export async function sweepFaults(
  workload: SweepWorkload,
  { kind, ending }: Fault,
  counts: PointCount,
): Promise<number> {
  let count = 0;
  for (
    let callNumber = firstCall(`${kind}, ${ending}`);;
    callNumber += STRIDE
  ) {
    const sim = machine(workload, callNumber);
    const life = workload.begin(sim);
    const wasReached = failAt(sim, callNumber, kind);
    await liveUntilEnd(sim, () => life.live(), callNumber);
    if (!wasReached()) return count;
    sim.disk.capacityBytes = Infinity;
    count++;
    counts.add(workload.name, life.step);
    sim.disk.clearFaults();
    sim.crash(ending);
    sim.restart();
    await runAt(
      callNumber,
      life.step,
      sim,
      () => life.check({ isAllKept: false }),
    );
  }
}

/**
 * Crashes or fails a restart at each of its calls, after a first crash in the middle of
 * the workload.
 *
 * @param end The call at which the first crash happens.
 * @returns How many calls were tried.
 */
export async function sweepStarts(
  workload: SweepWorkload,
  { end, ending, first = ending === "fail" ? "torn" : ending }: {
    readonly end: number;
    /** How the first run ends; the same as the restart if omitted. */
    readonly first?: Ending;
    readonly ending: Ending | "fail";
  },
  counts: PointCount,
): Promise<number> {
  let count = 0;
  for (
    let callNumber = firstCall(`${end}, ${first}, ${ending}`);;
    callNumber += STRIDE
  ) {
    const sim = machine(workload, seedOf(callNumber, first));
    const life = workload.begin(sim);
    crashAt(sim, end, first);
    await liveUntilEnd(sim, () => life.live(), end);
    sim.disk.clearFaults();
    sim.restart();
    if (ending === "fail") sim.disk.failNthCall(callNumber);
    else crashAt(sim, callNumber, ending);
    await liveUntilEnd(sim, () => life.recover(), callNumber);
    const wasReached = ending === "fail"
      ? sim.disk.isFaultSpent
      : sim.isCrashed;
    if (!wasReached) return count;
    count++;
    counts.add(workload.name, `start after a crash`);
    sim.disk.clearFaults();
    sim.restart();
    await runAt(
      callNumber,
      `start after ${life.step} (call ${end})`,
      sim,
      () => life.check({ isAllKept: first === "kill" && ending === "kill" }),
    );
  }
}

function machine(workload: SweepWorkload, seed: number): SimHost {
  return simHost(seed, {
    disk: {
      syncDelayMs: [0, 5],
      isCopyOnWrite: true,
      directories: ["/data", "/tmp", ...workload.directories ?? []],
    },
  });
}

function seedOf(callNumber: number, ending: Ending): number {
  return ending === "torn otherwise" ? 1_000_003 * callNumber : callNumber;
}

/** @returns Whether the call has been made. */
function failAt(
  { disk, loop }: SimHost,
  callNumber: number,
  kind: Fault["kind"],
): () => boolean {
  if (kind !== "full") {
    disk.failNthCall(callNumber, kind);
    return () => disk.isFaultSpent;
  }
  let left = callNumber;
  disk.failNthCall(1, "noSpace", () => {
    if (--left !== 0) return false;
    disk.capacityBytes = disk.usedBytes;
    loop.schedule(FULL_MS, () => disk.capacityBytes = Infinity);
    return false;
  });
  return () => left <= 0;
}

function crashAt(sim: SimHost, callNumber: number, ending: Ending): void {
  let left = callNumber;
  sim.disk.crashAtCall(1, () => {
    if (--left !== 0) return false;
    if (ending === "kill") sim.crash("kill");
    if (ending === "remount") sim.crash("remount");
    if (ending === "lost") sim.crash("power", "lost");
    return true;
  });
}

async function liveUntilEnd(
  sim: SimHost,
  live: () => Promise<void>,
  callNumber: number,
): Promise<void> {
  try {
    await sim.run(() => Promise.race([live(), sim.crashed]));
  } catch (error) {
    const isExpected = error instanceof SimCrash ||
      error instanceof HostError ||
      (error instanceof KafkaError &&
        error.errorName === "KAFKA_STORAGE_ERROR");
    if (!isExpected) throw inContext(error, callNumber, "while it lived");
  }
}

async function runAt(
  callNumber: number,
  step: string,
  sim: SimHost,
  run: () => Promise<void>,
): Promise<void> {
  try {
    await sim.run(run);
  } catch (error) {
    throw inContext(error, callNumber, step);
  }
}

function inContext(error: unknown, callNumber: number, step: string): Error {
  return new Error(
    `At call ${callNumber}, ${step}: ${(error as Error).message}`,
    { cause: error },
  );
}
