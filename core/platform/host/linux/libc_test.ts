import { ok, strictEqual } from "node:assert/strict";
import { isKnownMissing, linux, openDescriptor } from "./libc.ts";

const ON_LINUX = { ignore: linux() === null };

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
