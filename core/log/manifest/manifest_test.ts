// What a start finds by comparing a log directory with its manifest.

import { deepEqual, equal } from "node:assert/strict";
import { decodeUtf8, encodeUtf8 } from "../../platform/base/bytes.ts";
import { sleep } from "../../platform/host/host.ts";
import {
  appendTest,
  createTestLog,
  openTestLogs,
  testTopicConfig,
} from "../../testing/fixtures/log_fixture.ts";
import { type SimHost, simHost } from "../../testing/sim/host.ts";
import { CHECKPOINT_FILES } from "../directories/checkpoint_kinds.ts";
import { offsetName } from "../segment/segment.ts";
import { repairDirectory } from "../verify/repair_directory.ts";
import { MANIFEST, MARKED_KINDS } from "./manifest_file.ts";
import { surveySegments } from "./survey_segments.ts";

const DIRECTORY = "/data/logs";
const MANIFEST_PATH = `${DIRECTORY}/${MANIFEST}`;

const pathOf = (base: number): string =>
  `${DIRECTORY}/t-0/${offsetName(base)}.log`;

function remove({ host }: SimHost, ...bases: number[]): void {
  for (const base of bases) host.disk.remove(pathOf(base));
}

/** Starts with segments at the offsets 0, 2, 4 and 6, of two batches each. */
function onLog(
  name: string,
  test: (
    sim: SimHost,
    open: Awaited<ReturnType<typeof createTestLog>>,
  ) => Promise<void>,
): void {
  Deno.test(name, () => {
    const sim = simHost(1);
    return sim.run(async () => {
      const open = await createTestLog(sim.host, testTopicConfig());
      for (let i = 0; i < 8; i++) {
        if (i % 2 === 0) open.log.roll();
        appendTest(open.log, ["v"]);
      }
      await sleep(sim.host.clock, 6000);
      await test(sim, open);
    });
  });
}

/** Starts and stops, and describes the log. */
async function restart({ host }: SimHost): Promise<string> {
  const dirs = await openTestLogs(host);
  const { logStartOffset, logEndOffset, integrity } = dirs.log("t", 0)!;
  await dirs.close();
  return [
    `${logStartOffset}..${logEndOffset}`,
    ...integrity.gaps.map((gap) => `gap ${gap.startOffset}..${gap.endOffset}`),
    ...integrity.lostEndOffset < 0 ? [] : [`had ${integrity.lostEndOffset}`],
  ].join(", ");
}

const LOSSES: Record<string, [(sim: SimHost) => void, string]> = {
  "nothing": [() => {}, "0..8"],
  "the oldest segments": [(sim) => remove(sim, 0, 2), "0..8, gap 0..4"],
  "two segments": [(sim) => remove(sim, 0, 4), "0..8, gap 0..2, gap 4..6"],
  "the newest segments": [(sim) => remove(sim, 4, 6), "0..4, had 8"],
  "all segments": [(sim) => remove(sim, 0, 2, 4, 6), "0..0, had 8"],
  "half of a segment": [({ disk }) => {
    const bytes = disk.readFile(pathOf(2));
    disk.writeFile(pathOf(2), bytes.subarray(0, bytes.length / 2));
  }, "0..8, gap 3..4"],
};

for (const [name, [lose, found]] of Object.entries(LOSSES)) {
  for (const end of ["close", "abandon"] as const) {
    onLog(
      `every start finds the loss of ${name}, after ${end}()`,
      async (sim, { dirs }) => {
        await dirs[end]();
        lose(sim);
        deepEqual([await restart(sim), await restart(sim)], [found, found]);
      },
    );
  }
}

onLog(
  "a repair keeps a gap, and the file that is put back closes it",
  async (sim, { dirs }) => {
    dirs.abandon();
    const bytes = sim.disk.readFile(pathOf(0));
    remove(sim, 0);
    await repairDirectory(sim.host.disk, DIRECTORY, {
      truncateTail: false,
      report: () => {},
    });
    equal(await restart(sim), "0..8, gap 0..2");
    sim.disk.writeFile(pathOf(0), bytes);
    equal(await restart(sim), "0..8");
  },
);

const UNKNOWN: Record<string, (sim: SimHost) => void> = {
  "is missing": ({ host }) => host.disk.remove(MANIFEST_PATH),
  "is corrupt": ({ disk }) => disk.flipBit(MANIFEST_PATH, 60),
  ...Object.fromEntries(MARKED_KINDS.map((kind) => [
    `is older than the ${kind} checkpoint of Apache Kafka`,
    ({ disk }: SimHost) => {
      const path = `${DIRECTORY}/${CHECKPOINT_FILES[kind]}`;
      const text = decodeUtf8(disk.readFile(path));
      disk.writeFile(path, encodeUtf8(text.replace("0\n0", "0\n")));
    },
  ])),
};

for (const [name, change] of Object.entries(UNKNOWN)) {
  onLog(
    `a manifest that ${name} condemns nothing, and is replaced at once`,
    async (sim, { dirs }) => {
      await dirs.close();
      change(sim);
      remove(sim, 0);
      (await openTestLogs(sim.host)).abandon();
      remove(sim, 4);
      equal(await restart(sim), "2..8, gap 4..6");
    },
  );
}

for (const [name, change] of Object.entries(UNKNOWN)) {
  const isLost = !name.includes("Apache Kafka");
  onLog(
    `a gap beside a manifest that ${name} ${
      isLost ? "puts the log in doubt at every start" : "is trusted"
    }`,
    async (sim, { dirs }) => {
      await dirs.close();
      change(sim);
      remove(sim, 2);
      equal(await restart(sim), "0..8");
      const reopened = await openTestLogs(sim.host);
      equal(reopened.log("t", 0)!.integrity.isInDoubt, isLost);
      await reopened.close();
    },
  );
}

onLog(
  "segments that are deleted on a full disk are not missed",
  async (sim, { dirs, log }) => {
    sim.disk.capacityBytes = 0;
    log.deleteRecordsBefore(4);
    await sleep(sim.host.clock, 100);
    dirs.abandon();
    sim.disk.capacityBytes = Infinity;
    equal(await restart(sim), "4..8");
  },
);

onLog(
  "appends and flushes do not write the manifest",
  async (sim, { dirs, log }) => {
    sim.disk.failRandomly(1, "io", ({ path }) => path.includes(MANIFEST));
    appendTest(log, ["v"]);
    await log.flush();
    await sleep(sim.host.clock, 6000);
    sim.disk.clearFaults();
    equal(await dirs.close(), true);
  },
);

onLog(
  "an old copy that is restored over newer files leaves a gap",
  async (sim, { dirs, log }) => {
    await dirs.checkpoint("recoveryPoint");
    // The copy's manifest and checkpoints do not know this segment yet.
    log.roll();
    appendTest(log, ["v"]);
    const copy = sim.disk.paths().filter((path) =>
      !sim.host.disk.stat(path)!.isDirectory
    )
      .map((path) => [path, sim.disk.readFile(path).slice()] as const);
    appendTest(log, ["v"]);
    log.roll();
    appendTest(log, ["v"]);
    await dirs.close();
    for (const [path, bytes] of copy) sim.disk.writeFile(path, bytes);
    const found = "0..11, gap 9..10";
    deepEqual([await restart(sim), await restart(sim)], [found, found]);
  },
);

onLog(
  "retention accepts that an open segment file is already deleted",
  async (sim, { dirs, log }) => {
    remove(sim, 0);
    log.deleteRecordsBefore(4);
    await sleep(sim.host.clock, 1000);
    equal(await dirs.close(), true);
    equal(await restart(sim), "4..8");
  },
);

onLog(
  "a transaction index that is deleted before its first read does not count as empty",
  async (sim, { dirs, log }) => {
    const { transactions } = log.segments.first;
    transactions.append({
      producerId: 1,
      firstOffset: 0,
      lastOffset: 1,
      lastStableOffset: 2,
    });
    transactions.flush();
    await dirs.close();
    const reopened = await openTestLogs(sim.host);
    sim.host.disk.remove(transactions.file.path);
    const options = {
      maxBytes: 1000,
      minOneBatch: true,
      upToOffset: 8,
      withAborted: true,
    };
    equal(
      reopened.log("t", 0)!.read(0, options).abortedTransactions!.length,
      1,
    );
    await reopened.close();
  },
);

onLog(
  "a survey lists the segments with an abort marker",
  async (_, { dirs, log }) => {
    for (const isCommit of [true, false]) {
      const producer = { producerId: Number(isCommit), producerEpoch: 0 };
      log.roll();
      appendTest(log, ["v"], {
        ...producer,
        baseSequence: 0,
        isTransactional: true,
      });
      log.appendMarker({ ...producer, isCommit, coordinatorEpoch: 0 }, {
        leaderEpoch: 0,
        nowMs: 2_000_000,
      });
    }
    deepEqual(surveySegments(log.segments.all()), {
      transactionIndexes: [10],
      hasUnexplainedGap: false,
    });
    await dirs.close();
  },
);

onLog(
  "a kill does not make a hole after the checkpoints a gap",
  async (sim, { dirs, log }) => {
    // As on a follower that has just fetched from a compacted leader.
    log.skipTo(20);
    appendTest(log, ["v"]);
    dirs.abandon();
    const topicConfig = testTopicConfig({ "cleanup.policy": "compact" });
    const reopened = await openTestLogs(sim.host, { topicConfig });
    const { logEndOffset, integrity } = reopened.log("t", 0)!;
    deepEqual([logEndOffset, integrity.gaps, integrity.isInDoubt], [
      21,
      [],
      false,
    ]);
    await reopened.close();
  },
);

onLog(
  "a cleaner checkpoint counts only as far as the manifest confirms it",
  async (sim, { dirs, log }) => {
    log.cleanedOffset = 2;
    await dirs.close();
    sim.disk.writeFile(
      `${DIRECTORY}/${CHECKPOINT_FILES.cleaned}`,
      encodeUtf8("0\n1\nt 0 6\n"),
    );
    const reopened = await openTestLogs(sim.host);
    equal(reopened.log("t", 0)!.cleanedOffset, 2);
    await reopened.close();
  },
);

for (const end of ["close", "abandon"] as const) {
  for (const policy of ["delete", "compact,delete"]) {
    const isServed = policy === "delete";
    onLog(
      `after ${end}(), expired segments that are copied back into a "${policy}" log are ${
        isServed ? "served" : "kept aside"
      }`,
      async (sim, { dirs, log }) => {
        const files = [0, 2].map((base) => sim.disk.readFile(pathOf(base)));
        log.deleteRecordsBefore(4);
        await dirs.close();
        const topicConfig = testTopicConfig({ "cleanup.policy": policy });
        await (await openTestLogs(sim.host, { topicConfig }))[end]();
        files.forEach((bytes, i) => sim.disk.writeFile(pathOf(2 * i), bytes));
        const reopened = await openTestLogs(sim.host, { topicConfig });
        const { logStartOffset, integrity } = reopened.log("t", 0)!;
        deepEqual([logStartOffset, integrity.gaps, integrity.isInDoubt], [
          isServed ? 0 : 4,
          [],
          false,
        ]);
        await reopened.close();
        const stray = sim.disk.paths().filter((path) =>
          path.includes("-stray/")
        ).sort();
        deepEqual(
          stray.map((path) => sim.disk.readFile(path)),
          isServed ? [] : files,
        );
      },
    );
  }
}
