// A broker and a shell, for the benchmarks that time clients.

import { freePort, startKq } from "../../harness/brokers/single_broker.ts";
import { timed } from "../../harness/probe.ts";
import type { Properties } from "../../harness/properties.ts";
import { ROUNDS } from "../report/table.ts";

/** Small loads that only show that a benchmark works. */
export const IS_QUICK: boolean = Deno.env.get("KQ_BENCH_QUICK") === "1";
export const TURNS: number = IS_QUICK ? 1 : ROUNDS;
/** Without these settings, a consuming kcat mostly waits. */
export const KCAT_READ_FLAGS =
  "-X fetch.wait.max.ms=10 -X queued.min.messages=2000000 -X queued.max.messages.kbytes=1000000";

export interface ShellBench extends AsyncDisposable {
  readonly work: string;
  readonly address: string;
  readonly broker: { readonly port: number; readonly pid: number };
  /** Runs a line in bash with `$KQ` and `$WORK`. @throws If it fails, or prints another number of lines. */
  run(
    line: string,
    lineCount?: number,
  ): Promise<Record<"wallS" | "cpuS", number>>;
  /** As `run`. @throws If the line does not add exactly this many records to the topic. */
  load(
    line: string,
    topic: string,
    recordCount: number,
  ): Promise<Record<"wallS" | "cpuS", number>>;
}

export async function shellBench(
  kq: string,
  settingsOf: (address: string) => Properties = () => ({}),
): Promise<ShellBench> {
  await using stack = new AsyncDisposableStack();
  const work = await Deno.makeTempDir({ prefix: "kq-bench-" });
  stack.defer(() => Deno.remove(work, { recursive: true }));
  const port = freePort(), address = `127.0.0.1:${port}`;
  const settings = {
    "group.initial.rebalance.delay.ms": "0",
    ...settingsOf(address),
  };
  const broker = await startKq({ command: kq, port, work, settings });
  stack.defer(() => broker.stop());
  const countOf = async (topic: string) => {
    const { stdout } = await timed(kq, [
      "kafka-get-offsets.sh",
      "--bootstrap-server",
      address,
      "--topic",
      topic,
    ]);
    return stdout.trim().split("\n").reduce(
      (sum, row) => sum + Number(row.split(":")[2]),
      0,
    );
  };
  const owned = stack.move();
  const bench: ShellBench = {
    work,
    address,
    broker: { port, pid: broker.process.pid },
    async run(line, lineCount) {
      const { stdout, ms } = await timed("env", [
        `KQ=${kq}`,
        `WORK=${work}`,
        `KQ_BOOTSTRAP_SERVER=${address}`,
        // In a UTF-8 locale, `grep -i` can be several times slower.
        "LC_ALL=C",
        ...[
          "bash",
          "-o",
          "pipefail",
          "-c",
          `{ ${line}; } </dev/null | wc -l && times`,
        ],
      ]);
      if (lineCount !== undefined && parseInt(stdout) !== lineCount) {
        throw new Error(
          `${line}: expected ${lineCount} lines, got ${parseInt(stdout)}`,
        );
      }
      const cpuS = [...stdout.matchAll(/(\d+)m([\d.]+)s/g)].reduce(
        (sum, [, m, s]) => sum + 60 * Number(m) + Number(s),
        0,
      );
      return { wallS: ms / 1000, cpuS };
    },
    async load(line, topic, recordCount) {
      const before = await countOf(topic);
      const times = await bench.run(line);
      const count = await countOf(topic) - before;
      if (count === recordCount) return times;
      throw new Error(
        `${line}: expected ${recordCount} new records in ${topic}, got ${count}`,
      );
    },
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
  return bench;
}

/** Writes lines of about 145 bytes: a key, `|` and an order as JSON. They are the same in every run. */
export async function writeOrders(path: string, count: number): Promise<void> {
  let state = 1;
  const below = (limit: number) => (state = state * 48271 % 0x7fffffff) % limit;
  const lines = Array.from({ length: count }, (_, id) => {
    const user = `u${below(50_000)}`,
      status = ["new", "paid", "sent"][below(3)];
    const note = Array.from(
      { length: 5 },
      () => below(1 << 24).toString(16).padStart(6, "0"),
    ).join("");
    const amount = below(10_000) / 100, sku = below(999);
    return `${user}|{"id": ${id}, "user": "${user}", "amount": ${amount}, "status": "${status}", ` +
      `"note": "${note}", "items": [{"sku": ${sku}, "n": 2}]}\n`;
  });
  await Deno.writeTextFile(path, lines.join(""));
}
