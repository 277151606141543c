import { deepStrictEqual, match, strictEqual } from "node:assert/strict";
import type { Socket } from "node:net";
import { freePorts } from "../../../testing/free_ports.ts";
import { probeRuntime, TESTED_DENO } from "./runtime_probe.ts";
import { missingTlsHandles } from "./tls_handle.ts";

Deno.test("this Deno has every private handle that kq uses", async () => {
  deepStrictEqual(await probeRuntime(freePorts()), []);
});

Deno.test("a runtime without the TLS handles is reported", () => {
  strictEqual(missingTlsHandles({} as Socket).length, 3);
});

Deno.test("the tested version is the one that the scripts and the npm package install", async () => {
  const read = (path: string) =>
    Deno.readTextFile(new URL(`../../../../${path}`, import.meta.url));
  match(
    await read("scripts/deno"),
    new RegExp(`^version=${TESTED_DENO}$`, "m"),
  );
  const { optionalDependencies } = JSON.parse(await read("package.json"));
  deepStrictEqual([...new Set(Object.values(optionalDependencies))], [
    TESTED_DENO,
  ]);
});
