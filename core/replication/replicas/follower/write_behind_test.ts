import { deepStrictEqual, ok, strictEqual } from "node:assert/strict";
import { appendTest } from "../../../testing/fixtures/log_fixture.ts";
import { withPartition } from "../../../testing/fixtures/partition_fixture.ts";
import { PIECE_BYTES, WriteBehind } from "./write_behind.ts";

Deno.test("a piece leaves the page cache once it is synced, and the piece after the next waits for that", () =>
  withPartition(async ({ log }) => {
    const left: unknown[] = [];
    const behind = new WriteBehind({
      uncache(path, sizeBytes) {
        left.push([path, sizeBytes, log.recoveryPoint]);
        return Promise.resolve();
      },
    });
    appendTest(log, ["a"]);
    strictEqual(behind.copied(log, PIECE_BYTES - 1), null);
    appendTest(log, ["b"]);
    const { sizeBytes } = log;
    strictEqual(behind.copied(log, 1), null);
    appendTest(log, ["c"]);
    strictEqual(behind.copied(log, PIECE_BYTES - 1), null);
    const written = behind.copied(log, 1);
    ok(written !== null);
    await written;
    deepStrictEqual(left, [[log.segments.first.log.path, sizeBytes, 2]]);
    strictEqual(behind.copied(log, 1), null);
    await behind.copied(log, PIECE_BYTES);
    strictEqual(log.recoveryPoint, 3);
  }));
