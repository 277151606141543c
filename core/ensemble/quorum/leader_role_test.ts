import { deepEqual, ok } from "node:assert/strict";
import { sleep } from "../../platform/host/host.ts";
import { SimLoop } from "../../testing/sim/loop.ts";
import { SimNet } from "../../testing/sim/net.ts";
import { SimRandom } from "../../testing/sim/random.ts";
import { simHost } from "../../testing/sim/host.ts";
import { OpCode } from "../../platform/wire/zookeeper/records.ts";
import { ZnodeStore } from "../storage/znode_store.ts";
import { Configurations } from "./configurations.ts";
import { Epochs } from "./epochs.ts";
import { HistoryGuard } from "./history_guard.ts";
import { LeaderRole } from "./leader_role.ts";
import {
  encodeInt,
  encodeLearnerInfo,
  encodeRequest,
  PROTOCOL_VERSION,
} from "./packet_data.ts";
import { PacketStream, PacketType } from "./packet_stream.ts";
import { QuorumConfig } from "./quorum_config.ts";
import { QuorumMetrics } from "./quorum_metrics.ts";

const EPOCH_ONE = 1n << 32n;
const CONFIG = QuorumConfig.parse(
  [1, 2, 3].map((id) => `server.${id}=s${id}:2888:3888`).join("\n"),
);

/** Registers as an empty follower, and returns what it receives up to NEWLEADER. */
async function follow(
  stream: PacketStream,
  serverId: number,
): Promise<number[]> {
  const info = {
    serverId,
    protocolVersion: PROTOCOL_VERSION,
    configVersion: 0n,
  };
  stream.send(PacketType.followerInfo, 0n, encodeLearnerInfo(info));
  const types = [(await stream.receive()).type];
  stream.send(PacketType.ackEpoch, 0n, encodeInt(0));
  while (types.at(-1) !== PacketType.newLeader) {
    types.push((await stream.receive()).type);
  }
  return types;
}

interface Leading {
  readonly role: LeaderRole;
  /** The connection of server 1, which follows. */
  readonly first: PacketStream;
  readonly connect: (index: number) => Promise<PacketStream>;
  /** Counts the leader's writes to its learners. */
  readonly writes: { count: number };
  readonly wait: (ms: number) => Promise<void>;
}

const NEW_SESSION = {
  sessionId: 7n,
  cxid: 0,
  opCode: OpCode.createSession,
  body: encodeInt(4000),
  identities: [],
};

/** Runs `test` with server 3 as the leader of server 1. */
async function withLeader(
  test: (leading: Leading) => Promise<void>,
): Promise<void> {
  const loop = new SimLoop();
  const net = new SimNet(loop, new SimRandom(1), {});
  const sims = [1, 2, 3].map((id) =>
    simHost(id, { name: `s${id}`, loop, net })
  );
  await sims[0].run(async () => {
    const { host } = sims[2];
    const writes = { count: 0 };
    const listen = host.net.listen.bind(host.net);
    host.net.listen = (address, accept) =>
      listen(address, (io) => {
        const write = io.write.bind(io);
        io.write = (bytes) => (writes.count++, write(bytes));
        accept(io);
      });
    const store = await ZnodeStore.open(host, "/data", { historyCount: 10 });
    const serving = Promise.withResolvers<void>();
    const role = new LeaderRole({
      metrics: new QuorumMetrics(host.clock),
      guard: new HistoryGuard(host, store, () => {}),
      host,
      selfId: 3,
      configs: new Configurations({ selfId: 3, active: CONFIG }),
      timing: { tickMs: 2000, initLimit: 10, syncLimit: 5 },
      store,
      epochs: Epochs.open(host.disk, store.files, 0n),
      isMute: () => false,
      events: { applied: () => {} },
      listensOnAll: false,
      containerCheckMs: 60_000,
      serving: () => serving.resolve(),
      logger: () => {},
    });
    const ended = role.run().catch(() => {});
    await sleep(host.clock, 10);
    const connect = async (index: number) =>
      new PacketStream(
        await sims[index].host.net.connect({ host: "s3", port: 2888 }, {
          timeoutMs: 1000,
        }),
      );

    const first = await connect(0);
    await follow(first, 1);
    first.send(PacketType.ack, EPOCH_ONE);
    await serving.promise;
    await test({
      role,
      first,
      connect,
      writes,
      wait: (ms) => sleep(host.clock, ms),
    });
    role.stop();
    await ended;
    await store.close();
  });
}

Deno.test("a new follower gets outstanding proposals after NEWLEADER", () =>
  withLeader(async ({ role, connect }) => {
    // Only the leader has it, so it is not committed.
    role.submit(NEW_SESSION, () => {});
    const second = await connect(1);
    deepEqual(await follow(second, 2), [
      PacketType.leaderInfo,
      PacketType.diff,
      PacketType.newLeader,
    ]);
    const { type, zxid } = await second.receive();
    deepEqual([type, zxid], [PacketType.proposal, EPOCH_ONE + 1n]);
  }));

Deno.test("a sync waits for a quorum's response to a ping that was sent after it", () =>
  withLeader(async ({ role, first, wait }) => {
    const done: string[] = [];
    const respond = async () => {
      while ((await first.receive()).type !== PacketType.ping);
      first.send(PacketType.ping, EPOCH_ONE, new Uint8Array(0));
      await wait(50);
    };
    // The periodic ping is in flight when the sync arrives.
    await wait(1100);
    role.sync({ ...NEW_SESSION, opCode: OpCode.sync }, () => done.push("sync"));
    await respond();
    deepEqual(done, []);
    await respond();
    deepEqual(done, ["sync"]);
  }));

Deno.test("a sync completes before a later write, whose quorum confirms the leader", () =>
  withLeader(async ({ role, first, wait }) => {
    const done: string[] = [];
    role.sync({ ...NEW_SESSION, opCode: OpCode.sync }, () => done.push("sync"));
    role.submit(NEW_SESSION, () => done.push("write"));
    await wait(50);
    deepEqual(done, []);
    first.send(PacketType.ack, EPOCH_ONE + 1n);
    await wait(50);
    deepEqual(done, ["sync", "write"]);
  }));

Deno.test("requests that arrive together are proposed in few writes", () =>
  withLeader(async ({ first, writes, wait }) => {
    await wait(50);
    writes.count = 0;
    for (let sessionId = 1n; sessionId <= 50n; sessionId++) {
      first.send(
        PacketType.request,
        0n,
        encodeRequest({ ...NEW_SESSION, sessionId }),
      );
    }
    while ((await first.receive()).zxid !== EPOCH_ONE + 50n);
    // The simulated network delivers them in several pieces.
    ok(writes.count <= 15, `${writes.count} writes`);
  }));
