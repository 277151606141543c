import { equal, ok, throws } from "node:assert/strict";
import { fileChangeCount } from "../platform/host/file_changes.ts";
import {
  appendTest,
  createTestLog,
  testTopicConfig,
} from "../testing/fixtures/log_fixture.ts";
import { simHost } from "../testing/sim/host.ts";
import { LogDirectoryState } from "./directories/log_directory_state.ts";
import { LogSlice } from "./log_slice.ts";
import { FilePool, PooledFile } from "./segment/file_pool.ts";

Deno.test("a slice notices that its bytes were replaced, and follows its file", () => {
  const sim = simHost(1);
  return sim.run(async () => {
    const config = testTopicConfig();
    const { dirs, log } = await createTestLog(sim.host, config);
    for (const value of ["a", "b", "c"]) appendTest(log, [value]);
    const slice = (upToOffset: number) =>
      log.read(0, { maxBytes: 4096, minOneBatch: true, upToOffset })
        .source as LogSlice;
    const [short, long] = [slice(1), slice(3)];
    const changes = fileChangeCount();

    let count = changes[0];
    await log.truncate(2);
    appendTest(log, ["d"]);
    ok(changes[0] > count);
    equal(short.isTruncated, false);
    equal(long.isTruncated, true);
    equal(long.part(0, short.sizeBytes).isTruncated, false);
    equal(long.part(1, long.sizeBytes - 1).isTruncated, true);
    equal(slice(3).isTruncated, false);
    throws(
      () => long.readInto(new Uint8Array(long.sizeBytes)),
      /truncated meanwhile/,
    );

    count = changes[0];
    const { path, origin } = short.file!;
    dirs.deleteLog("t", 0);
    ok(changes[0] > count);
    ok(origin!.currentPath !== path);
  });
});

Deno.test("a slice has no path while the rename of its file is queued", () => {
  let isQueued = false;
  const { disk } = simHost(1).host;
  disk.isQueued = () => isQueued;
  const file = new PooledFile(
    new FilePool(disk, 8),
    { path: "/t-0" },
    "a.swap",
  );
  const range = { position: 0, sizeBytes: 1 };
  const { origin } = new LogSlice(file, range, new LogDirectoryState("/"))
    .file!;
  isQueued = true;
  equal(origin!.currentPath, "/t-0/a.swap");
  file.rename("a");
  equal(origin!.currentPath, null);
  isQueued = false;
  equal(origin!.currentPath, "/t-0/a");
});
