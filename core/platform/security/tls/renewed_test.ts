import { deepEqual, equal, rejects } from "node:assert/strict";
import { simHost } from "../../../testing/sim/host.ts";
import { RENEW_MS, Renewed } from "./renewed.ts";

Deno.test("Renewed reloads when the source changes, and keeps the last working value", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const { clock } = sim.host;
    let source = "a";
    const said: string[] = [];
    const renewed = new Renewed({
      clock,
      source: () => source,
      load: () => {
        said.push(`load ${source}`);
        return source === "bad"
          ? Promise.reject(new Error("bad"))
          : Promise.resolve({ source });
      },
      renewed: (value) => said.push(`renewed ${value.source}`),
      kept: (error) => said.push(`kept: ${(error as Error).message}`),
    });
    const first = await renewed.get();
    equal(first.source, "a");
    source = "b";
    equal(await renewed.get(), first, "It is too young to be looked at");
    await new Promise<void>((done) => clock.after(RENEW_MS, done));
    equal((await renewed.get()).source, "b");
    source = "bad";
    equal((await renewed.refresh()).source, "b");
    equal((await renewed.refresh()).source, "b");
    deepEqual(said, [
      "load a",
      "load b",
      "renewed b",
      "load bad",
      "kept: bad",
      "load bad",
    ]);
  });
});

Deno.test("Renewed fails if there is no previous value, and retries", async () => {
  let isThere = false;
  const renewed = new Renewed({
    clock: simHost(1).host.clock,
    source: () => "same",
    load: () => isThere ? Promise.resolve(1) : Promise.reject(new Error("no")),
  });
  await rejects(renewed.get(), /no/);
  isThere = true;
  equal(await renewed.get(), 1);
});
