import { strictEqual } from "node:assert/strict";
import { cgroupLimitBytes } from "./cgroup.ts";

function limitOf(groups: string, files: Record<string, string>): number {
  return cgroupLimitBytes((path) =>
    path === "/proc/self/cgroup"
      ? groups
      : files[path.replace("/sys/fs/cgroup/", "")] ?? ""
  );
}

Deno.test("cgroupLimitBytes() takes the lowest limit on the path to the process's group", () => {
  const slice = { "a/memory.max": "500\n", "a/b/memory.max": "max\n" };
  strictEqual(limitOf("0::/a/b\n", slice), 500);
  strictEqual(limitOf("0::/a/b\n", { ...slice, "a/b/memory.high": "9" }), 9);
  strictEqual(limitOf("0::/\n", { "memory.max": "7\n" }), 7);
  const container = { "memory/memory.limit_in_bytes": "300\n" };
  strictEqual(limitOf("4:memory:/docker/1\n0::/\n", container), 300);
  strictEqual(limitOf("", {}), Infinity);
});
