// Finds the offset at which the last N records of each partition begin. Offsets alone
// are not enough: transaction markers use some, aborted records are invisible, and
// compaction leaves gaps. So the tail of the partition is read once, and a longer tail
// if that had too few records.

import type { CommandContext } from "../../core/tools/cli/command.ts";
import type { Admin } from "../../core/client/admin.ts";
import { createConsumer } from "../../core/client/consumer.ts";
import type { IsolationLevel } from "../../core/client/list_offsets.ts";
import type { TopicPartition } from "../../core/client/metadata.ts";
import { resolveOffsets } from "../../core/tools/admin/offsets.ts";
import {
  type WaitLimits,
  WaitReporter,
} from "../../core/tools/admin/wait_reporter.ts";

export interface LastRecordsRequest {
  readonly admin: Admin;
  readonly partitions: readonly TopicPartition[];
  readonly count: number;
  /** The reader's own, so that it sees the same records. */
  readonly config: ReadonlyMap<string, string>;
  readonly isolationLevel: IsolationLevel;
  readonly limits: WaitLimits;
}

/** A partition from its first offset to its end, as a reader may see it. */
interface Extent extends TopicPartition {
  readonly earliest: number;
  readonly latest: number;
}

/** What is being searched: `needed` records before `to`, of which none is before `from`. */
interface Search {
  readonly extent: Extent;
  from: number;
  to: number;
  needed: number;
  /** Offsets found between `from` and `to`, the last `needed` of them. */
  found: number[];
  start: number | null;
}

const POLL_MS = 1000;

/**
 * @returns For each partition the offset from which on it has `count` records, or
 * its first one.
 * @throws {ExitError} If the cluster takes too long.
 */
export async function startsOfLast(
  context: CommandContext,
  request: LastRecordsRequest,
): Promise<number[]> {
  const { admin, partitions, count, config, isolationLevel, limits } = request;
  const [earliest, latest] = await Promise.all(
    (["earliest", "latest"] as const).map((kind) =>
      resolveOffsets(admin, partitions, { kind }, { isolationLevel })
    ),
  );
  const searches = partitions.map((partition, i) =>
    begin({ ...partition, earliest: earliest[i], latest: latest[i] }, count)
  );
  const { host, interrupted } = context;
  // A fetch that waits at the end would keep the next one from being sent.
  const quick = new Map([...config, ["fetch.max.wait.ms", "10"]]);
  const consumer = createConsumer(host, quick);
  const wake = () => consumer.wakeup();
  interrupted.addEventListener("abort", wake);
  const waits = new WaitReporter(context, limits);
  try {
    for (;;) {
      const open = new Map(
        searches.filter(({ start }) => start === null)
          .map((search) => [keyOf(search.extent), search]),
      );
      if (open.size === 0 || interrupted.aborted) break;
      consumer.assign([...open.values()].map(({ extent }) => extent));
      for (const { extent, from } of open.values()) consumer.seek(extent, from);
      while (open.size > 0 && !interrupted.aborted) {
        for (const chunk of await consumer.poll(POLL_MS)) {
          const search = open.get(keyOf(chunk));
          if (search !== undefined) take(search, chunk.records);
        }
        waits.look(consumer.obstacles());
        for (const [key, search] of open) {
          const position = consumer.currentPosition(search.extent) ?? -1;
          if (position < search.to) continue;
          open.delete(key);
          goOn(search);
        }
        consumer.assign([...open.values()].map(({ extent }) => extent));
      }
    }
  } finally {
    interrupted.removeEventListener("abort", wake);
    consumer.close();
  }
  return searches.map(({ start, extent }) => start ?? extent.latest);
}

function begin(extent: Extent, count: number): Search {
  const { earliest, latest } = extent;
  const from = Math.max(earliest, latest - count);
  // With no more offsets than records are wanted there is nothing to search.
  const isKnown = from === earliest || count === 0;
  return {
    extent,
    from,
    to: latest,
    needed: count,
    found: [],
    start: isKnown ? from : null,
  };
}

function take(
  search: Search,
  records: readonly { readonly offset: number }[],
): void {
  for (const { offset } of records) {
    if (offset < search.from || offset >= search.to) continue;
    search.found.push(offset);
  }
  const { found, needed } = search;
  if (found.length > needed) found.splice(0, found.length - needed);
}

/** Ends a search, or takes it to the offsets before, twice as many. */
function goOn(search: Search): void {
  const { extent, from, to, found, needed } = search;
  if (found.length === needed) {
    search.start = found[0];
    return;
  }
  if (from === extent.earliest) {
    search.start = from;
    return;
  }
  search.needed = needed - found.length;
  search.found = [];
  search.to = from;
  search.from = Math.max(
    extent.earliest,
    from - Math.max(search.needed, 2 * (to - from)),
  );
}

function keyOf({ topic, partition }: TopicPartition): string {
  return `${topic}:${partition}`;
}
