// Measures what a site has stored: znodes, files, and the keys that compaction keeps.

import { createAdmin } from "../../../client/admin.ts";
import { recordsFrom } from "../../../client/batches/fetch_batches.ts";
import { decodeLatin1 } from "../../../platform/base/bytes.ts";
import type { PartitionLog } from "../../../log/partition_log.ts";
import type { Site } from "./site.ts";

/** Bytes count in this unit, which is less than any file or znode takes for one more name. */
const UNIT_BYTES = 20;

/** Amounts by a description. */
export type Amounts = Map<string, number>;

export async function measureStored(site: Site): Promise<Amounts> {
  const amounts: Amounts = new Map();
  const add = (what: string, amount: number) =>
    amounts.set(what, (amounts.get(what) ?? 0) + amount);
  // A snapshot of the ensemble holds exactly these.
  for (
    const [path, { data }] of site.world.controller(1)!.view!.store.tree.nodes()
  ) {
    add(`znodes in ${path.split("/").slice(0, -1).slice(0, 3).join("/")}`, 1);
    add(
      `data in ${
        path.split("/").slice(0, -1).slice(0, 3).join("/")
      }, in ${UNIT_BYTES} bytes`,
      (data?.length ?? 0) / UNIT_BYTES,
    );
  }
  for (
    const { machine: { name, disk, host }, broker, address } of site.brokers
  ) {
    const logs = [...broker.logDirs.logs()];
    const compacted = logs.filter(({ config }) =>
      config["cleanup.policy"].includes("compact")
    );
    for (const log of compacted) {
      add(
        `keys in ${log.topic} on ${name}`,
        await countKeys(site, address, log),
      );
    }
    // A compacted log's size depends on when the cleaner has run, and SQL statements are kept for good.
    const leftOut = [
      ...compacted,
      ...logs.filter(({ topic }) => topic.endsWith("_command_topic")),
    ].map(({ place }) => `${place.path}/`);
    for (const path of disk.paths()) {
      if (leftOut.some((folder) => path.startsWith(folder))) continue;
      add(`files on ${name}`, 1);
      // The ensemble's log is cut at a fixed size, by a snapshot.
      if (path.includes("/version-2/")) continue;
      // It has the bound of the events.
      if (path.endsWith("/.kq-events")) continue;
      add(
        `${
          path.replace(/[\da-f]{20,}/g, "N")
        } on ${name}, in ${UNIT_BYTES} bytes`,
        host.disk.stat(path)!.sizeBytes / UNIT_BYTES,
      );
    }
  }
  return amounts;
}

/** The keys whose last record is no tombstone. */
async function countKeys(
  site: Site,
  address: string,
  log: PartitionLog,
): Promise<number> {
  const { topic, partition, logStartOffset: offset, lastStableOffset } = log;
  const admin = createAdmin(site.host, { "bootstrap.servers": address });
  const keys = new Set<string>();
  for await (
    const { records } of recordsFrom(admin.cluster, {
      topic,
      partition,
      offset,
    }, lastStableOffset)
  ) {
    for (const { key, value } of records) {
      keys[value === null ? "delete" : "add"](decodeLatin1(key!));
    }
  }
  admin.close();
  return keys.size;
}
