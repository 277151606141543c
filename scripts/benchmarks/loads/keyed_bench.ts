// Warms up clusters, and lets them take turns under the loads of programs/keyed.

import {
  KeyedDriver,
  type KeyedLoad,
  otherDurabilityOf,
  SATURATED,
} from "./keyed_loads.ts";
import {
  type NodeSetup,
  type NodesTarget,
  startKafkaNodes,
  startKqNodes,
  untilQuiet,
} from "./servers.ts";
import { timed } from "../../harness/probe.ts";
import { describeDisk, deviceStatOf } from "./disk_rates.ts";
import { warmUp } from "./warm_up.ts";
import { type Contender, KeyedTable } from "../report/keyed_table.ts";
import { ROUNDS } from "../report/table.ts";

const TURN_SECONDS = Number(Deno.env.get("KQ_BENCH_SECONDS") ?? 2);
const SUSTAINED_SECONDS = Number(
  Deno.env.get("KQ_BENCH_SUSTAINED_SECONDS") ?? 20,
);
const HAS_KAFKA = Deno.env.get("KQ_BENCH_KAFKA") !== "off";
const EXTRA_ROUNDS = Number(Deno.env.get("KQ_BENCH_EXTRA_ROUNDS") ?? 1);
const HAS_VARIANTS = Deno.env.get("KQ_BENCH_VARIANTS") !== "off";
/** A low rate takes other code paths than saturation. */
const WARM_RATES = [2000, 10_000];
const WARM_RATE_SECONDS = 2 * TURN_SECONDS;
/** Both runtimes warm up slowly: after 25 s, V8's compiler still takes a tenth of the brokers' CPU time. */
const WARM_WINDOW_SECONDS = 8;

/** Whether `KQ_BENCH_ROWS` selects a load. */
export function isSelected({ title }: { readonly title: string }): boolean {
  return new RegExp(Deno.env.get("KQ_BENCH_ROWS") ?? "").test(title);
}

/** Creates a temporary folder in `KQ_BENCH_FOLDER`, and prints its file system. */
async function createLogFolder(
  stack: AsyncDisposableStack,
): Promise<string> {
  const dir = Deno.env.get("KQ_BENCH_FOLDER");
  const folder = await Deno.realPath(
    await Deno.makeTempDir({ dir, prefix: "kq-bench-" }),
  );
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  const { stdout } = await timed("findmnt", [
    "-no",
    "FSTYPE,SOURCE",
    "-T",
    folder,
  ]);
  console.log(`The logs are on ${stdout.trim().replace(/ +/, ", ")}.`);
  return folder;
}

export class KeyedBench {
  readonly #variantBuild: string;
  readonly #directory: string;
  readonly #driver: KeyedDriver;
  readonly #stack: AsyncDisposableStack;
  readonly #table = new KeyedTable();
  readonly #clusters: NodesTarget[] = [];

  /** @param variantBuild The executable that runs the loads' variants. */
  static async open(variantBuild: string): Promise<KeyedBench> {
    await using stack = new AsyncDisposableStack();
    const directory = await createLogFolder(stack);
    const driver = await KeyedDriver.build(directory);
    return new KeyedBench(variantBuild, directory, driver, stack.move());
  }

  private constructor(
    variantBuild: string,
    directory: string,
    driver: KeyedDriver,
    stack: AsyncDisposableStack,
  ) {
    this.#variantBuild = variantBuild;
    this.#directory = directory;
    this.#driver = driver;
    this.#stack = stack;
  }

  async addKq(label: string, build: string, setup?: NodeSetup): Promise<void> {
    const options = { build, directory: this.#directory, stack: this.#stack };
    this.#clusters.push(
      ...await this.#warm(label, () => startKqNodes(options, setup)),
    );
  }

  async addKafka(
    label: string,
    setup?: Pick<NodeSetup, "isSecured">,
  ): Promise<void> {
    if (!HAS_KAFKA) return;
    const options = { directory: this.#directory, stack: this.#stack };
    this.#clusters.push(
      ...await this.#warm(label, () => startKafkaNodes(options, setup)),
    );
  }

  /** Prints what the disk does without a broker. */
  async measureDisk(): Promise<void> {
    console.log(await describeDisk(this.#directory));
  }

  /** Prints the selected loads' rows, and sets the exit code. */
  async run(loads: readonly KeyedLoad[]): Promise<void> {
    for (const load of loads.filter(isSelected)) await this.#runLoad(load);
    if (this.#table.failureCount > 0) Deno.exitCode = 1;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }

  /** Starts and warms a cluster. One that fails is reported and left out. */
  async #warm(
    label: string,
    start: () => Promise<NodesTarget>,
  ): Promise<NodesTarget[]> {
    try {
      const target = { ...await start(), label };
      await this.#driver.run(target, { rates: WARM_RATES }, WARM_RATE_SECONDS);
      const sentence = await warmUp(target, async (seconds) => {
        const options = { rates: [SATURATED] };
        const [{ rate }] = await this.#driver.run(target, options, seconds);
        return rate;
      }, WARM_WINDOW_SECONDS);
      console.log(sentence);
      return [target];
    } catch (error) {
      this.#table.printFailure("start", label, error);
      return [];
    }
  }

  async #runLoad(
    { title, options, isExtra, isSustained, comparesDurability, variants = [] }:
      KeyedLoad,
  ): Promise<void> {
    const sustained = isSustained &&
      {
        settle: SUSTAINED_SECONDS,
        device: await deviceStatOf(this.#directory),
      };
    await using stack = new AsyncDisposableStack();
    let contenders = this.#clusters.flatMap((target): Contender[] => {
      const base: Contender = { target, rates: options.rates, turns: [] };
      return comparesDurability
        ? [base, {
          ...base,
          turns: [],
          config: otherDurabilityOf(target),
          base,
        }]
        : [base];
    });
    for (const variant of HAS_VARIANTS ? variants : []) {
      const build = this.#variantBuild, directory = this.#directory;
      const targets = await this.#warm(
        `${build}, ${variant.label}`,
        () => startKqNodes({ build, directory, stack }, variant),
      );
      for (const target of targets) {
        contenders.push({ target, rates: variant.rates, turns: [] });
      }
    }
    // Round -1 warms up the code that only the compared config runs.
    for (let round = -1; round < (isExtra ? EXTRA_ROUNDS : ROUNDS); round++) {
      for (const contender of contenders) {
        const { target, rates, turns, base, config = options.config ?? "" } =
          contender;
        if (round < 0 && base === undefined) continue;
        try {
          const turn = await this.#driver.run(target, {
            ...options,
            rates,
            config,
            ...sustained,
          }, isSustained ? SUSTAINED_SECONDS : TURN_SECONDS);
          if (round >= 0) turns.push(turn);
          // The next turn's syncs must not pay for what this turn has left in the page cache.
          await timed("sync", ["-f", this.#directory]);
          await untilQuiet(target);
        } catch (error) {
          this.#table.printFailure(title, target.label, error);
          contenders = contenders.filter((each) =>
            each !== contender && each.base !== contender
          );
        }
      }
    }
    this.#table.printLoad(title, options.rates, contenders);
  }
}
