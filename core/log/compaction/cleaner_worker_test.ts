// Compaction on a real thread, compared with the main thread.

import {
  deepStrictEqual,
  match,
  ok,
  rejects,
  strictEqual,
} from "node:assert/strict";
import { compressions } from "../../platform/compress/codecs.ts";
import { usesWorkers } from "../../platform/host/deno/worker.ts";
import { denoHost } from "../../platform/host/deno_host.ts";
import {
  openTestLogs,
  testTopicConfig,
  TOPIC_ID,
} from "../../testing/fixtures/log_fixture.ts";
import { SimRandom } from "../../testing/sim/random.ts";
import {
  cleanNow,
  CompactionModel,
} from "../../testing/sweeps/compaction_model.ts";
import { watchWorkers } from "../../testing/watch_workers.ts";
import { CorruptFileError } from "../corrupt_file_error.ts";
import { CleanerWorker } from "./cleaner_worker.ts";

Deno.test("a cleaner thread", { ignore: !usesWorkers() }, async (test) => {
  await using stack = new AsyncDisposableStack();
  const threads = stack.use(watchWorkers("cleaner"));
  const host = denoHost();
  const directories = Deno.makeTempDirSync();
  stack.defer(() => Deno.remove(directories, { recursive: true }));
  const dirs = await openTestLogs(host, { directories });
  stack.defer(async () => void await dirs.close());
  const reports: string[] = [];
  const worker = new CleanerWorker(host, (text) => reports.push(text));
  stack.defer(() => worker.close());
  const config = testTopicConfig({ "cleanup.policy": "compact" });
  const log = dirs.createLog({
    topic: "t",
    partition: 0,
    topicId: TOPIC_ID,
    config,
  });
  const model = new CompactionModel(host);
  const random = new SimRandom(1);
  const fill = (): void => {
    for (let count = 0; count < 200; count++) {
      const records = Array.from({ length: 1 + random.below(6) }, () => ({
        key: `key ${random.below(300)}`,
        value: random.chance(0.1) ? null : "v".repeat(random.below(1500)),
      }));
      const compression = random.pick(compressions).name;
      const producerId = random.below(50);
      const isTransactional = random.chance(0.2);
      model.append(log, records, { compression, producerId, isTransactional });
      if (isTransactional) {
        model.end(log, producerId, random.pick(["commit", "abort"]));
      }
    }
    log.roll();
  };

  await test.step("serves several runs, and retains the model's records", async () => {
    for (let run = 0; run < 2; run++) {
      fill();
      ok((await model.clean(log, { worker }))?.isDone);
      model.check(log);
    }
    deepStrictEqual([threads.started.length, reports], [1, []]);
  });

  await test.step("reports corruption with its class and file", async () => {
    fill();
    const file = log.segments.at(log.segments.count - 2)!.log;
    const byte = new Uint8Array(1);
    file.readAt(byte, 65);
    file.writeAt(Uint8Array.of(~byte[0]), 65);
    await rejects(
      cleanNow(host, log, { worker }),
      (error) => error instanceof CorruptFileError && error.path === file.path,
    );
    file.writeAt(byte, 65);
  });

  await test.step("aborts its run if it dies, and the main thread does the next", async () => {
    const result = await cleanNow(host, log, {
      worker,
      pause: ({ phase }) =>
        Promise.resolve(phase === "clean" ? threads.crash() : undefined),
    });
    strictEqual(result?.isDone, false);
    match(reports.join(), /^A log cleaner thread failed/);
    model.check(log);
    ok((await model.clean(log, { worker }))?.isDone);
    model.check(log);
    strictEqual(threads.running.size, 0);
  });
});
