// A property: a purge or a stricter retention deletes and frees what it announces, on every broker.
// If it frees nothing, what it suggests does. `KQ_SEED` draws other cases.

import { equal, ok } from "node:assert/strict";
import { HOUR_MS, MIB } from "../core/platform/base/units.ts";
import type { PartitionLog } from "../core/log/partition_log.ts";
import { CommandCluster } from "../core/testing/scenarios/commands/world.ts";
import { SimRandom } from "../core/testing/sim/random.ts";
import { formatBytes } from "../core/tools/cli/expressions/rate_expression.ts";

const SEED = Number(Deno.env.get("KQ_SEED") ?? 1);
const BROKER_IDS = [2, 3];
const VALUE = "v".repeat(20_000);
const HOURS = 144;

interface Situation {
  readonly fullIds?: readonly number[];
  /** Whether a producer goes on writing. */
  readonly isLive?: boolean;
  readonly flags?: string;
}

const SITUATIONS: { readonly [name: string]: Situation } = {
  "an idle topic": {},
  "a live topic": { isLive: true },
  "full disks": { fullIds: [2, 3] },
  "a follower's full disk": { fullIds: [3] },
  "a full disk with several segments": {
    fullIds: [2],
    flags: " -c segment.bytes=1MiB",
  },
};

const CHANGES: readonly ((random: SimRandom) => string)[] = [
  () => "topic purge t --all --yes",
  (random) => `topic purge t --before @-${1 + random.below(HOURS - 2)}h --yes`,
  (random) => `config set topic t retention.ms=${1 + random.below(HOURS - 2)}h`,
  (random) =>
    `config set topic t retention.bytes=${100 + random.below(1000)}KiB`,
];

function logsOf(cluster: CommandCluster, id: number): PartitionLog[] {
  return [0, 1].map((partition) =>
    cluster.brokers.broker(id).broker.partitions.get("t", partition).log!
  );
}

/** Writes six days of records to two partitions of different sizes. */
async function fill(
  cluster: CommandCluster,
  random: SimRandom,
  { fullIds = [], flags = "" }: Situation,
): Promise<void> {
  const diskOf = (id: number) => cluster.brokers.machines[id - 1].disk;
  for (const id of fullIds) diskOf(id).capacityBytes = 100 * MIB;
  await cluster.sleep(2000);
  await cluster.kq(`topic create t --replica-assignment 2:3,2:3${flags}`);
  const nowMs = Math.floor(cluster.terminal.host.clock.wallMs());
  const lines = Array.from({ length: 2 * HOURS }, (_, index) =>
    JSON.stringify({
      partition: Number(random.below(3) === 0),
      // No record expires while the test runs.
      timestamp: nowMs - (HOURS - (index >> 1) - 0.5) * HOUR_MS,
      value: VALUE,
    }));
  await cluster.kq(
    "produce t -i ndjson -X batch.size=50000 -X compression.type=none",
    lines.join("\n"),
  );
  await cluster.sleep(1000);
  for (const id of fullIds) {
    diskOf(id).capacityBytes = Math.floor(
      diskOf(id).usedBytes * (1.03 + random.below(20) / 1000),
    );
  }
  await cluster.sleep(2000);
  for (const id of fullIds) ok(logsOf(cluster, id)[0].freeSpace!.isLow);
}

function announcedSize(stderr: string, id: number): string {
  const parts = / frees ([^;\n]*)/.exec(stderr)?.[1].split(" and ") ?? [];
  return parts.map((part) => part.split(" on ")).find(([, brokers]) =>
    brokers?.includes(`${id}`)
  )?.[0] ?? "0 B";
}

/** Runs a command, and compares its preview with the outcome. */
async function check(
  cluster: CommandCluster,
  line: string,
  { isLive, fullIds = BROKER_IDS }: Situation,
): Promise<{ preview: string; hasFreed: boolean }> {
  // The space of one partition may let the broker finish an earlier purge of the other.
  const isNamed = ({ partition }: PartitionLog): boolean =>
    !line.includes(`t:${1 - partition}`);
  const sumOf = (id: number, field: "sizeBytes" | "logStartOffset"): number =>
    logsOf(cluster, id).filter(isNamed).reduce(
      (sum, log) => sum + log[field],
      0,
    );
  const { stderr: preview } = await cluster.attempt(
    `${line.replace(" --yes", "")} --dry-run`,
  );
  const context = `seed ${SEED}, kq ${line}: ${preview}`;
  const deletedCount = (): number =>
    Math.max(...BROKER_IDS.map((id) => sumOf(id, "logStartOffset")));
  const startBefore = deletedCount();
  const sizes = BROKER_IDS.map((id) => sumOf(id, "sizeBytes"));
  await cluster.kq(`${line.replace(" --yes", "")} --yes`);
  let addedBytes = 0;
  if (isLive) {
    await cluster.kq("produce t -p 0", "new\n");
    const [{ segments, logEndOffset }] = logsOf(cluster, 2);
    if (!line.includes("t:1")) {
      addedBytes = segments.active.find(logEndOffset - 1)!.sizeBytes;
    }
  }
  await cluster.sleep(10_000);
  const count = /(?:deletes about |purge t \()([\d,]+) (?:record|offset)/.exec(
    preview.split("\n").filter((each) => !/ frees? /.test(each)).join(),
  )?.[1];
  equal(deletedCount() - startBefore, Number(count ?? 0), context);
  const freeing = BROKER_IDS.filter((id, index) => {
    const freedBytes = sizes[index] + addedBytes - sumOf(id, "sizeBytes");
    equal(
      formatBytes(freedBytes),
      announcedSize(preview, id),
      `broker ${id}, ${context}`,
    );
    return freedBytes > 0;
  });
  return { preview, hasFreed: fullIds.every((id) => freeing.includes(id)) };
}

for (const [index, [name, situation]] of Object.entries(SITUATIONS).entries()) {
  Deno.test(`purge and retention do what they announce: ${name}`, () =>
    CommandCluster.run(async (cluster) => {
      const random = new SimRandom(SEED * 10 + index);
      for (const change of CHANGES) {
        await fill(cluster, random, situation);
        const line = change(random);
        const { preview, hasFreed } = await check(cluster, line, situation);
        const purge = /kq (topic purge \S+ --before \d+)/.exec(preview)?.[1];
        const limit = /highest limit .* is (\S+),/.exec(preview)?.[1];
        if (!hasFreed && (purge ?? limit) !== undefined) {
          const suggested = purge
            ? `${purge} --yes`
            : `config set topic t ${limit}`;
          ok((await check(cluster, suggested, situation)).hasFreed, preview);
        } else {
          // While the disk has space, retention cannot free a segment with current records.
          ok(
            hasFreed ||
              (line.includes("retention.bytes") && !situation.fullIds),
            `${line}: ${preview}`,
          );
        }
        await cluster.kq("topic delete t --purge --yes");
      }
    }));
}
