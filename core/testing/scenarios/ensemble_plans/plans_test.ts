// Executes the plans of `kq coordinator grow`, `shrink` and `restart-order` in the simulator. The operator
// is on another machine, and the servers have the default `4lw.commands.whitelist`.

import { deepEqual, equal, match, notEqual, ok } from "node:assert/strict";
import { loadLazyModules } from "../../lazy_modules.ts";
import { followPlan } from "./operator.ts";
import {
  AUTH,
  connectString,
  RECONFIG_SETTINGS,
  SimMachines,
} from "./sim_machines.ts";

interface Ensemble {
  readonly size: number;
  readonly isDynamic: boolean;
  readonly isSecured: boolean;
}

const SEED = Number(Deno.env.get("KQ_SEED") ?? 1);
const SIZES = [1, 3, 5];
const SECURED = [
  "sessionRequireClientSASLAuth=true",
  "quorum.auth.enableSasl=true",
  "quorum.auth.learnerRequireSasl=true",
  "quorum.auth.serverRequireSasl=true",
];

const range = (first: number, last: number): number[] =>
  Array.from({ length: last - first + 1 }, (_, index) => first + index);
const lineOf = (id: number): string => `${id}=zk${id}:2888:3888`;
const adding = (
  ids: readonly number[],
  suffix = "",
): string[] => [
  "grow",
  ...ids.flatMap((id) => ["--server", lineOf(id) + suffix]),
];
const removing = (
  ids: readonly number[],
): string[] => ["shrink", ...ids.flatMap((id) => ["--remove", `${id}`])];

function test(
  name: string,
  ensemble: Ensemble,
  work: (machines: SimMachines) => Promise<void>,
): void {
  const { size, isDynamic, isSecured } = ensemble;
  Deno.test(`${isDynamic ? "dynamic" : "static"}, ${isSecured ? "secured" : "plain"}: ${name}`, async () => {
    await loadLazyModules();
    const machines = new SimMachines(SEED, isSecured);
    await machines.terminal.run(async () => {
      await machines.create(size === 1 && !isDynamic ? [] : range(1, size), [
        ...isDynamic ? [...RECONFIG_SETTINGS, "standaloneEnabled=false"] : [],
        ...isSecured ? SECURED : [],
      ]);
      await machines.whileWriting(() => work(machines));
      for (const id of isSecured ? machines.runningIds : []) {
        const list = [
          "zk",
          "ls",
          "/",
          "-z",
          connectString([id]),
          "--timeout",
          "1s",
        ];
        notEqual(
          (await machines.kq(list, {})).exitCode,
          0,
          `server ${id} serves a client without credentials`,
        );
      }
    }).catch((cause) => {
      throw new Error(machines.logs, { cause });
    });
  });
}

async function leaderOf(machines: SimMachines): Promise<number> {
  for (const id of machines.runningIds) {
    if (await machines.isLeader(id)) return id;
  }
  throw new Error("there is no leader");
}

/** Plans a change for these servers, and follows the plan. */
async function change(
  machines: SimMachines,
  words: readonly string[],
  ids: readonly number[] = machines.runningIds,
): Promise<"rejected" | "outage" | "no outage"> {
  const auth = words[0] === "restart-order" ? [] : ["--auth", AUTH];
  const { exitCode, stdout, stderr } = await machines.kq([
    "coordinator",
    ...words,
    connectString(ids),
    ...auth,
    "-o",
    "json",
  ]);
  if (exitCode === 3) return "rejected";
  equal(exitCode, 0, stderr);
  equal(
    /is down or was not queried/.test(stderr),
    ids.length > machines.runningIds.length,
    stderr,
  );
  return await followPlan(machines, JSON.parse(stdout)) > 0
    ? "outage"
    : "no outage";
}

/** Checks the status, and stops as many leaders as it says may fail. Every server must also survive a restart. */
async function checkTolerance(
  machines: SimMachines,
  size: number,
): Promise<void> {
  const ids = machines.runningIds;
  await machines.untilServing();
  const { stderr } = await machines.kq([
    "coordinator",
    "status",
    connectString(ids),
  ]);
  const spareCount = (size - 1) / 2;
  if (stderr !== "one standalone server\n" || size > 1) {
    match(
      stderr,
      new RegExp(
        `^quorum of ${size} of ${size} voters, led by \\S+ ${
          spareCount || "no"
        } more may fail\n$`,
      ),
    );
  }
  for (let count = 1; count <= spareCount; count++) {
    await machines.stop(await leaderOf(machines));
    ok(await machines.acceptsWrites(), `no quorum after ${count} failures`);
  }
  for (const id of ids) await machines.stop(id);
  for (const id of ids) await machines.start(id);
  await machines.untilServing();
}

/** What a plan must do. `down` is a server that is down, or `null`. */
function expected(
  { size, isDynamic }: Ensemble,
  target: number,
  down: number | null,
): string {
  const lacksSurvivor = down !== null && down <= target;
  if (size === target) {
    return size === 1
      ? "outage"
      : size === 3 && lacksSurvivor
      ? "rejected"
      : "no outage";
  }
  if (isDynamic) {
    return lacksSurvivor && target === 1 ? "rejected" : "no outage";
  }
  if (lacksSurvivor) return "rejected";
  return size === 1 || target === 1 ? "outage" : "no outage";
}

function testResize(
  ensemble: Ensemble,
  target: number,
  down: number | null,
): void {
  const { size, isDynamic, isSecured } = ensemble;
  test(
    `from ${size} to ${target} servers${
      down === null ? "" : `, with server ${down} down`
    }`,
    ensemble,
    async (machines) => {
      if (down !== null) await machines.stop(down);
      ok(await machines.acceptsWrites());
      await machines.untilServing();
      const firstNew = size === 1 && !isDynamic ? 1 : size + 1;
      const words = target === size
        ? ["restart-order"]
        : target < size
        ? removing(range(target + 1, size))
        : adding(range(firstNew, target), isSecured ? "" : ";2181");
      const result = await change(machines, words, range(1, size));
      equal(result, expected(ensemble, target, down));
      if (result === "rejected") return;
      if (down !== null && down <= target) await machines.start(down);
      deepEqual(machines.runningIds, range(1, target));
      await checkTolerance(machines, target);
    },
  );
}

for (const isDynamic of [false, true]) {
  for (const isSecured of [false, true]) {
    for (const size of SIZES) {
      for (const target of SIZES) {
        // The server that is down stays, or leaves.
        const downs = size === 1 ? [] : target < size ? [1, size] : [1];
        for (const down of [null, ...downs]) {
          testResize({ size, isDynamic, isSecured }, target, down);
        }
      }
    }
  }
  const three = { size: 3, isDynamic, isSecured: false };

  for (const leaves of [false, true]) {
    test(`from 5 to 3 servers, and the leader ${leaves ? "leaves" : "stays"}`, {
      ...three,
      size: 5,
    }, async (machines) => {
      const leader = await leaderOf(machines);
      const [a, b] = machines.runningIds.filter((id) => id !== leader)
        .reverse();
      equal(
        await change(machines, removing([a, leaves ? leader : b])),
        "no outage",
      );
      await checkTolerance(machines, 3);
    });
  }

  test(
    "an observer joins, stays while the ensemble grows, and leaves",
    three,
    async (machines) => {
      equal(await change(machines, adding([6], ":observer")), "no outage");
      await checkTolerance(machines, 3);
      equal(await change(machines, adding([4, 5])), "no outage");
      equal(await change(machines, removing([6])), "no outage");
      await checkTolerance(machines, 5);
    },
  );

  test(
    "a server at a new address replaces the leader",
    three,
    async (machines) => {
      equal(await change(machines, adding([4])), "no outage");
      equal(
        await change(machines, removing([await leaderOf(machines)])),
        "no outage",
      );
      await checkTolerance(machines, 3);
    },
  );

  test(
    "a server at a new address replaces one that is lost",
    three,
    async (machines) => {
      await machines.stop(1);
      const result = isDynamic ? "no outage" : "outage";
      equal(await change(machines, removing([1]), [1, 2, 3]), result);
      equal(await change(machines, adding([4])), result);
      await checkTolerance(machines, 3);
    },
  );
}

test("--static works although reconfiguration is enabled", {
  size: 3,
  isDynamic: true,
  isSecured: false,
}, async (machines) => {
  equal(await change(machines, [...adding([4, 5]), "--static"]), "no outage");
  await checkTolerance(machines, 5);
});

test(
  "without a zoo.cfg, the plan warns, and the new servers learn of each other",
  { size: 3, isDynamic: true, isSecured: false },
  async (machines) => {
    const connect = connectString([1, 2, 3]);
    const opened = await machines.kq([
      "zk",
      "acl",
      "/zookeeper/config",
      "--set",
      "world:anyone:rw",
      "--auth",
      AUTH,
      "-z",
      connect,
    ]);
    equal(opened.exitCode, 0, opened.stderr);
    const { stdout, stderr } = await machines.kq([
      "coordinator",
      ...adding([4, 5]),
      connect,
      "-o",
      "json",
    ]);
    match(stdout, /with default settings/, stderr);
    equal(await followPlan(machines, JSON.parse(stdout)), 0);
    await checkTolerance(machines, 5);
  },
);

test(
  "a server that is no member follows only once the members' files list it",
  {
    size: 3,
    isDynamic: false,
    isSecured: false,
  },
  async (machines) => {
    const listed = [...machines.readConfig(1), `server.${lineOf(4)}`];
    const staysOut = async (logged: RegExp): Promise<void> => {
      const wait = [
        "wait",
        "coordinator",
        "zk4:2181",
        "--only",
        "--for",
        "10s",
      ];
      notEqual((await machines.kq(wait)).exitCode, 0);
      match(machines.logs, logged);
    };
    machines.writeConfig(4, listed);
    machines.writeDataFile(4, "myid", "4");
    await machines.start(4);
    await staysOut(/Refused .* add server\.4 to this server's zoo\.cfg/);
    for (const id of [1, 2, 3]) {
      machines.writeConfig(id, [
        ...listed,
        "tickTime=x",
      ]);
    }
    await staysOut(/Cannot look for server\.4 .*tickTime/);
    for (const id of [1, 2, 3]) machines.writeConfig(id, listed);
    await machines.untilServing();
  },
);
