// A broker and its object store, with two tiered topics whose records are only in the
// store. One of them is in the trash.

import { deepStrictEqual, equal } from "node:assert/strict";
import { existsSync } from "node:fs";
import { KEEP_TRASH, overrides, startBroker } from "../servers.ts";
import {
  committedRecords,
  eventually,
  type Scenario,
  type ScenarioRun,
} from "./scenario.ts";

const TIERED =
  "-c remote.storage.enable=true -c retention.ms=-1 -c local.retention.ms=1";

const RECORDS = ["0:0:a", "0:1:b", "0:2:c"];

export const tiered: Scenario = {
  name: "tiered",
  title: "tiered records are read, undeleted, extended and restored",

  async write(run) {
    const { kq } = await start(run);
    await kq.ok(`topic create orders --partitions 1 ${TIERED}`);
    await kq.ok("produce orders -z zstd", "a\nb\n");
    await untilLocalLogStartsAt(run, "orders", 2);
    await kq.ok("produce orders --transactional-id writer", "c\n");
    await untilLocalLogStartsAt(run, "orders", 4);
    await kq.ok(`topic create audit --partitions 1 ${TIERED}`);
    await kq.ok("produce audit", "x\n");
    await untilLocalLogStartsAt(run, "audit", 1);
    await kq.ok("topic delete audit --yes");
    const store = `${run.folder}/store/tiered`;
    await eventually(
      () => Promise.resolve(hasFile(store, /^deleted_/)),
      true,
    );
  },

  async verify(run) {
    const store = run.offlineCli("--backup", `${run.folder}/store`);
    deepStrictEqual(await committedRecords(store, "orders"), RECORDS);

    const isClaimed = existsSync(`${run.folder}/store/tiered/claims`);
    const { kq, broker } = await start(run);
    // To a claimed store, the unpacked broker is a clone.
    if (isClaimed) await kq.ok("cluster claim-store --yes");
    deepStrictEqual(await committedRecords(kq, "orders"), RECORDS);
    await kq.ok("topic undelete audit");
    deepStrictEqual(await committedRecords(kq, "audit"), ["0:0:x"]);
    await kq.ok("produce orders", "d\n");
    await untilLocalLogStartsAt(run, "orders", 5);
    const extended = [...RECORDS, "0:4:d"];
    deepStrictEqual(await committedRecords(kq, "orders"), extended);
    equal(await broker.stop(), 0);

    const target = await run.own(startBroker(`${run.folder}/target`));
    const restored = run.cli("-b", target.address);
    await restored.fields("backup restore --from {data}/store -t orders");
    deepStrictEqual(await committedRecords(restored, "orders"), extended);
  },
};

async function start(run: ScenarioRun) {
  const broker = await run.own(startBroker(
    `${run.folder}/broker`,
    overrides(
      `remote.log.storage.url=${run.folder}/store`,
      "remote.log.manager.task.interval.ms=50",
      "log.retention.check.interval.ms=50",
      "log.initial.task.delay.ms=0",
      "log.segment.delete.delay.ms=0",
      KEEP_TRASH,
    ),
  ));
  return { broker, kq: run.cli("-b", broker.address) };
}

/** Waits until the records of partition 0 before `offset` are only in the store. */
function untilLocalLogStartsAt(
  run: ScenarioRun,
  topic: string,
  offset: number,
): Promise<void> {
  return eventually(async () => {
    const files = Deno.readDir(`${run.folder}/broker/${topic}-0`);
    return (await Array.fromAsync(files))
      .filter(({ name }) => name.endsWith(".log"))
      .map(({ name }) => parseInt(name));
  }, [offset]);
}

function hasFile(folder: string, pattern: RegExp): boolean {
  return [...Deno.readDirSync(folder)].some(({ name, isDirectory }) =>
    isDirectory ? hasFile(`${folder}/${name}`, pattern) : pattern.test(name)
  );
}
