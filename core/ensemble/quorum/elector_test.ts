import { deepEqual, ok } from "node:assert/strict";
import { type Clock, sleep } from "../../platform/host/host.ts";
import { simHost } from "../../testing/sim/host.ts";
import { Configurations } from "./configurations.ts";
import { Elector } from "./elector.ts";
import { QuorumConfig } from "./quorum_config.ts";

const CONFIG = QuorumConfig.parse(
  [1, 2, 3].map((id) => `server.${id}=s${id}:2888:3888`).join("\n"),
);

/** Electors whose messages take a millisecond. One without data is mute. */
class Election {
  readonly leaders = new Map<number, number>();
  messageCount = 0;
  readonly #electors = new Map<number, Elector>();

  constructor(readonly clock: Clock) {}

  start(selfId: number, zxid: bigint, active = CONFIG): Elector {
    const elector = new Elector({
      clock: this.clock,
      selfId,
      configs: new Configurations({ selfId, active }),
      hasSay: () => zxid > 0n,
      abstains: () => false,
      send: (id, notification) => {
        this.messageCount++;
        this.clock.after(
          1,
          () => this.#electors.get(id)?.receive(selfId, notification),
        );
      },
      connectAll: () => {},
    });
    this.#electors.get(selfId)?.stop();
    this.#electors.set(selfId, elector);
    elector.lookForLeader({
      leader: selfId,
      zxid,
      peerEpoch: zxid > 0n ? 1n : 0n,
    })
      .then(({ leader }) => this.leaders.set(selfId, leader));
    return elector;
  }
}

Deno.test("two mute voters wait quietly, then elect the one with data", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const { clock } = sim.host;
    const election = new Election(clock);
    for (const id of [2, 3]) election.start(id, 0n);
    await sleep(clock, 10_000);
    deepEqual([...election.leaders], []);
    ok(election.messageCount < 50, `${election.messageCount} messages`);
    election.start(1, 7n);
    await sleep(clock, 15_000);
    deepEqual([...election.leaders.values()], [1, 1, 1]);
  });
});

Deno.test("a server is not elected for a history that it has lost during the election", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const { clock } = sim.host;
    const election = new Election(clock);
    election.start(1, 5n);
    election.start(3, 9n);
    // Server 1 has taken over the vote for 3, and waits for a better one.
    await sleep(clock, 10);
    election.start(3, 0n);
    election.start(2, 0n);
    await sleep(clock, 15_000);
    deepEqual([...election.leaders.values()], [1, 1, 1]);
  });
});

Deno.test("a server that follows does not exchange votes without end with one that has removed it", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const { clock } = sim.host;
    const election = new Election(clock);
    const removed = election.start(1, 5n);
    removed.stop();
    removed.assume({ leader: 3, zxid: 5n, peerEpoch: 1n });
    election.start(
      2,
      5n,
      QuorumConfig.parse("server.2=s2:2888:3888\nserver.4=s4:2888:3888"),
    );
    removed.announce(2);
    await sleep(clock, 1000);
    ok(election.messageCount < 20, `${election.messageCount} messages`);
  });
});
