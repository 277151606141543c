// The file fault table: every kind of file of one node, with every kind of damage, while the
// node is stopped and while it runs. What must hold in each run:
//
//   readers       get the committed records or an error, never a wrong or partial result
//   the node      heals by itself, or names the one step that is needed
//   the others    keep running, and keep their logs
//   health        passes in the end; only a partition without replication may report a loss

import { isCorruption } from "../../../log/corrupt_file_error.ts";
import type { PartitionLog } from "../../../log/partition_log.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import { clusterHealth } from "../../../tools/health/cluster_health.ts";
import { committedValues, type Values } from "../nodes/committed_values.ts";
import { RESUME_MS } from "../nodes/half_broken.ts";
import { check, runScenario, type ScenarioRun } from "../scenario.ts";
import {
  AgedCluster,
  type AgedDisks,
  TARGET,
  UNREPLICATED,
} from "./aged_cluster.ts";
import { type Changes, changesOf, damagesOf, kindOf } from "./damage.ts";
import { folderOf } from "../../../platform/host/paths.ts";

const PEERS = [2, 3];
const META_PROPERTIES = "/data/meta.properties";

/** Runs in which the unreplicated partition may report a loss that its readers do not see. */
const UNSEEN_LOSSES = [
  // The lost batch is a transaction marker.
  /\.log, last entry missing/,
  // After a kill, a raised high watermark looks exactly like a lost end of the log.
  /^replication-offset-checkpoint, .*higher, running/,
];

export interface FileFault {
  readonly name: string;
  readonly kind: string;
  readonly damage: string;
  readonly state: "stopped" | "running";
}

/** The kinds of file come from the node's directory, so a new kind cannot be left out. */
export function fileFaults({ volumes, old }: AgedDisks): FileFault[] {
  const current = volumes.get(TARGET)!;
  const kinds = new Set(
    [...current.keys(), ...old.keys()].map((path) => kindOf(path, current)),
  );
  return [...kinds].sort().flatMap((kind) =>
    damagesOf(kind).flatMap((damage) =>
      (["stopped", "running"] as const).map((state) => ({
        name: `${kind}, ${damage}, ${state}`,
        kind,
        damage,
        state,
      }))
    )
  );
}

/**
 * @returns The damaged paths; none if the fault does not apply, as for an empty file that is cut short.
 * @throws {Error} With the last log lines, and the failed check as its cause.
 */
export async function runFileFault(
  disks: AgedDisks,
  fault: FileFault,
  seed: number,
): Promise<string[]> {
  let paths: string[] = [];
  const { failure, trace } = await runScenario({
    name: fault.name,
    shows: "the fault model holds",
    run: async (run) =>
      void (paths = await new FaultRun(run, disks).run(fault)),
  }, seed);
  if (failure !== null) throw new Error(trace.join("\n"), { cause: failure });
  return paths;
}

class FaultRun {
  readonly #nodes: AgedCluster;
  readonly #disks: AgedDisks;
  #hasTakenStep = false;
  /** What was wrong with the unreplicated partition, which health must then name. */
  #unreplicatedProblem: string | null = null;

  constructor(run: ScenarioRun, disks: AgedDisks) {
    this.#nodes = new AgedCluster(run);
    this.#disks = disks;
  }

  run(fault: FileFault): Promise<string[]> {
    const nodes = this.#nodes;
    const { world } = nodes;
    const { volumes, old, ageMs } = this.#disks;
    nodes.onFailure = (id, error) =>
      id === TARGET && this.#takeNamedStep((error as Error).message);
    return nodes.client.run(async () => {
      nodes.client.clock.jumpWall(ageMs);
      for (const id of world.ids) {
        world.machine(id).clock.jumpWall(ageMs);
        world.machine(id).host.disk.makeDirectory("/data");
        world.restore(id, volumes.get(id)!);
        nodes.start(id);
      }
      await nodes.balance();
      if (fault.state === "stopped") await world.stop(TARGET);
      const changes = changesOf(fault, {
        current: world.snapshot(TARGET),
        old,
      });
      if (changes.size > 0) await this.#survive(fault, changes);
      nodes.admin.close();
      for (const id of world.ids) world.machine(id).crash("kill");
      return [...changes.keys()];
    });
  }

  async #survive({ name, state }: FileFault, changes: Changes): Promise<void> {
    const nodes = this.#nodes;
    const { world } = nodes;
    const checkPeers = this.#watchPeers();
    nodes.logger(`-- ${name}`);
    this.#apply(changes);
    if (state === "running") {
      await this.#readUntilRight();
      await this.#writeInTime("new1");
      await nodes.settle();
      nodes.logger("-- kill");
      world.kill(TARGET);
    }
    nodes.start(TARGET);
    await this.#readUntilRight();
    await this.#writeInTime("new2");
    await nodes.compact();
    await this.#readUntilRight();
    await nodes.until(() => this.#findDifference());
    const mayReportLoss = UNSEEN_LOSSES.some((each) => each.test(name));
    await nodes.until(async () => {
      const problem = await this.#findHealthProblem(mayReportLoss);
      if (problem !== null) await nodes.wait(3000);
      return problem;
    });
    checkPeers();
  }

  /** In place, so that a process that has the file open sees the change. */
  #apply(changes: Changes): void {
    const { host: { disk }, disk: { tree } } = this.#nodes.world.machine(
      TARGET,
    );
    for (const [path, bytes] of changes) {
      if (bytes === null) {
        disk.remove(path);
        continue;
      }
      disk.makeDirectory(folderOf(path));
      const file = disk.open(path, "create");
      file.writeAt(bytes, 0);
      file.truncate(bytes.length);
      file.close();
    }
    tree.syncAll();
  }

  /** Does what an error message says, once. @returns Whether it names a step. */
  #takeNamedStep(message: string): boolean {
    const { world, logger } = this.#nodes;
    const folder = /move "([^"]+)" aside/.exec(message)?.[1];
    const isIdentity = message.includes("meta.properties");
    const namesStep = folder !== undefined || isIdentity ||
      message.includes("restart the broker");
    if (this.#hasTakenStep || !namesStep) return false;
    this.#hasTakenStep = true;
    logger(`-- the operator follows: ${message}`);
    world.kill(TARGET);
    if (folder !== undefined) {
      world.machine(TARGET).host.disk.rename(folder, `${folder}.old`);
    } else if (isIdentity) {
      this.#apply(
        new Map([[META_PROPERTIES, this.#disks.old.get(META_PROPERTIES)!]]),
      );
    }
    this.#nodes.start(TARGET);
    return true;
  }

  #watchPeers(): () => void {
    const { world } = this.#nodes;
    const lineCount = world.lines.length;
    const before = PEERS.flatMap((id) =>
      this.#nodes.logs(id).map((log) => ({
        id,
        log,
        startOffset: log.logStartOffset,
      }))
    );
    return () => {
      for (const { id, log, startOffset } of before) {
        check(
          log.isOpen,
          `Node ${id} has restarted, or has set ${log.name} aside`,
        );
        check(
          log.logStartOffset === startOffset,
          `${log.name} on node ${id} starts at ${log.logStartOffset}, not ${startOffset}`,
        );
      }
      const line = world.lines.slice(lineCount).find((each) =>
        /^[23]: .*(-stray|Rebuilding|Truncated all)/.test(each)
      );
      check(line === undefined, `An intact node has changed its log: ${line}`);
    };
  }

  async #writeInTime(name: string): Promise<void> {
    const startMs = this.#nodes.nowMs;
    await this.#nodes.write(name);
    const tookMs = Math.round(this.#nodes.nowMs - startMs);
    check(tookMs < RESUME_MS, `Writes resumed only after ${tookMs} ms`);
  }

  /** Reads the target's replicas as soon as clients may, and again until none fails. */
  async #readUntilRight(): Promise<void> {
    const nodes = this.#nodes;
    const { world } = nodes;
    await nodes.until(() => {
      // A voter that the others reject keeps running, and logs the step.
      const advice = world.lines.filter((line) =>
        /^1: .*(if this repeats|meta\.properties)/.test(line)
      );
      if (advice.length > 1) this.#takeNamedStep(advice[0]);
      if (!world.nodes.has(TARGET)) return "the node does not start";
      const problems = [...world.broker(TARGET).partitions].flatMap(
        ({ topic, log, leadership }) => {
          const isServed = log !== null && leadership.isr.includes(TARGET) &&
            leadership.leaderId >= 0;
          return (isServed ? this.#read(log) : `${topic} is not in sync`) ?? [];
        },
      );
      return problems[0] ?? null;
    });
    await nodes.balance();
  }

  /** @returns Why the read has to be repeated. */
  #read(log: PartitionLog): string | null {
    const expected = this.#disks.values.get(log.name)!;
    const isOnly = log.topic === UNREPLICATED;
    if (log.highWatermark < log.logEndOffset) {
      return `${log.name} has uncommitted records`;
    }
    try {
      for (const maxBytes of [1_000_000, 1]) {
        const found = new Map(
          committedValues(log, maxBytes).entries().filter(([key]) =>
            !key.includes("new")
          ),
        );
        const problem = difference(found, expected);
        if (problem === null) continue;
        const isSubset = found.entries().every(([key, value]) =>
          expected.get(key) === value
        );
        check(isOnly && isSubset, `A reader of ${log.name} gets ${problem}`);
        this.#unreplicatedProblem = problem;
      }
      if (log.topic === "plain") this.#searchByTime(log);
      return null;
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      if (!isOnly || !isCorruption(error)) return error.message;
      this.#unreplicatedProblem = error.message;
      return null;
    }
  }

  #searchByTime(log: PartitionLog): void {
    const intact = this.#nodes.world.broker(3).logDirs.log(
      log.topic,
      log.partition,
    )!;
    for (let timeMs = 0;;) {
      const expected = intact.lookups.offsetForTimestamp(timeMs);
      if (expected === null) return;
      const offset = log.lookups.offsetForTimestamp(expected.timestampMs)
        ?.offset;
      check(
        offset === expected.offset,
        `A search by time in ${log.name} finds offset ${offset}, not ${expected.offset}`,
      );
      timeMs = Number(expected.timestampMs) + 1;
    }
  }

  /** Every replica has the new records too. */
  #findDifference(): string | null {
    const { world } = this.#nodes;
    for (const log of this.#nodes.logs(2)) {
      const expected = committedValues(log);
      if (!expected.keys().some((key) => key.includes("new2"))) {
        return `${log.name} lacks the new records`;
      }
      for (const id of [TARGET, 3]) {
        const other = world.broker(id).logDirs.log(log.topic, log.partition);
        const problem = other
          ? difference(committedValues(other), expected)
          : "no log";
        if (problem !== null) return `${log.name} on node ${id} has ${problem}`;
      }
    }
    return null;
  }

  async #findHealthProblem(mayReportLoss: boolean): Promise<string | null> {
    const { problems, dataProblems } = await clusterHealth(this.#nodes.admin);
    const lines = [...problems, ...dataProblems];
    if (this.#unreplicatedProblem === null && !mayReportLoss) {
      return lines[0] ?? null;
    }
    if (this.#unreplicatedProblem !== null && lines.length === 0) {
      return `health omits that ${UNREPLICATED} has ${this.#unreplicatedProblem}`;
    }
    return lines.find((line) => !line.includes(UNREPLICATED)) ?? null;
  }
}

function difference(found: Values, expected: Values): string | null {
  const key = [...found.keys(), ...expected.keys()].find((each) =>
    found.get(each) !== expected.get(each)
  );
  return key === undefined
    ? null
    : `${JSON.stringify(found.get(key))} for key ${JSON.stringify(key)}, not ${
      JSON.stringify(expected.get(key))
    }`;
}
