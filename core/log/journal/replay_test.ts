// What a start makes of a journal, after each kind of crash and what operators do next.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { batchSize } from "../../platform/record/batch_header.ts";
import { decodeBatch } from "../../platform/record/record_batch.ts";
import {
  DIRECTORY,
  FILES,
  JournalScene as Scene,
  SYNC_MS,
} from "../../testing/fixtures/journal_scene.ts";
import {
  testBatch,
  TOPIC_ID,
  valuesOf,
} from "../../testing/fixtures/log_fixture.ts";
import { fitsRow, START_TABLE } from "../log_recovery/last_stop.ts";
import { encodeCheckedJson } from "../remote/checked_json.ts";
import { repairDirectory } from "../verify/repair_directory.ts";
import { verifyDirectory } from "../verify/verify_directory.ts";
import { JOURNAL_MARK } from "./journal_names.ts";
import { LARGE_BYTES } from "./journal_rules.ts";
import type { Replayed } from "./replay_journal.ts";

const SEGMENT = `${DIRECTORY}/t-0/00000000000000000000.log`;

function replayedOf(scene: Scene): Replayed {
  return scene.dirs.directories[0].replayed;
}

function strandedValues({ sim: { disk } }: Scene): string[] {
  return disk.paths().filter((path) => /\/t-0\.\w{32}-stray\//.test(path))
    .flatMap((path) => {
      const bytes = disk.readFile(path), values: string[] = [];
      for (let at = 0; at < bytes.length; at += batchSize(bytes, at)) {
        values.push(...valuesOf(decodeBatch(bytes, at)));
      }
      return values;
    });
}

function removeDotFiles({ sim: { host: { disk } } }: Scene): void {
  for (const name of disk.list(DIRECTORY)) {
    if (name.startsWith(".")) disk.remove(`${DIRECTORY}/${name}`);
  }
}

/** Appends a batch to the first log's file, as another broker would. */
function appendBehindItsBack({ sim: { disk } }: Scene, value: string): void {
  const batch = testBatch([value]);
  new DataView(batch.buffer, batch.byteOffset).setBigInt64(0, 1n);
  disk.writeFile(SEGMENT, Uint8Array.of(...disk.readFile(SEGMENT), ...batch));
}

Deno.test("exactly one row of the table decides each start", () => {
  const journals = [
    "none",
    "whole",
    "corrupt",
    "incomplete",
    "missing",
  ] as const;
  for (const journal of journals) {
    for (let bits = 0; bits < 8; bits++) {
      const facts = {
        journal,
        hasCleanMarker: (bits & 1) > 0,
        isCacheKept: (bits & 2) > 0,
        hasOtherWriter: (bits & 4) > 0,
      };
      equal(START_TABLE.filter((row) => fitsRow(row, facts)).length, 1);
    }
  }
});

for (const tellsMounts of [true, false]) {
  Deno.test(`a disk that is mounted again in the same boot loses nothing (mount ids: ${tellsMounts})`, async () => {
    const scene = new Scene();
    if (!tellsMounts) scene.sim.disk.mountId = null;
    await scene.cutAfter(() => scene.append(0, "second"), "remount");
    await scene.run(() => {
      deepEqual(scene.values(), ["first", "second"]);
      equal(replayedOf(scene).lastStop, "cut");
    });
  });
}

Deno.test("after a kill, a start writes nothing that the segments have", async () => {
  const scene = new Scene();
  await scene.cutAfter(() => scene.append(0, "second"), "kill");
  scene.sim.disk.failRandomly(
    1,
    "io",
    ({ action, path }) => action === "write" && path === SEGMENT,
  );
  await scene.run(() => {
    deepEqual(scene.values(), ["first", "second"]);
    equal(replayedOf(scene).lastStop, "killed");
    deepEqual(scene.reports, []);
  });
});

for (const [loss, lastStop] of [["end", "killed"], ["page", "cut"]] as const) {
  Deno.test(`after a kill, the journal restores a segment's lost ${loss}`, async () => {
    const scene = new Scene();
    let sizeBytes = 0;
    await scene.cutAfter(async () => {
      sizeBytes = scene.log().sizeBytes;
      await scene.append(0, "second");
    }, "kill");
    const bytes = scene.sim.disk.readFile(SEGMENT);
    scene.sim.disk.writeFile(
      SEGMENT,
      loss === "end" ? bytes.subarray(0, sizeBytes) : bytes.fill(0, sizeBytes),
    );
    await scene.run(() => {
      deepEqual(scene.values(), ["first", "second"]);
      equal(replayedOf(scene).lastStop, lastStop);
    });
  });
}

for (const rolls of [false, true]) {
  Deno.test(`a replay does not overwrite what was written after a truncation (in a new segment: ${rolls})`, async () => {
    const scene = new Scene();
    await scene.cutAfter(async () => {
      for (const value of ["kept", "truncated", "truncated too"]) {
        await scene.append(0, value);
      }
      // The process is killed before the journal knows of the truncation.
      scene.sim.disk.syncDelayMs = 1000;
      for (const other of [1, 2]) {
        void scene.append(other, "slow");
        await scene.wait(1);
      }
      scene.log().truncateTo(2);
      if (rolls) scene.log().roll();
      await scene.append(0, "new", true);
    }, "kill");
    scene.sim.disk.syncDelayMs = SYNC_MS;
    await scene.run(() => {
      deepEqual(scene.values(), ["first", "kept", "new"]);
      deepEqual(scene.reports, []);
    });
  });
}

Deno.test("a replay does not write into a batch that has replaced an earlier, larger one", async () => {
  const scene = new Scene();
  const replacement = "N".repeat(LARGE_BYTES + 1000);
  await scene.cutAfter(async () => {
    await scene.append(0, "L".repeat(LARGE_BYTES));
    await scene.append(0, "truncated");
    scene.sim.disk.syncDelayMs = 1000;
    for (const other of [1, 2]) {
      void scene.append(other, "slow");
      await scene.wait(1);
    }
    scene.log().truncateTo(1);
    await scene.append(0, replacement, true);
  }, "kill");
  scene.sim.disk.syncDelayMs = SYNC_MS;
  await scene.run(() => {
    ok(scene.values()[1] === replacement);
    deepEqual(scene.reports, []);
  });
});

for (const tellsMounts of [true, false]) {
  Deno.test(`a killed broker starts on a full disk that needs space to overwrite (mount ids: ${tellsMounts})`, async () => {
    const scene = new Scene({}, { isCopyOnWrite: true });
    if (!tellsMounts) scene.sim.disk.mountId = null;
    await scene.cutAfter(async () => {
      await scene.append(0, "second");
      if (!tellsMounts) return;
      // This one reaches the journal, and not its segment.
      const { sizeBytes } = scene.log();
      await scene.append(0, "unwritten");
      const file = scene.sim.host.disk.open(SEGMENT, "write");
      file.truncate(sizeBytes);
    }, "kill");
    scene.sim.disk.failRandomly(
      1,
      "noSpace",
      ({ action, path }) => action === "write" && path === SEGMENT,
    );
    await scene.run(() =>
      deepEqual(scene.values().slice(0, 2), ["first", "second"])
    );
  });
}

const OTHER_WRITERS = {
  "Apache Kafka or an operator": [
    "replication-offset-checkpoint",
    encodeUtf8("0\n0\n"),
  ],
  "an earlier release": [
    ".kq-manifest",
    encodeCheckedJson({ logs: { "t-0": { topicId: TOPIC_ID } } }),
  ],
  "a broker that has shut down": [
    ".kafka_cleanshutdown",
    encodeUtf8('{"version":0,"brokerEpoch":7}'),
  ],
} as const;

for (const [who, [name, bytes]] of Object.entries(OTHER_WRITERS)) {
  Deno.test(`after ${who}, a journal is replayed where it continues a log`, async () => {
    const scene = new Scene();
    await scene.cutAfter(() => scene.append(0, "second"));
    scene.sim.disk.writeFile(`${DIRECTORY}/${name}`, bytes);
    await scene.run(() => {
      deepEqual(scene.values(), ["first", "second"]);
      equal(replayedOf(scene).lastStop, "unjournaled");
      ok(!replayedOf(scene).mayLackRecords);
    });
  });

  for (const other of ["other", "a longer one, in the place of both"]) {
    Deno.test(`after ${who} has written "${other}", the journal's records are set aside`, async () => {
      const scene = new Scene();
      await scene.cutAfter(async () => {
        for (const value of ["second", "third"]) await scene.append(0, value);
        await scene.append(1, "second");
      });
      appendBehindItsBack(scene, other);
      scene.sim.disk.writeFile(`${DIRECTORY}/${name}`, bytes);
      await scene.run(() => {
        deepEqual(scene.values(), ["first", other]);
        deepEqual(scene.values(1), ["first", "second"]);
        deepEqual(strandedValues(scene), ["second", "third"]);
        ok(replayedOf(scene).mayLackRecords);
        match(
          scene.reports[1],
          /^Cannot replay offsets 1 to 2 of t-0 .* has changed since the crash\. They are kept in ".*-stray"/,
        );
      });
    });
  }

  Deno.test(`a journal is trusted if ${who} came only before it`, async () => {
    const scene = new Scene();
    scene.sim.host.disk.makeDirectory(DIRECTORY);
    await scene.sim.run(() => scene.sim.host.disk.syncDirectory("/data"));
    scene.sim.disk.writeFile(`${DIRECTORY}/${name}`, bytes);
    await scene.cutAfter(() => scene.append(0, "second"));
    await scene.run(() => {
      deepEqual(scene.values(), ["first", "second"]);
      equal(replayedOf(scene).lastStop, "cut");
    });
  });
}

const JOURNAL_LOSSES: Record<
  string,
  readonly [lose: (scene: Scene) => void, state: string, isKept: boolean]
> = {
  "a copy without the dot files": [removeDotFiles, "missing", false],
  "the loss of the file in use": [
    ({ sim }) => sim.host.disk.remove(FILES[0]),
    "incomplete",
    false,
  ],
  "the loss of the spare file": [
    ({ sim }) => sim.host.disk.remove(FILES[1]),
    "incomplete",
    true,
  ],
  "an emptied file": [
    ({ sim }) => sim.disk.writeFile(FILES[0], new Uint8Array(0)),
    "incomplete",
    false,
  ],
};

for (const [what, [lose, state, isKept]] of Object.entries(JOURNAL_LOSSES)) {
  Deno.test(`a start after a power cut notices ${what}`, async () => {
    const scene = new Scene();
    await scene.cutAfter(() => scene.append(0, "second"));
    lose(scene);
    await scene.run(() => {
      deepEqual(scene.values(), isKept ? ["first", "second"] : ["first"]);
      equal(replayedOf(scene).lastStop, "journalLost");
      match(scene.reports[0], new RegExp(`is ${state} after a crash`));
    });
  });
}

Deno.test("a copy without the dot files is no loss after a clean shutdown", async () => {
  const scene = new Scene();
  await scene.cutAfter(async () => {
    await scene.append(0, "second");
    ok(scene.sim.host.disk.stat(`${DIRECTORY}/${JOURNAL_MARK}`));
    await scene.dirs.close();
  });
  removeDotFiles(scene);
  await scene.run(() => {
    deepEqual(scene.values(), ["first", "second"]);
    deepEqual(scene.reports, []);
  });
});

Deno.test("records behind a write that the power cut took are set aside, and are no loss of acks=all", async () => {
  const scene = new Scene();
  await scene.cutAfter(async () => {
    await scene.append(0, "L".repeat(LARGE_BYTES), true);
    await scene.append(0, "behind", true);
    await scene.append(1, "second");
  });
  await scene.run(() => {
    deepEqual([scene.values(), strandedValues(scene)], [["first"], ["behind"]]);
    ok(!replayedOf(scene).mayLackRecords);
  });
});

Deno.test("the records of a folder that was taken away are set aside, and those of a deleted log are not", async () => {
  for (const isDeleted of [false, true]) {
    const scene = new Scene();
    await scene.cutAfter(() => scene.append(0, "second"));
    scene.sim.host.disk.rename(
      `${DIRECTORY}/t-0`,
      isDeleted
        ? `${DIRECTORY}/t-0.${"0".repeat(32)}-delete`
        : `${DIRECTORY}/t-0.bak`,
    );
    await scene.run(() =>
      deepEqual(strandedValues(scene), isDeleted ? [] : ["second"])
    );
  }
});

Deno.test("a start that is interrupted at any call sets the same records aside, once", async () => {
  for (let call = 1, isReached = true; isReached; call++) {
    const scene = new Scene();
    await scene.cutAfter(() => scene.append(0, "second"));
    appendBehindItsBack(scene, "other");
    const [name, bytes] = OTHER_WRITERS["an earlier release"];
    scene.sim.disk.writeFile(`${DIRECTORY}/${name}`, bytes);
    scene.sim.disk.crashAtCall(call);
    await scene.sim.run(() => Promise.race([scene.open(), scene.sim.crashed]))
      .catch(() => ok(scene.sim.isCrashed));
    isReached = scene.sim.isCrashed;
    scene.sim.disk.clearFaults();
    scene.sim.restart();
    await scene.run(() => {
      deepEqual(scene.values(), ["first", "other"]);
      deepEqual(strandedValues(scene), ["second"], `at call ${call}`);
    });
  }
});

Deno.test("verification finds what only the journal has, and a repair replays it", async () => {
  const scene = new Scene();
  await scene.cutAfter(() => scene.append(1, "second"));
  const { disk } = scene.sim.host;
  const inJournal = (): string[] =>
    verifyDirectory(disk, DIRECTORY).findings
      .filter(({ text }) => text.includes("journal")).map(({ path }) => path);
  deepEqual(inJournal(), [`${DIRECTORY}/t-1`]);
  await scene.sim.run(() =>
    repairDirectory(disk, DIRECTORY, { truncateTail: true, report: () => {} })
  );
  deepEqual(inJournal(), []);
  await scene.run(() => deepEqual(scene.values(1), ["first", "second"]));
});

Deno.test("a repair leaves an incomplete journal to the start, which reports it", async () => {
  const scene = new Scene();
  await scene.cutAfter(() => scene.append(1, "second"));
  const { disk } = scene.sim.host;
  disk.remove(FILES[0]);
  const { after } = await scene.sim.run(() =>
    repairDirectory(disk, DIRECTORY, { truncateTail: true, report: () => {} })
  );
  ok(after.findings.some(({ text }) => /journal is incomplete/.test(text)));
  await scene.run(() => ok(replayedOf(scene).mayLackRecords));
});
