import assert from "node:assert/strict";
import { encodeUtf8 } from "../base/bytes.ts";
import { denoHost } from "../host/deno_host.ts";
import { checkObjectStore } from "../../testing/object_store_suite.ts";
import { simHost } from "../../testing/sim/host.ts";
import { SimObjectStore } from "../../testing/sim/object_store.ts";
import { DirectoryStore } from "./directory_store.ts";

Deno.test("a real directory is an object store", async () => {
  const directory = Deno.makeTempDirSync();
  try {
    await checkObjectStore(new DirectoryStore(denoHost(), `${directory}/new/`));
  } finally {
    Deno.removeSync(directory, { recursive: true });
  }
});

Deno.test("only the owner can read the objects of a private directory", async () => {
  const directory = Deno.makeTempDirSync();
  try {
    await new DirectoryStore(denoHost(), directory, { isPrivate: true })
      .put("a", encodeUtf8("value"));
    assert.equal(Deno.statSync(`${directory}/a`).mode! & 0o777, 0o600);
  } finally {
    Deno.removeSync(directory, { recursive: true });
  }
});

Deno.test("the simulated store is an object store", async () => {
  const sim = simHost(1);
  const store = new SimObjectStore(1).connect(sim.host.clock);
  await sim.run(() => checkObjectStore(store));
});

Deno.test("an object in a new directory survives a power failure", async () => {
  const sim = simHost(1);
  const open = () => new DirectoryStore(sim.host, "/mnt/store");
  await sim.run(() => open().put("a/b/c", encodeUtf8("value")));
  sim.crash("power", "lost");
  sim.restart();
  assert.deepEqual(
    await sim.run(() => open().get("a/b/c")),
    encodeUtf8("value"),
  );
});
