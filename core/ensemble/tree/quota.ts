// Quotas: how many znodes and bytes there may be at a znode and below it.
//
//   /zookeeper/quota/PATH/zookeeper_limits   the limits, as an administrator wrote them
//   /zookeeper/quota/PATH/zookeeper_stats    the usage, kept by the tree itself
//
// Both read `count=3,bytes=70`, followed by `=;byteHardLimit=100;countHardLimit=5` for
// hard limits, which are enforced; soft limits are informational. -1 is no limit. What
// the tree writes changes no version and fires no watch.
//
// Source: ZooKeeper documentation, "Quotas"; observed on ZooKeeper 3.8.

import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { SYSTEM_PATH } from "./znode.ts";
import { parentOf, ROOT } from "../../platform/wire/zookeeper/znode_path.ts";

export const QUOTA_PATH = `${SYSTEM_PATH}/quota`;
const LIMITS_NAME = "zookeeper_limits";
const STATS_NAME = "zookeeper_stats";

/** Numbers by name, as both znodes hold them. */
type QuotaNumbers = ReadonlyMap<string, number>;

/** Where the limits of a path are. */
export function limitsPath(path: string): string {
  return `${QUOTA_PATH}${path}/${LIMITS_NAME}`;
}

/** Where the counts of a path are. */
export function statsPath(path: string): string {
  return `${QUOTA_PATH}${path}/${STATS_NAME}`;
}

/** The path that these limits apply to; `null` if this is not a limits znode. */
export function limitedBy(path: string): string | null {
  return ownerOf(path, LIMITS_NAME);
}

/** The path that these counts apply to; `null` if this is not a stats znode. */
export function countedBy(path: string): string | null {
  return ownerOf(path, STATS_NAME);
}

function ownerOf(path: string, name: string): string | null {
  if (!path.startsWith(`${QUOTA_PATH}/`) || !path.endsWith(`/${name}`)) {
    return null;
  }
  const owner = path.slice(QUOTA_PATH.length, -name.length - 1);
  return owner === "" ? null : owner;
}

/** Parses a znode's data; invalid parts are ignored. */
export function parseQuota(data: Uint8Array | null): QuotaNumbers {
  const numbers = new Map<string, number>();
  if (data === null) return numbers;
  for (const pair of new TextDecoder().decode(data).split(/[,;]+/)) {
    const [name, value] = pair.split("=");
    if (/^-?\d+$/.test(value ?? "")) numbers.set(name, Number(value));
  }
  return numbers;
}

/** One of the numbers; -1 if there is none. */
function quotaNumber(numbers: QuotaNumbers, name: string): number {
  return numbers.get(name) ?? -1;
}

/** Formats numbers: count and bytes first, for readers that know only those. */
export function formatQuota(numbers: QuotaNumbers): Uint8Array {
  const more = [...numbers.keys()]
    .filter((name) => name !== "count" && name !== "bytes").sort()
    .map((name) => `;${name}=${numbers.get(name)}`).join("");
  const count = quotaNumber(numbers, "count");
  const bytes = quotaNumber(numbers, "bytes");
  return encodeUtf8(
    `count=${count},bytes=${bytes}${more === "" ? "" : `=${more}`}`,
  );
}

/** Adds to, or subtracts from, both counts. */
export function addedTo(
  data: Uint8Array | null,
  countDiff: number,
  bytesDiff: number,
): Uint8Array {
  const numbers = new Map(parseQuota(data));
  numbers.set("count", quotaNumber(numbers, "count") + countDiff);
  numbers.set("bytes", quotaNumber(numbers, "bytes") + bytesDiff);
  return formatQuota(numbers);
}

/** The hard limit that an increase would exceed; `null` for none. */
export function brokenLimit(
  limits: Uint8Array | null,
  stats: Uint8Array | null,
  diff: { readonly count: number; readonly bytes: number },
): string | null {
  const allowed = parseQuota(limits);
  const counted = parseQuota(stats);
  for (
    const [name, limitName] of [
      ["count", "countHardLimit"],
      ["bytes", "byteHardLimit"],
    ] as const
  ) {
    const limit = quotaNumber(allowed, limitName);
    if (limit < 0 || diff[name] === 0) continue;
    const wanted = quotaNumber(counted, name) + diff[name];
    if (wanted > limit) return `${name} ${wanted}, ${limitName} ${limit}`;
  }
  return null;
}

/** Paths that have a quota. */
export class QuotaPaths {
  readonly #paths = new Set<string>();

  get size(): number {
    return this.#paths.size;
  }

  add(path: string): void {
    this.#paths.add(path);
  }

  delete(path: string): void {
    this.#paths.delete(path);
  }

  /** The nearest path with a quota, at or above a path; `null` for none. */
  above(path: string): string | null {
    if (this.#paths.size === 0) return null;
    for (let at = path; at !== ROOT; at = parentOf(at)) {
      if (this.#paths.has(at)) return at;
    }
    return null;
  }

  [Symbol.iterator](): Iterator<string> {
    return this.#paths[Symbol.iterator]();
  }
}
