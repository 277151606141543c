// Finds the offset at which the last N records of each partition begin. Offsets alone
// are not enough: transaction markers use some, aborted records are invisible, and
// compaction leaves gaps. So the tail of the partition is read once, and a longer tail
// if that had too few records.

import type { CommandContext } from "../cli/command.ts";
import type { Admin } from "../../client/admin.ts";
import { createConsumer } from "../../client/consumer.ts";
import type { IsolationLevel } from "../../client/list_offsets.ts";
import { partitionKey, type TopicPartition } from "../../client/metadata.ts";
import { UnpackMemory } from "../../platform/record/decompress.ts";
import { RecordInPlace } from "../../platform/record/record_in_place.ts";
import { resolveOffsets } from "../offsets/offsets.ts";
import type { WaitLimits } from "../connection/wait_reporter.ts";
import { RangeReader } from "../../client/range_reader.ts";
import { readerOptions, requireComplete } from "./incomplete_read.ts";

interface LastRecordsRequest {
  readonly admin: Admin;
  readonly partitions: readonly TopicPartition[];
  readonly count: number;
  /** The end offset of each partition. */
  readonly ends: readonly number[];
  /** The reader's configuration, so that the search sees the same records. */
  readonly config: ReadonlyMap<string, string>;
  readonly isolationLevel: IsolationLevel;
  readonly limits: WaitLimits;
}

/** The offset range of a partition that is visible to a reader. */
interface Extent extends TopicPartition {
  readonly earliest: number;
  readonly latest: number;
}

/** A search for `needed` records before `to`, starting at `from`. */
interface Search {
  readonly extent: Extent;
  from: number;
  to: number;
  needed: number;
  /** Offsets found between `from` and `to`, the last `needed` of them. */
  found: number[];
  start: number | null;
}

/**
 * @returns For each partition, the offset of its last `count` records, or its first
 * offset.
 * @throws {ExitError} If the cluster takes too long.
 */
export async function startsOfLast(
  context: CommandContext,
  request: LastRecordsRequest,
): Promise<number[]> {
  const { admin, partitions, count, config, isolationLevel, limits } = request;
  const earliest = await resolveOffsets(
    admin,
    partitions,
    { kind: "earliest" },
    { isolationLevel },
  );
  const searches = partitions.map((partition, i) =>
    begin(
      { ...partition, earliest: earliest[i], latest: request.ends[i] },
      count,
    )
  );
  const { host, interrupted } = context;
  // A fetch that waits at the end would keep the next one from being sent.
  const quick = new Map([...config, ["fetch.max.wait.ms", "10"]]);
  const consumer = createConsumer(host, quick, {
    isBulk: true,
    readRecord: RecordInPlace.read,
    takesWholeBatches: true,
    unpackMemory: new UnpackMemory(),
  });
  const options = readerOptions(context, limits);
  try {
    for (;;) {
      const open = new Map(
        searches.filter(({ start }) => start === null)
          .map((search) => [partitionKey(search.extent), search]),
      );
      if (open.size === 0 || interrupted.aborted) break;
      const ranges = [...open.values()].map(({ extent, from, to }) => ({
        ...extent,
        from,
        to,
      }));
      const reader = new RangeReader(consumer, ranges, options);
      for await (const chunk of reader) {
        take(open.get(partitionKey(chunk))!, chunk.records);
      }
      if (interrupted.aborted) break;
      // Records that retention deletes meanwhile are no longer among the last ones.
      requireComplete(
        reader.missing.filter(({ cause }) => cause !== "deleted"),
      );
      for (const search of open.values()) goOn(search);
    }
  } finally {
    consumer.close();
  }
  return searches.map(({ start, extent }) => start ?? extent.latest);
}

function begin(extent: Extent, count: number): Search {
  const { earliest, latest } = extent;
  const from = Math.max(earliest, latest - count);
  // If the range has no more offsets than the wanted count, no search is needed.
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
  for (const { offset } of records) search.found.push(offset);
  const { found, needed } = search;
  if (found.length > needed) found.splice(0, found.length - needed);
}

/** Ends a search, or moves it to the preceding range of twice the size. */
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
