// Authentication between the servers of an ensemble.

import { deepEqual, equal, match } from "node:assert/strict";
import { Secret } from "../../platform/config/secret.ts";
import { sleep } from "../../platform/host/host.ts";
import { simHost } from "../../testing/sim/host.ts";
import { SimLoop } from "../../testing/sim/loop.ts";
import { SimNet } from "../../testing/sim/net.ts";
import { SimRandom } from "../../testing/sim/random.ts";
import { loadCoordinatorConfig } from "../../platform/config/coordinator/coordinator_config_load.ts";
import { startCoordinator } from "../coordinator_server.ts";
import { QuorumConfig } from "./quorum_config.ts";
import type { QuorumLogins } from "./quorum_login.ts";

const members = QuorumConfig.parse(
  [1, 2, 3].map((id) => `server.${id}=s${id}:2888:3888`).join("\n"),
);
const { config } = loadCoordinatorConfig({
  file: {
    name: "zoo.cfg",
    bytes: new TextEncoder().encode("dataDir=/data\nadmin.enableServer=false"),
  },
});

const own = { user: "zk", password: new Secret('pä"ss, word') };
const users = new Map([[own.user, own.password]]);
const TAKES: QuorumLogins = { users, own: null, isRequired: false };
const GIVES = { ...TAKES, own };
const ASKS = { ...GIVES, isRequired: true };

/** Which of three servers are serving after a minute, and what they have logged. */
async function ensembleOf(...logins: (QuorumLogins | undefined)[]) {
  const loop = new SimLoop();
  const net = new SimNet(loop, new SimRandom(1), {});
  const sims = [1, 2, 3].map((id) =>
    simHost(id, { name: `s${id}`, loop, net })
  );
  const lines: string[] = [];
  const serving = new Set<number>();
  await sims[0].run(async () => {
    const servers = await Promise.all(
      sims.map(({ host }, index) =>
        startCoordinator({
          host,
          config,
          membership: { selfId: index + 1, members },
          quorumLogins: logins[index],
          logger: (line) => {
            lines.push(line);
            if (/^(Leading|Following)/.test(line)) serving.add(index + 1);
          },
        })
      ),
    );
    await sleep(sims[0].host.clock, 60_000);
    for (const server of servers) await server.shutdown();
  });
  return { serving: [...serving].sort(), said: lines.join("\n") };
}

Deno.test("an ensemble stays complete at each step of enabling authentication", async () => {
  const steps = [undefined, TAKES, GIVES, ASKS, ASKS];
  for (const [index, after] of steps.slice(1).entries()) {
    const before = steps[index];
    deepEqual((await ensembleOf(after, before, before)).serving, [1, 2, 3]);
    deepEqual((await ensembleOf(before, after, after)).serving, [1, 2, 3]);
  }
});

Deno.test("a server with the wrong password cannot join, and both sides log why", async () => {
  const password = new Secret("other");
  const wrong = {
    ...ASKS,
    users: new Map([["zk", password]]),
    own: { ...own, password },
  };
  const { serving, said } = await ensembleOf(ASKS, ASKS, wrong);
  deepEqual(serving, [1, 2]);
  match(
    said,
    /election port: authentication between servers failed .*wrong password of "zk"/,
  );
  match(said, /with server 1: .*rejected the user or the password/);
  equal(said.includes("ss, word"), false);
});

Deno.test("a server that does not authenticate cannot join if authentication is required", async () => {
  deepEqual((await ensembleOf(ASKS, ASKS, undefined)).serving, [1, 2]);
  // The others authenticate to it, so it learns of the leader.
  const { serving, said } = await ensembleOf(TAKES, ASKS, ASKS);
  deepEqual(serving, [2, 3]);
  match(
    said,
    /quorum port: authentication between servers failed .*does not authenticate/,
  );
});
