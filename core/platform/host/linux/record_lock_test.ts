import { ok, throws } from "node:assert/strict";
import { DenoDisk } from "../deno/disk.ts";
import { linux } from "./libc.ts";
import { hasRecordLock, tryRecordLock } from "./record_lock.ts";

Deno.test({
  name:
    "a directory lock and a record lock, as Java takes it, exclude each other",
  ignore: linux() === null,
  fn: () => {
    const path = Deno.makeTempFileSync();
    const disk = new DenoDisk();
    const release = tryRecordLock(path);
    throws(() => disk.lock(path), /another process holds it/);
    release();
    const lock = disk.lock(path);
    ok(hasRecordLock(path));
    lock.release();
    ok(!hasRecordLock(path));
    Deno.removeSync(path);
  },
});
