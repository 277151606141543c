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

Deno.test("cgroupLimitBytes() finds the limit of a hidden parent in version 1", () => {
  const files = {
    "memory/memory.limit_in_bytes": "9223372036854771712\n",
    "memory/memory.stat":
      "rss 1\nhierarchical_memory_limit 512\nhierarchical_memsw_limit 2\n",
  };
  strictEqual(limitOf("9:memory:/ecs/task/container\n", files), 512);
});

// The formats are those of the kernel's Documentation/admin-guide/cgroup-v2.rst.
Deno.test("cgroupLimitBytes() reads the nested groups of version 2", () => {
  const pod = "kubepods.slice/kubepods-pod1.slice";
  const own = `${pod}/cri-containerd-2.scope`;
  // The root group has no such files.
  const unlimited = Object.fromEntries(
    ["kubepods.slice", pod, own].flatMap((group) =>
      ["max", "high"].map((name) => [`${group}/memory.${name}`, "max\n"])
    ),
  );
  const limitWith = (files: Record<string, string>) =>
    limitOf(`0::/${own}\n`, { ...unlimited, ...files });
  const container = { [`${own}/memory.max`]: "536870912\n" };
  strictEqual(limitWith({}), Infinity);
  strictEqual(limitWith(container), 536870912);
  strictEqual(
    limitWith({ ...container, "kubepods.slice/memory.max": "8589934592\n" }),
    536870912,
  );
  strictEqual(
    limitWith({ ...container, [`${pod}/memory.max`]: "268435456\n" }),
    268435456,
  );
  strictEqual(
    limitWith({ [`${pod}/other.scope/memory.max`]: "4096\n" }),
    Infinity,
  );
  // Version 1 may still hold other controllers.
  strictEqual(limitOf(`1:net_cls:/\n0::/${own}\n`, container), 536870912);
});
