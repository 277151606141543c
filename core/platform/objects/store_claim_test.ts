import { rejects, strictEqual } from "node:assert/strict";
import { memoryClaimRegistry } from "../../testing/fakes/claim_registry.ts";
import { simHost } from "../../testing/sim/host.ts";
import { SimObjectStore } from "../../testing/sim/object_store.ts";
import { StoreClaim } from "./store_claim.ts";

for (const mismatch of ["empty", "outdated"]) {
  Deno.test(`a renewal that lands in an ${mismatch} store does not claim it`, async () => {
    const sim = simHost(1), { host } = sim, bucket = new SimObjectStore(1);
    const registry = memoryClaimRegistry();
    const open = () =>
      new StoreClaim({
        host,
        store: bucket.connect(host.clock),
        folder: "claims/",
        registry,
        url: null,
      });
    await sim.run(async () => {
      const claim = open();
      await claim.renew([]);
      const other = new Map(mismatch === "empty" ? [] : bucket.objects);
      for (let count = 0; count < 4; count++) await claim.renew([]);
      const real = new Map(bucket.objects);
      bucket.faults.before = (operation) => {
        if (operation === "put") bucket.swap(other);
      };
      await rejects(claim.renew([]), /changed while it was being written/);
      bucket.heal();
      strictEqual(await claim.inspect(), mismatch);
      strictEqual(await open().inspect(), mismatch);

      const wrong = bucket.swap(real);
      strictEqual(await claim.renew([]), "own");

      // The stray claim does not get in the way of a takeover.
      bucket.swap(wrong);
      await claim.takeOver([]);
      for (let count = 0; count < 6; count++) {
        strictEqual(await claim.renew([]), "own");
      }
    });
  });
}
