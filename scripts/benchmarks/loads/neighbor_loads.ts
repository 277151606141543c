// The loads that run beside a light client while its latency is measured.

import { denoHost } from "../../../core/platform/host/deno_host.ts";
import { sleep } from "../../../core/platform/host/host.ts";
import type {
  BatchShape,
  LoadGenerator,
  LoadOptions,
  LoadResult,
  Target,
} from "./load_generator.ts";
import { LARGE } from "./saturation_loads.ts";

interface NeighborRun {
  readonly generator: LoadGenerator;
  readonly target: Target;
  readonly seconds: number;
  /** Runs the neighbor's load, and the light client beside it. */
  measure(load: () => Promise<LoadResult | null>): Promise<void>;
}

export interface Neighbor {
  readonly title: string;
  /** Left out unless all rows are requested. */
  readonly isExtra?: boolean;
  /** Kafka 4 does not support it. */
  readonly isKqOnly?: boolean;
  run(run: NeighborRun): Promise<void>;
}

const { clock, disk } = denoHost();
const BACKLOG_PARTITIONS = 20;

function producer(shape: BatchShape, options: LoadOptions): Neighbor["run"] {
  return ({ generator, target, seconds, measure }) => {
    const batch = generator.batch(shape);
    return generator.withTopic(
      target,
      options,
      (topic) =>
        measure(() =>
          generator.run(target, "produce", topic, {
            ...options,
            batch,
            seconds,
          })
        ),
    );
  };
}

function connects(options: LoadOptions): Neighbor["run"] {
  return ({ generator, target, seconds, measure }) =>
    measure(() =>
      generator.run(target, "connect", "-", { ...options, tls: 1, seconds })
    );
}

/** Reads 400 MB. With `once`, they are evicted from the page cache first. */
function backlog(options: LoadOptions): Neighbor["run"] {
  const partitions = BACKLOG_PARTITIONS;
  return async ({ generator, target, seconds, measure }) => {
    const topic = await generator.rowTopic(target, { partitions }, {
      batch: generator.batch(LARGE),
      inFlight: 4,
      maxBytes: 4e8,
    });
    for (let index = 0; options.once && index < partitions; index++) {
      await evict(
        `${target.dataDirectory}/${topic}-${index}/${"0".repeat(20)}.log`,
      );
    }
    await measure(() =>
      generator.run(target, "fetch", topic, { ...options, partitions, seconds })
    );
  };
}

async function evict(path: string): Promise<void> {
  const file = disk.open(path, "write");
  await file.sync();
  await disk.uncache?.(path, file.size());
  file.close();
}

const createPartitions: Neighbor["run"] = async (
  { generator, target, measure },
) => {
  const topic = generator.newTopicName();
  await measure(async () => {
    await sleep(clock, 300);
    await generator.run(target, "create", topic, { partitions: 1000 });
    return null;
  });
  await generator.run(target, "delete", topic);
  // The deletion must not disturb the next measurement.
  await sleep(clock, 2000);
};

export const neighbors: readonly Neighbor[] = [
  { title: "none", run: ({ measure }) => measure(() => Promise.resolve(null)) },
  {
    title: "a producer of 100 MB/s",
    isExtra: true,
    run: producer(LARGE, { rate: 780, inFlight: 5 }),
  },
  {
    title: "a zstd producer at full speed",
    run: producer({ records: 900, valueBytes: 1000, codec: "zstd" }, {
      inFlight: 5,
    }),
  },
  {
    title: "zstd batches of 4 MB, 10 per second",
    run: producer({ records: 4000, valueBytes: 1000, codec: "zstd" }, {
      rate: 10,
    }),
  },
  {
    title: "10 MB/s recompressed to gzip",
    run: producer({ records: 900, valueBytes: 1000 }, {
      rate: 11,
      "compression.type": "gzip",
    }),
  },
  {
    title: "200 TLS connections per second",
    isExtra: true,
    run: connects({ rate: 200 }),
  },
  {
    title: "200 TLS handshakes at once",
    run: connects({ rate: 100_000, connections: 200 }),
  },
  { title: "a cached backlog over TLS", run: backlog({ tls: 1 }) },
  { title: "a cold backlog", isExtra: true, run: backlog({ once: 1 }) },
  { title: "a cold backlog over TLS", run: backlog({ once: 1, tls: 1 }) },
  {
    title: "a cached backlog in the old format",
    isExtra: true,
    isKqOnly: true,
    run: backlog({ oldFormat: 1 }),
  },
  {
    title: "a cold backlog in the old format",
    isExtra: true,
    isKqOnly: true,
    run: backlog({ once: 1, oldFormat: 1 }),
  },
  { title: "creating 1,000 partitions", run: createPartitions },
];
