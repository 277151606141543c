// Plans for changing an ensemble: the order of steps, and which changes are rejected.

import { deepEqual, equal, match, throws } from "node:assert/strict";
import {
  planGrowth,
  planRestart,
  planShrinking,
  planWarnings,
} from "./change_plan.ts";
import { PlanRejectedError, type PlanStep } from "./plan_steps.ts";
import {
  parseMember,
  QuorumConfig,
} from "../../ensemble/quorum/quorum_config.ts";
import {
  type EnsembleStatus,
  ensembleStatus,
  otherMembers,
  type ServerStatus,
} from "../../ensemble/server_status.ts";

type Modes = { readonly [id: number]: string | null };

function statusWith(modes: Modes, observers: number[] = []): EnsembleStatus {
  const ids = Object.keys(modes).map(Number);
  const members = new QuorumConfig(
    ids.map((id) => {
      const type = observers.includes(id) ? "observer" : "participant";
      return parseMember(String(id), `zk${id}:2888:3888:${type};2181`);
    }),
    7n,
  );
  const servers = ids.map((id): ServerStatus => {
    const mode = modes[id];
    return {
      address: { host: `zk${id}`, port: 2181 },
      id: mode === null ? null : id,
      mode,
      members: mode === null ? null : members,
      zxid: mode === null ? null : 0x100000000n,
      setAsideCount: null,
      latencyMinMs: null,
      latencyAvgMs: null,
      latencyMaxMs: null,
      outstandingCount: null,
      connectionCount: null,
      sessionCount: null,
      znodeCount: null,
      fsyncAvgMs: null,
      fsyncMaxMs: null,
      uptimeMs: null,
      version: null,
      error: mode === null ? "connection refused" : null,
    };
  });
  return ensembleStatus(servers);
}

const DYNAMIC = { isStatic: false };
const F = "follower";
const L = "leader";
const joiner = (id: number) =>
  parseMember(String(id), `zk${id}:2888:3888;2181`);

function rejected(run: () => unknown, message: RegExp): void {
  throws(
    run,
    (error) =>
      error instanceof PlanRejectedError && message.test(error.message),
  );
}

Deno.test("planRestart() has observers first and the leader last", () => {
  const status = statusWith({ 1: L, 2: F, 3: F, 4: "observer" }, [4]);
  deepEqual(planRestart(status).map(({ server }) => server), [4, 2, 3, 1]);
});

Deno.test("planRestart() rejects a restart that would lose the quorum", () => {
  rejected(
    () => planRestart(statusWith({ 1: L, 2: F, 3: null })),
    /^2 of 3 voters are serving/,
  );
  rejected(
    () => planRestart(statusWith({ 1: null, 2: null, 3: null })),
    /no quorum/,
  );
  const five = statusWith({ 1: L, 2: F, 3: F, 4: F, 5: null });
  deepEqual(planRestart(five).map(({ server }) => server), [2, 3, 4, 1]);
});

Deno.test("planGrowth() adds one server at a time, each configured with all earlier ones", () => {
  const status = statusWith({ 1: F, 2: F, 3: L });
  const steps = planGrowth(status, [joiner(4), joiner(5)], DYNAMIC);
  deepEqual(steps.map(({ action, server }) => [action, server]), [
    ["start", 4],
    ["reconfigure", 4],
    ["start", 5],
    ["reconfigure", 5],
  ]);
  equal(
    steps[0].what.split(": ")[1],
    "kq coordinator start --id 4 --data DIR " +
      [1, 2, 3, 4].map((id) =>
        `--server '${id}=zk${id}:2888:3888:participant;0.0.0.0:2181'`
      ).join(" ") + " reconfigEnabled=true",
  );
});

Deno.test("planGrowth() names the client address of a server without a zoo.cfg, which would listen on loopback", () => {
  const status = statusWith({ 1: F, 2: F, 3: L });
  const member = parseMember("4", "zk4:2888:3888");
  const [start] = planGrowth(status, [member], DYNAMIC);
  match(start.what, / clientPort=2181 clientPortAddress=zk4 /);
});

Deno.test("planGrowth() rejects an existing member, and an address that is in use", () => {
  const status = statusWith({ 1: F, 2: F, 3: L });
  rejected(() => planGrowth(status, [joiner(2)], DYNAMIC), /member already/);
  const same = parseMember("9", "zk1:2888:4000");
  rejected(
    () => planGrowth(status, [same], DYNAMIC),
    /server\.9: zk1:2888 is server\.1's/,
  );
  rejected(() => planGrowth(status, [joiner(4), joiner(4)], DYNAMIC), /twice/);
});

Deno.test("a plan reports it if the release cannot change its members", () => {
  const { servers } = statusWith({ 1: L });
  const old = { ...servers[0], members: null, version: "3.4.14-4c25d480e66a" };
  rejected(
    () => planGrowth(ensembleStatus([old]), [joiner(2)], DYNAMIC),
    /^ZooKeeper 3\.4\.14 can neither list nor change its members while it runs/,
  );
});

Deno.test("planShrinking() removes the leader last, and never below a quorum", () => {
  const status = statusWith({ 1: L, 2: F, 3: F, 4: F, 5: F });
  const steps = planShrinking(status, [1, 5], DYNAMIC);
  deepEqual(steps.map(({ action, server }) => [action, server]), [
    ["reconfigure", 5],
    ["stop", 5],
    ["reconfigure", 1],
    ["stop", 1],
  ]);
  rejected(
    () => planShrinking(status, [9], DYNAMIC),
    /server\.9 is not one of 1, 2/,
  );
  const weak = statusWith({ 1: L, 2: F, 3: F, 4: null, 5: null });
  rejected(
    () => planShrinking(weak, [1, 2], DYNAMIC),
    /of the 4 voters that would be left, only 2 serve/,
  );
  rejected(
    () => planShrinking(statusWith({ 1: L, 2: F }), [1, 2], DYNAMIC),
    /no voting server would be left/,
  );
});

Deno.test("ensembleStatus() infers a quorum from any serving server, and knows which were not queried", () => {
  const status = statusWith({ 1: F, 2: null, 3: null });
  deepEqual(
    [status.hasQuorum, status.leader, status.voterCount],
    [true, null, 3],
    "a follower serves under a leader only",
  );
  deepEqual(
    otherMembers(status.servers.filter(({ id }) => id === 1)).map((address) =>
      `${address.host}:${address.port}`
    ),
    ["zk2:2181", "zk3:2181"],
  );
});

Deno.test("a standalone server is not a voter, and a server with two names is one", () => {
  const [one, two, three] = statusWith({ 1: F, 2: F, 3: L }).servers;
  const standalone = { ...one, id: null, mode: "standalone", members: null };
  const alias = { ...two, address: { host: "alias", port: 2181 } };
  for (const extra of [standalone, alias]) {
    const status = ensembleStatus([extra, two, three]);
    deepEqual([status.servingVoterCount, status.leader], [2, three]);
    deepEqual(status.detached, extra === alias ? [] : [standalone]);
    rejected(() => planRestart(status), /2 of 3 voters/);
  }
  deepEqual(ensembleStatus([standalone]).detached, []);
});

Deno.test("a static plan between three and five servers has one round of restarts, while a fourth server runs", () => {
  const outline = (steps: readonly PlanStep[]) =>
    steps.filter(({ action }) => /start|stop/.test(action)).map((
      { action, server },
    ) => `${action} ${server}`).join(", ");
  const options = { isStatic: true, configFile: "zoo.cfg" };
  equal(
    outline(
      planGrowth(
        statusWith({ 1: F, 2: L, 3: F }),
        [joiner(4), joiner(5)],
        options,
      ),
    ),
    "start 4, restart 1, restart 3, restart 2, start 5",
  );
  equal(
    outline(
      planShrinking(
        statusWith({ 1: L, 2: F, 3: F, 4: F, 5: F }),
        [4, 5],
        options,
      ),
    ),
    "stop 5, restart 2, restart 3, restart 1, stop 4",
  );
});

Deno.test("without the members, a plan warns, and takes a server that is down for a voter", () => {
  const blind = (modes: Modes) =>
    ensembleStatus(
      statusWith(modes).servers.map((each) => ({
        ...each,
        id: null,
        members: null,
      })),
    );
  const whole = blind({ 1: F, 2: F, 3: L });
  equal(planRestart(whole).length, 3);
  match(planWarnings(whole).join(), /only if you specified all servers/);
  rejected(() => planRestart(blind({ 1: null, 2: F, 3: L })), /^2 of 3 voters/);
});

Deno.test("a server that knows other voters than the leader is reported", () => {
  const [outdated] = statusWith({ 1: F, 2: F }).servers;
  const [, ...others] = statusWith({ 1: F, 2: F, 3: L }).servers;
  match(
    planWarnings(ensembleStatus([outdated, ...others])).join(),
    /^zk1:2181 has the voters 1, 2, unlike/,
  );
});
