// The disk under a benchmark's folder: its counters, and its speed without a broker.

import { existsSync } from "node:fs";
import { timed } from "../../harness/probe.ts";
import { format } from "../report/table.ts";

const LARGE_COUNT = 512;
const SMALL_COUNT = 1000;

/** The file with the counters of a folder's block device; empty if it has none, as on tmpfs. */
export async function deviceStatOf(folder: string): Promise<string> {
  const { stdout } = await timed("findmnt", ["-no", "MAJ:MIN", "-T", folder]);
  const path = `/sys/dev/block/${stdout.trim()}/stat`;
  return existsSync(path) ? path : "";
}

/** Times synced overwrites, as the journal makes them. @returns A sentence for the report. */
export async function describeDisk(folder: string): Promise<string> {
  const path = `${folder}/disk-probe`;
  const secondsOf = async (size: string, count: number): Promise<number> => {
    const startMs = performance.now();
    await timed("dd", [
      ...["if=/dev/zero", `of=${path}`, `bs=${size}`, `count=${count}`],
      ...["oflag=direct,dsync", "conv=notrunc"],
    ]);
    return (performance.now() - startMs) / 1000;
  };
  const mbPerSecond = LARGE_COUNT * 2 ** 20 / 1e6 /
    await secondsOf("1M", LARGE_COUNT);
  const syncMs = await secondsOf("4K", SMALL_COUNT) * 1000 / SMALL_COUNT;
  await Deno.remove(path);
  return `A synced write of 4 KiB takes ${format(syncMs)} ms, ` +
    `and those of 1 MiB reach ${format(mbPerSecond)} MB/s.`;
}
