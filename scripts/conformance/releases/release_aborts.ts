// kq txn abort on each release, for a transaction that its producer has left open.

import { ok, strictEqual } from "node:assert/strict";
import {
  createProducer,
  type Producer,
} from "../../../core/client/producer.ts";
import { denoHost } from "../../../core/platform/host/deno_host.ts";
import type { CommandScene } from "./release_commands.ts";
import type { ReleaseRow } from "./release_rows.ts";

/** A batch of a log, as `kq log dump` reports it. */
interface Batch {
  readonly baseOffset: number;
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly isTransactional: boolean;
}

/** The placeholder used for a release without transactions. */
const NOBODYS: Batch = {
  baseOffset: 0,
  producerId: 0,
  producerEpoch: 0,
  isTransactional: false,
};

/** Leaves a transaction open in a topic, has it aborted, and reads past it. */
async function abortLeft(
  scene: CommandScene,
  topic: string,
  identity: (batch: Batch) => readonly string[],
): Promise<void> {
  await scene.kq(["produce", topic], "before\n");
  const producer = createProducer(denoHost(), {
    "bootstrap.servers": scene.bootstrap,
    "transactional.id": topic,
  });
  try {
    const batch = await leaveOpen(scene, producer, topic).catch((error) => {
      const { errorName } = error.cause ?? error;
      if (errorName === "UNSUPPORTED_VERSION") return NOBODYS;
      throw error;
    });
    // Its coordinator knows of it, if the release reports that.
    const flags = [...identity(batch), "--yes", "--force"];
    const [row] = await scene.json<{ aborted: boolean }[]>(
      ["txn", "abort", `${topic}:0`, ...flags],
    );
    strictEqual(row.aborted, true);
    await scene.kq(["produce", topic], "after\n");
    const level = ["--isolation-level", "read_committed"];
    const read = await scene.kq(["consume", topic, "--until-end", ...level]);
    strictEqual(read, "before\nafter\n");
  } finally {
    await producer.close().catch(() => {});
  }
}

async function leaveOpen(
  scene: CommandScene,
  producer: Producer,
  topic: string,
): Promise<Batch> {
  await producer.initTransactions();
  producer.beginTransaction();
  await producer.send({ topic, value: "left" });
  const folder = `${scene.dataDirectory}/${topic}-0`;
  const dumped = await scene.json<Batch[]>(["log", "dump", folder]);
  const batch = dumped.find(({ isTransactional }) => isTransactional);
  ok(batch !== undefined);
  return batch;
}

export const abortRows: readonly ReleaseRow[] = [
  {
    feature: "txn abort --producer-id",
    since: "0.11",
    run: (scene) =>
      abortLeft(scene, "left", ({ producerId, producerEpoch }) => [
        ...["--producer-id", `${producerId}`],
        ...["--producer-epoch", `${producerEpoch}`],
        ...["--coordinator-epoch", "0"],
      ]),
  },
  {
    feature: "txn abort --start-offset",
    since: "2.8",
    run: (scene) =>
      abortLeft(
        scene,
        "found",
        ({ baseOffset }) => ["--start-offset", `${baseOffset}`],
      ),
  },
];
