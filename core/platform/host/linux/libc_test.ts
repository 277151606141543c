import { ok, strictEqual } from "node:assert/strict";
import { statfsSync } from "node:fs";
import {
  fileSystemFacts,
  isKnownMissing,
  linux,
  openDescriptor,
} from "./libc.ts";

const ON_LINUX = { ignore: linux() === null };

Deno.test(
  "a file system's size and free space match node:fs",
  ON_LINUX,
  () => {
    const [ours, theirs] = [fileSystemFacts(".")!, statfsSync(".")];
    strictEqual(ours.bsize, theirs.bsize);
    strictEqual(ours.blocks, theirs.blocks);
    // Other processes write meanwhile.
    ok(Math.abs(ours.bavail - theirs.bavail) < theirs.blocks / 100);
    strictEqual(fileSystemFacts("/dev/null/nowhere"), null);
  },
);

Deno.test(
  "a path that is too long opens nothing, and does not affect the next call",
  ON_LINUX,
  () => {
    ok(openDescriptor(linux()!, "/".repeat(5000), "read") < 0);
    const file = openDescriptor(linux()!, "/dev/null", "read");
    strictEqual(linux()!.close(file), 0);
  },
);

Deno.test(
  "only a path that names nothing is known to be missing",
  ON_LINUX,
  () => {
    ok(isKnownMissing("/dev/no-such-device"));
    for (
      const path of ["/dev/null", "/dev/null/x", "/none\0", "x".repeat(5000)]
    ) {
      strictEqual(isKnownMissing(path), false);
    }
  },
);
