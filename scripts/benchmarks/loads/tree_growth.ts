// The cost of a coordinator's tree size: the CPU time of a write, and the time of `kq zk
// tree`, with few and with many znodes.

import { mapConcurrently } from "../../../core/platform/base/concurrency.ts";
import {
  connectZooKeeper,
  type ZooKeeperClient,
} from "../../../core/client/zookeeper/zookeeper_client.ts";
import { denoHost } from "../../../core/platform/host/deno_host.ts";
import {
  BenchmarkEnsemble,
  type Programs,
} from "../../harness/ensemble/benchmark_ensemble.ts";
import { timed } from "../../harness/probe.ts";
import { kqRow, type Row } from "../report/table.ts";

/** The number of requests in flight. */
const AT_ONCE = 500;
const CHILDREN_EACH = 1000;
const FEW = 1000;

interface TreeGrowthOptions {
  readonly programs: Programs;
  /** A directory that does not exist yet. */
  readonly directory: string;
  /** The final number of other znodes. */
  readonly znodeCount: number;
  readonly writeCount: number;
}

/** Rows for kq only; what matters is how the cost grows. */
export async function treeGrowth(
  { programs, directory, znodeCount, writeCount }: TreeGrowthOptions,
): Promise<Row[]> {
  const ensemble = await BenchmarkEnsemble.start(programs, {
    name: "kq",
    serverCount: 1,
    directory,
  });
  try {
    const client = await connectZooKeeper({
      host: denoHost(),
      connect: ensemble.connect,
      timeoutMs: 30_000,
    });
    await client.create({ path: "/w", data: null, mode: "persistent" });
    const writeMicroseconds = async () => {
      const before = ensemble.cpuSeconds();
      const data = new Uint8Array(100);
      const writes = Array.from({ length: writeCount }, () => "/w");
      await mapConcurrently(
        writes,
        AT_ONCE,
        (path) => client.set(path, data, -1),
      );
      return (ensemble.cpuSeconds() - before) / writeCount * 1e6;
    };
    const treeMs = async () => {
      const words = ["zk", "tree", "/", "-z", ensemble.connect];
      return (await timed(programs.kq, words)).ms;
    };
    await fill(client, 0, FEW);
    await writeMicroseconds();
    const few = await writeMicroseconds();
    const half = znodeCount / 4;
    await fill(client, FEW, half);
    const treeOfFew = await treeMs();
    await fill(client, half, znodeCount);
    const treeOfMany = await treeMs();
    const many = await writeMicroseconds();
    await client.close();
    return [
      kqRow(`a write beside ${FEW} znodes, cpu µs`, few),
      kqRow(`a write beside ${znodeCount} znodes, cpu µs`, many),
      kqRow("the second as a multiple of the first", many / few, 1.6),
      kqRow(`kq zk tree of ${half} znodes, ms`, treeOfFew),
      kqRow(`kq zk tree of ${znodeCount} znodes, ms`, treeOfMany),
      kqRow("the second as a multiple of the first", treeOfMany / treeOfFew, 6),
    ];
  } finally {
    await ensemble.stop();
    await Deno.remove(directory, { recursive: true });
  }
}

async function fill(
  client: ZooKeeperClient,
  from: number,
  to: number,
): Promise<void> {
  const numbers = Array.from({ length: to - from }, (_, index) => from + index);
  const parents = numbers.filter((index) => index % CHILDREN_EACH === 0);
  const children = numbers.filter((index) => index % CHILDREN_EACH !== 0);
  const parentOf = (index: number) => `/p${Math.floor(index / CHILDREN_EACH)}`;
  const make = (path: string) =>
    client.create({ path, data: null, mode: "persistent" });
  await mapConcurrently(parents, AT_ONCE, (index) => make(parentOf(index)));
  await mapConcurrently(
    children,
    AT_ONCE,
    (index) => make(`${parentOf(index)}/n${index}`),
  );
}
