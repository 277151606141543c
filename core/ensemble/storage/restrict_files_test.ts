import { deepEqual } from "node:assert/strict";
import { denoHost } from "../../platform/host/deno_host.ts";
import { ZnodeStore } from "./znode_store.ts";

Deno.test("a coordinator removes other users' read permission from existing files", async () => {
  const directory = Deno.makeTempDirSync();
  const snapshot = `${directory}/version-2/snapshot.0`;
  try {
    await (await ZnodeStore.open(denoHost(), directory)).close();
    Deno.chmodSync(snapshot, 0o644);
    await (await ZnodeStore.open(denoHost(), directory)).close();
    deepEqual(Deno.statSync(snapshot).mode! & 0o777, 0o600);
  } finally {
    Deno.removeSync(directory, { recursive: true });
  }
});
