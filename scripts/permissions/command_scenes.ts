// The commands whose rows need more than a command line: servers, two clusters, or a failure.
// A partial success leaves topics behind, so each attempt has a cluster of its own.

import { equal } from "node:assert/strict";
import { createProducer } from "../../core/client/producer.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import type { Host } from "../../core/platform/host/host.ts";
import { FakePostgres } from "../../core/testing/fakes/fake_postgres.ts";
import { TestBroker } from "../../core/testing/fixtures/broker_fixture.ts";
import {
  type Grant,
  type TenantCluster,
  tenantConfig,
  TenantWorld,
  withTenants,
} from "../../core/testing/fixtures/tenant_world.ts";
import { freePorts } from "../../core/testing/free_ports.ts";
import { simHost } from "../../core/testing/sim/host.ts";
import type { Attempt } from "./needs.ts";
import { Running } from "./running.ts";

/** Of all resources of a scene. */
export const SCENE_PREFIX = "a-";
/** Marks a resource of a mirror's target cluster. */
export const TARGET = "target:";

type World = TenantWorld<TenantCluster>;
/** Returns `null` if the command has worked, or else why not. */
type Scene<W> = (world: W, grants: readonly Grant[]) => Promise<string | null>;

function startAsAlice(world: World, line: string): Running {
  const words = [...line.split(" "), ...world.flags("alice")];
  const end = words.indexOf("--");
  if (end >= 0) words.push(...words.splice(end, 2));
  return new Running(world.cluster.host(1), words);
}

async function runAsAlice(
  world: World,
  grants: readonly Grant[],
  line: string,
): Promise<string | null> {
  await world.setGrants("alice", grants);
  const { exitCode, stderr } = await world.kq("alice", line);
  return exitCode === 0 ? null : stderr;
}

async function createInput(world: World): Promise<void> {
  await world.must("admin", "topic create a-t");
  await world.must("admin", "produce a-t --key k", '{"n":1}');
}

function recordCount({ cluster }: World, topic: string): number {
  const partition = cluster.broker(1).broker.partitions.find(topic, 0);
  return partition?.log?.logEndOffset ?? 0;
}

/** Adds what the brokers have denied, which names a missing permission. */
export function withDenials(
  failure: string | null,
  ...brokers: readonly TestBroker[]
): string | null {
  const denials = brokers.flatMap((
    { lines },
  ) => [...new Set(lines.filter((line) => line.startsWith("Denied ")))]);
  return failure === null ? null : [failure, ...denials].join("\n");
}

function simulated(scene: Scene<TenantWorld>, brokerCount = 1): Attempt {
  return async (grants) => {
    let failure: string | null = null;
    await withTenants(brokerCount, {}, async (world) => {
      await createInput(world);
      failure = await scene(world, grants);
    });
    return failure;
  };
}

/** For commands that listen on real sockets, or load a program. */
function real(scene: Scene<{ world: World; directory: string }>): Attempt {
  return async (grants) => {
    const [host, directory] = [denoHost(), await Deno.makeTempDir()];
    const bootstrap = `127.0.0.1:${freePorts()}`;
    const broker = await TestBroker.start(
      host,
      {
        ...tenantConfig(bootstrap),
        "log.dirs": `${directory}/logs`,
        "group.initial.rebalance.delay.ms": 0,
      },
      undefined,
      { coordinatorDirectory: `${directory}/coordinator` },
    );
    try {
      const world = await worldOf(host, broker, bootstrap);
      await createInput(world);
      await world.setGrants("alice", grants);
      return withDenials(await scene({ world, directory }, grants), broker);
    } finally {
      await broker.stop();
      await Deno.remove(directory, { recursive: true });
    }
  };
}

async function worldOf(
  host: Host,
  broker: TestBroker,
  bootstrap: string,
): Promise<World> {
  const cluster = { bootstrap, host: () => host, broker: () => broker };
  const world = new TenantWorld(cluster);
  await world.grantClusterAction();
  return world;
}

/** A server works if it serves the request of a super user. */
function server(
  line: (directory: string) => string,
  path: string,
  body: object,
  isDone: (world: World) => boolean = () => true,
): Attempt {
  return real(async ({ world, directory }) => {
    const address = `127.0.0.1:${freePorts()}`;
    const running = startAsAlice(
      world,
      `${line(directory)} --listen ${address}`,
    );
    if (!await running.until(() => /ready on/.test(running.process.stderr))) {
      return await running.stop(false);
    }
    const response = await fetch(`http://${address}${path}`, {
      method: "POST",
      headers: {
        authorization: `Basic ${btoa("admin:admin")}`,
        connection: "close",
      },
      body: JSON.stringify(body),
    });
    const text = await response.text();
    const failure = await running.stop(
      response.ok && await untilDoneOrDenied(world, running, isDone),
    );
    return failure === null ? null : failure + text;
  });
}

/** A persistent query retries forever, and logs why. */
async function untilDoneOrDenied(
  world: World,
  running: Running,
  isDone: (world: World) => boolean,
): Promise<boolean> {
  const isDenied = () =>
    /not authorized|AUTHORIZATION|No permission|restarts in/i.test(
      running.process.stderr,
    );
  await running.until(() => isDone(world) || isDenied());
  return isDone(world) && !isDenied();
}

/** A super user has captured the table `a-t` before any command but `kq capture` itself. */
function capturing(line: string): Attempt {
  return simulated(async (world, grants) => {
    const own = world.cluster.host(1),
      postgres = new FakePostgres(own.clock, "a-t");
    const host = { ...own, openPostgres: () => postgres.open(own.clock) };
    const runAs = (user: string, line: string) =>
      new Running(host, [
        ...`${line} postgres://kq@db/shop`.split(" "),
        ...world.flags(user),
      ]).result();
    const capture = "capture --table a-t --until-end";
    await world.must("admin", "topic delete a-t --yes");
    postgres.write("a-t", null, ["1", "0", "x"]);
    if (line !== "capture") equal(await runAs("admin", capture), null);
    await world.setGrants("alice", grants);
    return await runAs("alice", line === "capture" ? capture : line);
  });
}

/** Runs a mirror command as a user, from `source` to `target`. */
type Mirror = (user: string, line: string) => Running;

function mirroring(
  scene: (
    sites: {
      source: World;
      target: World;
      mirror: Mirror;
      grant(): Promise<void>;
    },
  ) => Promise<string | null>,
): Attempt {
  return simulated(async (source, grants) => {
    const { loop, net } = source.cluster.zk;
    const { host } = simHost(9, { name: "target", loop, net });
    const broker = await TestBroker.start(host, tenantConfig("target:9092"));
    const target = await worldOf(host, broker, "target:9092");
    await source.must("admin", "offset seek a-g a-t 1 --execute");
    const mirror: Mirror = (user, line) => {
      const { "bootstrap.servers": from, ...settings } = source.settings(user);
      return new Running(source.cluster.host(1), [
        ...`mirror ${line} --from ${from} --to target:9092 --topics a-t --groups a-g`
          .split(" "),
        ...Object.entries(settings).flatMap((
          pair,
        ) => ["--set", pair.join("=")]),
      ]);
    };
    const grant = async () => {
      const isAtTarget = ([, , name]: Grant) => name.startsWith(TARGET);
      await source.setGrants(
        "alice",
        grants.filter((each) => !isAtTarget(each)),
      );
      await target.setGrants(
        "alice",
        grants.filter(isAtTarget).map((
          [operation, type, name],
        ) => [operation, type, name.slice(TARGET.length)]),
      );
    };
    const failure = await scene({ source, target, mirror, grant });
    await broker.stop();
    return withDenials(failure, source.cluster.broker(1), broker);
  });
}

/** Runs a mirror until the record and the group's offset have arrived. */
async function mirrorOnce(
  target: World,
  running: Running,
): Promise<string | null> {
  await target.settle(15_000);
  const { stdout } = await target.kq("admin", "offset export a-g");
  return await running.stop(
    recordCount(target, "a-t") === 1 && stdout.includes("a-t,0,1") &&
      !/ (WARN|ERROR) /.test(running.process.stderr),
  );
}

/** A command on a flow that a super user has mirrored, and then run `before` on. */
function afterMirror(line: string, shows: RegExp, before?: string): Attempt {
  return mirroring(async ({ target, mirror, grant }) => {
    equal(await mirrorOnce(target, mirror("admin", "start")), null);
    if (before !== undefined) {
      equal(await mirror("admin", before).result(), null);
      await target.must("admin", "produce a-t", "written after the failover");
    }
    await grant();
    const running = mirror("alice", `${line} --allow-hidden`);
    const failure = await running.result(shows);
    const { stderr } = running.process;
    return failure ??
      (/not authorized to describe topics/.test(stderr) ? stderr : null);
  });
}

/** A stream application that counts the values of `a-t` into `a-out`. */
export const PROGRAM = `
  import { serdes, streamsBuilder } from "kq";
  const builder = streamsBuilder({ key: serdes.string, value: serdes.string });
  builder.stream("a-t").groupBy((value) => value).count().toStream().to("a-out", { value: serdes.long });
  export default builder.build();
  export const config = { "application.id": "a-g", "commit.interval.ms": "10" };
`;

export const COMMAND_SCENES: Readonly<Record<string, Attempt>> = {
  "console": simulated(async (world, grants) => {
    await world.setGrants("alice", grants);
    const running = startAsAlice(world, "console");
    return await running.stop(
      await running.until(() => /console on/.test(running.process.stderr)),
    );
  }),
  "doctor": simulated(async (world, grants) => {
    await world.must("admin", "offset seek a-g a-t 1 --execute");
    await world.setGrants("alice", grants);
    const [seen, all] = [
      await world.kq("alice", "doctor"),
      await world.kq("admin", "doctor"),
    ]
      .map(({ stdout, stderr }) => stdout + stderr);
    return seen === all ? null : `${seen}\nA super user sees:\n${all}`;
  }),
  "election unclean": simulated(async (world, grants) => {
    const { cluster } = world;
    await world.must("admin", "topic create a-t2 --replica-assignment 2:3");
    for (const id of [3, 2]) {
      cluster.kill(id);
      await world.settle(10_000);
    }
    await cluster.start(3);
    await world.settle();
    const failure = await runAsAlice(
      world,
      grants,
      "election unclean a-t2 --yes",
    );
    await world.settle();
    const { image } = cluster.broker(1).broker.cluster;
    equal(
      image.topics.get("a-t2")!.partitions[0].leader === 3,
      failure === null,
    );
    await cluster.start(2);
    return failure;
  }, 3),
  "mirror check": afterMirror("check", /a-t/),
  "mirror promote": afterMirror("promote --yes", /a-g/),
  "mirror return": afterMirror("return --yes", /a-g/, "promote --yes"),
  "mirror start": mirroring(async ({ target, mirror, grant }) => {
    await grant();
    return await mirrorOnce(target, mirror("alice", "start"));
  }),
  "mirror status": afterMirror("status", /a-t +a-t +waiting/),
  "queue work": simulated(async (world, grants) => {
    await world.must(
      "admin",
      "config set group a-g share.auto.offset.reset=earliest share.isolation.level=read_committed",
    );
    await world.setGrants("alice", grants);
    return await startAsAlice(
      world,
      "queue work a-t -g a-g -n 1 --discard -- cat",
    )
      .result(/"n"/);
  }),
  "registry start": server(() => "registry start", "/subjects/s/versions", {
    schema: '"int"',
  }),
  "rest start": server(() => "rest start", "/topics/a-t", {}),
  "sql server": server(
    (directory) =>
      `sql server --service-id s --state-dir ${directory}/state --set auto.offset.reset=earliest --set commit.interval.ms=10`,
    "/ksql",
    {
      ksql:
        "CREATE STREAM s (n INT) WITH (kafka_topic='a-t', value_format='JSON');" +
        "CREATE TABLE o WITH (kafka_topic='a-out') AS SELECT n, COUNT(*) FROM s GROUP BY n;",
    },
    (world) => recordCount(world, "a-out") > 0,
  ),
  "streams run": real(async ({ world, directory }) => {
    await world.must("admin", "topic create a-out");
    await Deno.writeTextFile(`${directory}/count.js`, PROGRAM);
    const running = startAsAlice(
      world,
      `streams run ${directory}/count.js --override state.dir=${directory}/state`,
    );
    return await running.stop(
      await untilDoneOrDenied(
        world,
        running,
        () => recordCount(world, "a-out") > 0,
      ),
    );
  }),
  "capture": capturing("capture"),
  "capture status": capturing("capture status"),
  "capture remove": capturing("capture remove --yes"),
  "txn abort": simulated(async (world, grants) => {
    const producer = createProducer(world.cluster.host(1), {
      ...world.settings("admin"),
      "transactional.id": "a-x",
    });
    await producer.initTransactions();
    producer.beginTransaction();
    await producer.send({ topic: "a-t", value: "open" });
    await producer.flush();
    const failure = await runAsAlice(
      world,
      grants,
      "txn abort a-t:0 --start-offset 1 --force --yes",
    );
    await producer.close().catch(() => {});
    return failure;
  }),
};
