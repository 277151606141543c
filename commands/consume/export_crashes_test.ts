// An export leaves each record in exactly one file, through crashes, pauses and rebalances.
// KQ_SEED=N chooses other, longer schedules.

import { deepEqual, equal, ok } from "node:assert/strict";
import { createProducer } from "../../core/client/producer.ts";
import { decodeUtf8, encodeUtf8 } from "../../core/platform/base/bytes.ts";
import { type Disk, type Host, sleep } from "../../core/platform/host/host.ts";
import { altered } from "../../core/testing/altered.ts";
import { MemberMachine } from "../../core/testing/scenarios/commands/group_member.ts";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";
import { SimRandom } from "../../core/testing/sim/random.ts";

const SEED = Number(Deno.env.get("KQ_SEED") ?? 1);
const CHAOS_MS = Deno.env.has("KQ_SEED") ? 200_000 : 50_000;
const EXPORT = "t -g lake --output-dir /lake -f %p:%o:%v\\n";
const SESSION_MS = 6000;
const PROTOCOLS = {
  classic: `-X session.timeout.ms=${SESSION_MS} -X heartbeat.interval.ms=1000`,
  consumer: "-X group.protocol=consumer",
};
const SETTINGS = {
  "group.consumer.min.session.timeout.ms": `${SESSION_MS}`,
  "group.consumer.session.timeout.ms": `${SESSION_MS}`,
  "group.consumer.min.heartbeat.interval.ms": "1000",
  "group.consumer.heartbeat.interval.ms": "1000",
};

/** A reader of the folder, who relies on every file that it has seen. */
class Lake {
  readonly #seen = new Map<string, string>();

  /** @returns The lines of all files, sorted. */
  read(host: Host): string[] {
    const names = host.disk.stat("/lake") ? host.disk.list("/lake") : [];
    for (const name of names.filter((name) => !name.startsWith("."))) {
      const text = decodeUtf8(host.readFile(`/lake/${name}`));
      equal(text, this.#seen.get(name) ?? text, `${name} has changed`);
      this.#seen.set(name, text);
    }
    const lines = linesOf([...this.#seen.values()].join(""));
    equal(new Set(lines).size, lines.length, "a record is in two files");
    return lines;
  }
}

function linesOf(text: string): string[] {
  return text.split("\n").slice(0, -1).sort();
}

async function recordsOf(cluster: CommandCluster): Promise<string[]> {
  return linesOf(await cluster.kq("consume t --until-end -f %p:%o:%v\\n"));
}

Deno.test("a power cut at each disk call, and a kill at each moment, lose and repeat nothing", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t -p 2");
    const machine = new MemberMachine(cluster, "job"), { sim } = machine;
    // A static member takes the place of the dead one at once.
    const line = `${EXPORT} --until-end -X group.instance.id=job`;
    const lake = new Lake();
    for (const cause of ["power", "kill"]) {
      let crashCount = 0;
      for (let hasCrashed = true; hasCrashed; crashCount++) {
        for (const partition of [0, 1]) {
          await cluster.kq(`produce t:${partition}`, "a\nb\n");
        }
        const { ended } = machine.consume(line);
        if (cause === "power") sim.disk.crashAtCall(crashCount + 1, isChange);
        else sim.host.clock.after(4 * crashCount, () => sim.crash("kill"));
        hasCrashed = await ended === null;
        sim.crash("kill");
        // The next run has more records, so it would choose other files.
        await cluster.kq("produce t:0", "c\n");
        sim.restart();
        sim.disk.clearFaults();
        lake.read(sim.host);
        const next = machine.consume(line);
        equal(await next.ended, 0, next.process.stderr);
        sim.restart();
        deepEqual(new Lake().read(sim.host), await recordsOf(cluster));
        lake.read(sim.host);
        ok(
          sim.host.disk.list("/lake").every((name) => /^(t-|\.kq$)/.test(name)),
        );
      }
      ok(crashCount > 8, `only ${crashCount} crashes by ${cause}`);
    }
  }));

function isChange({ action }: { action: string }): boolean {
  return /^(write|sync|rename|syncDirectory)$/.test(action);
}

/** A disk of another machine, on which a sync takes `delayMs`, and never ends after a crash. */
function sharedDisk(disk: Disk, { clock }: Host, delayMs: () => number): Disk {
  return altered(disk, {
    open(path, mode) {
      const file = disk.open(path, mode);
      return altered(file, {
        sync: () => sleep(clock, delayMs()).then(() => file.sync()),
      });
    },
    syncDirectory: (path) =>
      sleep(clock, delayMs()).then(() => disk.syncDirectory(path)),
  });
}

/** Commits three of four transactions until `isOver`. */
async function load(
  cluster: CommandCluster,
  random: SimRandom,
  isOver: () => boolean,
): Promise<void> {
  const producer = createProducer(cluster.terminal.host, {
    "bootstrap.servers": "b1:9092",
    "transactional.id": "load",
  });
  await producer.initTransactions();
  while (!isOver()) {
    producer.beginTransaction();
    await Promise.all(Array.from({ length: 6 }, () =>
      producer.send({
        topic: "t",
        partition: random.below(3),
        value: encodeUtf8("x".repeat(random.below(300))),
      })));
    await (random.chance(0.75)
      ? producer.commitTransaction()
      : producer.abortTransaction());
    await cluster.sleep(random.between(100, 1500));
  }
  await producer.close();
}

for (const [protocol, flags] of Object.entries(PROTOCOLS)) {
  Deno.test(`two members that crash, pause and lose their network export each record once (${protocol} protocol, seed ${SEED})`, () =>
    CommandCluster.run(async (cluster) => {
      await cluster.kq("topic create t -p 3");
      const random = new SimRandom(SEED), { host, net } = cluster.terminal;
      const lake = new Lake();
      let isOver = false;
      const disk = (own: Host): Disk =>
        sharedDisk(host.disk, own, () => random.between(1, 1500));
      const line = `${EXPORT} --file-size 1kB --file-age 3s ${flags}`;
      const machines = ["a", "b"].map((name) =>
        new MemberMachine(cluster, name, random.below(1e6))
      );
      const disturb = async (machine: MemberMachine): Promise<void> => {
        const { sim } = machine;
        while (!isOver) {
          const { process, ended } = machine.consume(line, { disk });
          await cluster.sleep(random.between(1000, 15_000));
          const fault = random.below(3);
          if (fault === 1) sim.stall(2 * SESSION_MS);
          if (fault === 2) net.partition(sim.name, "b4");
          if (fault > 0) await cluster.sleep(2 * SESSION_MS);
          if (fault === 2) net.heal();
          if (fault > 0) await cluster.sleep(random.between(1000, 8000));
          if (random.chance(0.7)) sim.crash("kill");
          else process.signal("SIGTERM");
          const code = await ended;
          ok(code === null || code === 0 || fault === 2, process.stderr);
          sim.crash("kill");
          lake.read(host);
        }
      };
      await Promise.all([
        cluster.sleep(CHAOS_MS).then(() => isOver = true),
        load(cluster, random.fork(), () => isOver),
        ...machines.map(disturb),
      ]);
      ok(lake.read(host).length > 30);
      const records = await recordsOf(cluster);
      await Promise.all(machines.map(async (machine) => {
        const last = machine.consume(`${line} --until-end`, { disk });
        equal(await last.ended, 0, last.process.stderr);
        // Exit code 0 covers the other member's partitions too.
        deepEqual(lake.read(host), records);
      }));
    }, SETTINGS));
}

Deno.test("a member that resumes after its successor writes the same file", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t -p 1");
    await cluster.kq("produce t", "a\nb\n");
    const { host } = cluster.terminal;
    const line = `${EXPORT} --until-end ${PROTOCOLS.classic}`;
    const [paused, next] = ["a", "b"].map((name) =>
      new MemberMachine(cluster, name)
    );
    const late = paused.consume(line, {
      disk: (own) => sharedDisk(host.disk, own, () => 2000),
    });
    await cluster.sleep(1000);
    paused.sim.stall(20_000);
    await cluster.kq("produce t", "c\n");
    equal(await next.consume(line, { disk: () => host.disk }).ended, 0);
    equal(await late.ended, 0, late.process.stderr);
    deepEqual(new Lake().read(host), ["0:0:a", "0:1:b", "0:2:c"]);
    equal(host.disk.list("/lake").filter((name) => name !== ".kq").length, 2);
  }));
