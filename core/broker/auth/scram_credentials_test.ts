// Authentication while the metadata quorum does not respond.

import { deepEqual, equal, rejects } from "node:assert/strict";
import { saltedPassword } from "../../client/admin/users.ts";
import { sleep } from "../../platform/host/host.ts";
import {
  formatScramCredential,
  parseScramCredential,
  SCRAM_MECHANISMS,
} from "../../platform/security/sasl/scram_credential.ts";
import { simHost } from "../../testing/sim/host.ts";
import { ScramCredentials } from "./scram_credentials.ts";

Deno.test("without a quorum, a user authenticates within a second, but a deleted user does not", () => {
  const sim = simHost(1);
  const { clock } = sim.host;
  const [mechanism] = SCRAM_MECHANISMS;
  const stored = formatScramCredential(
    mechanism,
    saltedPassword(mechanism, "secret", 4096, new Uint8Array(8)),
  );
  const credentials = new ScramCredentials(clock, async () => {
    await sleep(clock, 30_000);
    throw new Error("no quorum");
  });
  return sim.run(async () => {
    credentials.update([{
      entity: { user: "ada" },
      config: new Map([[mechanism.name, stored]]),
    }]);
    const account = await credentials.find("ada", mechanism);
    deepEqual(account?.credential, parseScramCredential(stored));
    equal(Math.round(sim.loop.nowMs / 1000), 1);
    credentials.update([]);
    await rejects(credentials.find("ada", mechanism), /no quorum/);
  });
});
