// The table of the keyed benchmark: a row for each load, rate and cluster.

import { type KeyedResult, SATURATED } from "../loads/keyed_loads.ts";
import { type NodesTarget, peakMb } from "../loads/servers.ts";
import { format, mediansOf, printHead, printRow, ratio } from "./table.ts";

/** A cluster, and its results for one load. */
export interface Contender {
  readonly target: NodesTarget;
  readonly rates: readonly number[];
  /** Each turn has a result for each of `rates`. */
  readonly turns: KeyedResult[][];
  /** A topic config, and the same cluster without it. */
  readonly config?: string;
  readonly base?: Contender;
}

const COLUMNS: Record<keyof KeyedResult, string> = {
  rate: "records/s",
  p50Ms: "p50 ms",
  p99Ms: "p99 ms",
  cpuUs: "CPU µs per record",
  threadUs: "busiest thread, µs per batch",
  syscalls: "system calls per record",
  backlogRate: "backlog records/s",
  diskMb: "disk MB/s",
  diskFactor: "disk bytes per byte",
};

export class KeyedTable {
  failureCount = 0;
  #hasHead = false;

  printLoad(
    title: string,
    rates: readonly number[],
    contenders: readonly Contender[],
  ): void {
    if (!this.#hasHead) {
      console.log("\nIn parentheses: the first cluster's figure / this one.\n");
      printHead("load", "cluster", ...Object.values(COLUMNS), "peak MB so far");
      this.#hasHead = true;
    }
    const keys = Object.keys(COLUMNS) as (keyof KeyedResult)[];
    for (const rate of rates) {
      const offered = rate === SATURATED ? "saturated" : `${format(rate)}/s`;
      let first: KeyedResult | undefined;
      const resultOf = ({ rates, turns }: Contender): KeyedResult =>
        mediansOf(turns.map((turn) => turn[rates.indexOf(rate)]));
      for (const contender of contenders) {
        const { target, rates, config, base } = contender;
        if (!rates.includes(rate)) continue;
        const result = resultOf(contender);
        const cells = keys.map((key) => {
          const compared = ratio(first?.[key] ?? NaN, result[key]);
          return format(result[key]) + (compared && ` (${compared})`);
        });
        first ??= result;
        const memory = format(peakMb(target));
        const label = base ? `${target.label}, ${config}` : target.label;
        printRow(`${title}, ${offered}`, label, ...cells, memory);
        if (base === undefined) continue;
        const without = resultOf(base);
        const costs = keys.map((key) => ratio(without[key], result[key]));
        printRow(
          `${title}, ${offered}`,
          `${target.label}, **default / ${config}**`,
          ...costs,
          "",
        );
      }
    }
  }

  printFailure(title: string, label: string, error: unknown): void {
    this.failureCount++;
    printRow(title, label, `failed: ${(error as Error).message.trim()}`);
  }
}
