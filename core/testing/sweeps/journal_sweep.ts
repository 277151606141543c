// A sweep workload that never flushes for an append: what is acknowledged must come back from the
// journal. It runs beside all that a replay must not undo: truncations, a log that is deleted and
// created again, a move, a compaction, and turns of the journal's files.

import { deepEqual, ok, strictEqual } from "node:assert/strict";
import { concatBytes, encodeUtf8 } from "../../platform/base/bytes.ts";
import { type Host, sleep } from "../../platform/host/host.ts";
import { encodeBatch } from "../../platform/record/record_batch.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { LogDirectory } from "../../log/directories/log_directory.ts";
import type { LogDirs } from "../../log/directories/log_dirs.ts";
import { JOURNAL_FILES } from "../../log/journal/journal_names.ts";
import { LARGE_BYTES, TURN_MS } from "../../log/journal/journal_rules.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import { verifyPartition } from "../../log/verify/verify.ts";
import {
  openTestLogs,
  readAll,
  testTopicConfig,
  TOPIC_ID,
  valuesOf,
} from "../fixtures/log_fixture.ts";
import type { SweepWorkload } from "./disk_sweep.ts";

const DIRECTORIES = ["/data/a", "/data/b"];
const CONFIGS = {
  plain: testTopicConfig({ "file.delete.delay.ms": 10 }),
  moved: testTopicConfig({ "file.delete.delay.ms": 10 }),
  renewed: testTopicConfig({ "file.delete.delay.ms": 10 }),
  compacted: testTopicConfig({
    "cleanup.policy": "compact",
    "file.delete.delay.ms": 10,
  }),
};
type Topic = keyof typeof CONFIGS;
const TOPICS = Object.keys(CONFIGS) as Topic[];
/** In the compacted log, each record replaces the one this far before it. */
const KEY_COUNT = 2;

/** What one log must hold after a crash, and what it must not. */
class Expected {
  /** By offset. */
  values: string[] = [];
  acknowledgedEnd = 0;
  /** Values that were removed, as long as the removal may not be durable. */
  readonly leaving = new Set<string>();
  epoch = 0;
}

class Story {
  step = "start";
  readonly expected = Object.fromEntries(
    TOPICS.map((topic) => [topic, new Expected()]),
  ) as Record<Topic, Expected>;
  readonly reports: string[] = [];
  /** The directory that failed while its log moved out. */
  failedOrigin: string | null = null;
  #count = 0;

  open(host: Host): Promise<LogDirs> {
    return openTestLogs(host, {
      directories: DIRECTORIES.join(),
      topicConfig: (topic) => CONFIGS[topic as Topic],
      report: (line) => this.reports.push(line),
    });
  }

  /** Appends batches in one piece, as a follower does, and waits for their acknowledgement. */
  async append(
    dirs: LogDirs,
    topic: Topic,
    { batchCount = 1, paddingBytes = 0, skipsSync = false } = {},
  ): Promise<void> {
    const log = logOf(dirs, topic), expected = this.expected[topic];
    const batches = Array.from({ length: batchCount }, (_, index) => {
      const offset = log.logEndOffset + index;
      const number = this.#count++;
      // Sizes differ, so that a stale entry would not line up with the batches.
      const value = `${number}:${"x".repeat(paddingBytes + number % 7)}`;
      expected.values[offset] = value;
      return encodeBatch({
        records: [{
          timestampMs: 1_000_000,
          key: encodeUtf8(`${offset % KEY_COUNT}`),
          value: encodeUtf8(value),
        }],
        baseOffset: offset,
        partitionLeaderEpoch: expected.epoch,
      });
    });
    const { durable, lastOffset } = log.appendFollowing(concatBytes(batches), {
      leaderEpoch: expected.epoch,
      nowMs: 2_000_000,
      mayDefer: true,
      skipsSync,
    });
    await durable;
    log.advanceHighWatermark(Math.max(log.highWatermark, lastOffset + 1));
    if (skipsSync) return;
    expected.acknowledgedEnd = Math.max(
      expected.acknowledgedEnd,
      lastOffset + 1,
    );
    expected.leaving.clear();
  }

  /** @param before Delays an append by the index of its topic. */
  async appendToAll(
    dirs: LogDirs,
    roundCount: number,
    before?: (index: number) => Promise<void>,
  ): Promise<void> {
    for (let round = 0; round < roundCount; round++) {
      const results = await Promise.allSettled(
        TOPICS.map(async (topic, index) => {
          if (before !== undefined) await before(index);
          await this.append(dirs, topic);
        }),
      );
      for (const each of results) {
        if (each.status === "rejected") throw each.reason;
      }
    }
  }

  /** From now on, a crash may or may not keep the records from an offset on. */
  remove(topic: Topic, offset: number): void {
    const expected = this.expected[topic];
    for (const value of expected.values.splice(offset)) {
      expected.leaving.add(value);
    }
    expected.acknowledgedEnd = Math.min(expected.acknowledgedEnd, offset);
    expected.epoch++;
  }
}

function logOf(dirs: LogDirs, topic: Topic): PartitionLog {
  const log = dirs.log(topic, 0);
  if (log === undefined) throw new KafkaError("KAFKA_STORAGE_ERROR");
  return log;
}

function create(dirs: LogDirs, topic: Topic): void {
  const config = CONFIGS[topic];
  dirs.createLog({ topic, partition: 0, topicId: TOPIC_ID, config });
}

async function live(host: Host, story: Story): Promise<void> {
  const dirs = await story.open(host);
  let origin: LogDirectory | undefined;
  try {
    story.step = "first appends";
    for (const topic of TOPICS) create(dirs, topic);
    await story.appendToAll(dirs, 5);

    story.step = "large and deferred appends";
    await story.append(dirs, "plain", { skipsSync: true });
    await story.append(dirs, "plain", {
      paddingBytes: LARGE_BYTES,
      skipsSync: true,
    });
    await story.appendToAll(dirs, 2);

    story.step = "truncation inside an entry";
    await story.append(dirs, "plain", { batchCount: 4 });
    await story.append(dirs, "plain");
    const offset = logOf(dirs, "plain").logEndOffset - 3;
    story.remove("plain", offset);
    await logOf(dirs, "plain").truncate(offset);
    await story.appendToAll(dirs, 2);

    story.step = "deletion and creation";
    story.remove("renewed", 0);
    dirs.deleteLog("renewed", 0);
    create(dirs, "renewed");
    await story.appendToAll(dirs, 2);

    story.step = "move";
    const from = logOf(dirs, "moved").directoryPath;
    origin = dirs.directories.find(({ path }) => path === from);
    dirs.moves.move(
      { topic: "moved", partition: 0 },
      DIRECTORIES.find((path) => path !== from)!,
    );
    for (let i = 0; i < 100 && [...dirs.moves.inFlight()].length > 0; i++) {
      await story.append(dirs, "moved");
      await sleep(host.clock, 5);
    }
    await story.appendToAll(dirs, 2);

    story.step = "compaction";
    const compacted = logOf(dirs, "compacted");
    dirs.cleaner.request(compacted);
    for (let i = 0; i < 100 && compacted.cleanedOffset === null; i++) {
      await sleep(host.clock, 20);
    }
    await story.appendToAll(dirs, 2);

    story.step = "a full file";
    for (let i = 0; i < 30; i++) await story.append(dirs, "plain");

    story.step = "overlapping rounds";
    await story.appendToAll(dirs, 8, (index) => sleep(host.clock, index));

    story.step = "erasure";
    await sleep(host.clock, TURN_MS + 1000);
    await story.appendToAll(dirs, 2);
    story.step = "stop";
    await dirs.close();
  } finally {
    if (origin?.state.isOnline === false) story.failedOrigin = origin.path;
    dirs.abandon();
  }
}

function checkLog(log: PartitionLog | undefined, expected: Expected): void {
  const { values, acknowledgedEnd, leaving } = expected;
  ok(
    (log?.logEndOffset ?? 0) >= acknowledgedEnd,
    `${log?.name} ends at ${log?.logEndOffset}, but was acknowledged up to ${acknowledgedEnd}`,
  );
  if (log === undefined) return;
  const records = readAll(log);
  valuesOf(records).forEach((value, index) => {
    const { offset } = records[index];
    ok(
      value === values[offset] ||
        (offset >= acknowledgedEnd && leaving.has(value)),
      `${log.name} has "${value.slice(0, 20)}" at offset ${offset}`,
    );
  });
  const keptCount = log.topic === "compacted"
    ? Math.min(KEY_COUNT, log.logEndOffset)
    : log.logEndOffset;
  deepEqual(
    records.slice(records.length - keptCount).map(({ offset }) => offset),
    Array.from(
      { length: keptCount },
      (_, index) => log.logEndOffset - keptCount + index,
    ),
  );
}

async function check(host: Host, story: Story): Promise<void> {
  // A failed directory keeps its copy of a moved log. As in Kafka, the operator removes it.
  const isTwice = DIRECTORIES.every((path) =>
    host.disk.stat(`${path}/moved-0`)
  );
  if (isTwice && story.failedOrigin !== null) {
    host.disk.removeTree(`${story.failedOrigin}/moved-0`);
  }
  const dirs = await story.open(host);
  for (const topic of TOPICS) {
    const log = dirs.log(topic, 0);
    checkLog(log, story.expected[topic]);
    if (log?.topicId === null) log.assignTopicId(TOPIC_ID);
  }
  deepEqual(
    story.reports.filter((line) =>
      /journal.*(corrupt|incomplete|missing|has changed)/.test(line)
    ),
    [],
  );
  for (let i = 0; i < 100 && [...dirs.moves.inFlight()].length > 0; i++) {
    await sleep(host.clock, 20);
  }
  const logs = [...dirs.logs()];
  // The indexes of a small log may be torn until its next append.
  for (const { topic } of logs) await story.append(dirs, topic as Topic);
  strictEqual(await dirs.close(), true);
  for (const { place } of logs) {
    deepEqual(verifyPartition(host.disk, place.path), []);
  }
  for (const path of DIRECTORIES) {
    for (const name of JOURNAL_FILES) {
      strictEqual(host.disk.stat(`${path}/${name}`), null);
    }
  }
}

export const journalWorkload: SweepWorkload = {
  name: "journal",
  // After the truncation, the creation, the move, the compaction and a turn.
  firstCrashCalls: [310, 370, 440, 550, 700],
  begin: (sim) => {
    const story = new Story();
    return {
      get step() {
        return story.step;
      },
      live: () => live(sim.host, story),
      recover: async () => void await (await story.open(sim.host)).close(),
      check: () => check(sim.host, story),
    };
  },
};
