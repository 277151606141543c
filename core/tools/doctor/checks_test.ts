// Each kq doctor check on real brokers: silent while they are healthy, then with a
// problem injected.

import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import {
  deepStrictEqual,
  doesNotMatch,
  match,
  strictEqual,
} from "node:assert/strict";
import { ConfigSource, createAdmin } from "../../client/admin.ts";
import { denoHost } from "../../platform/host/deno_host.ts";
import { type Disk, sleep } from "../../platform/host/host.ts";
import type { NameService } from "../../platform/host/name_service.ts";
import { shownCertificate } from "../../platform/host/tls/certificates.ts";
import type { MetadataRecordInput } from "../../log/metadata_log/records.ts";
import { altered } from "../../testing/altered.ts";
import {
  identity,
  testAuthority,
} from "../../testing/fixtures/certificates.ts";
import { DoctorScene } from "../../testing/fixtures/doctor_scene.ts";
import {
  configRecord,
  ordersCluster,
  writeKafkaNode,
} from "../../testing/fixtures/kraft_data.ts";
import { FakeCluster } from "../../testing/fakes/fake_broker.ts";
import { freePorts } from "../../testing/free_ports.ts";
import {
  leaveHanging,
  writeHanging,
} from "../../testing/hanging_transaction.ts";
import { loadLazyModules } from "../../testing/lazy_modules.ts";
import { limitToRelease } from "../../testing/fakes/old_broker.ts";
import { simHost } from "../../testing/sim/host.ts";
import { waitUntil } from "../../testing/wait_until.ts";
import { DAY_MS, examine } from "./check.ts";
import { CHECKS } from "./checks.ts";
import { ExaminedCluster } from "./examined_cluster.ts";
import { upgradeCheck } from "./upgrade_check.ts";
import { MANIFEST } from "../../log/manifest/manifest_file.ts";
import { encodeCheckedJson } from "../../log/remote/checked_json.ts";
import { voterCheck } from "./voter_check.ts";
import { withKraftWorld } from "../../testing/fixtures/kraft_world.ts";
import { readAcls } from "../access/acls.ts";
import { withThreeNodes } from "../../testing/fixtures/three_nodes.ts";

type Found = (
  ...rest: [words?: string[], host?: typeof real]
) => Promise<string>;
type Breakage = (scene: DoctorScene, found: Found) => Promise<void>;

const KQ = fileURLToPath(new URL("../../../scripts/kq", import.meta.url));
const ACL_SETTINGS = [
  "authorizer.class.name=kafka.security.authorizer.AclAuthorizer",
  "super.users=User:ANONYMOUS",
];
const real = denoHost();
const another = () => `127.0.0.1:${freePorts()}`;
const withDisk = (changes: Partial<Disk>) =>
  altered(real, { disk: altered(real.disk, changes) });
const ahead = (ms: number) =>
  altered(real, {
    clock: altered(real.clock, { wallMs: () => Date.now() + ms }),
  });
const configured = (scene: DoctorScene, ...lines: string[]) => [
  scene.file("server.properties", `log.dirs=${scene.directory}/new`, ...lines),
];
const zooCfg = (scene: DoctorScene, ...lines: string[]) => [
  scene.file(
    "zoo.cfg",
    `dataDir=${scene.directory}`,
    "clientPort=2181",
    ...lines,
  ),
];

/** Expects a finding, runs the command that it suggests, and waits for it to disappear. */
async function fixed(
  scene: DoctorScene,
  found: Found,
  what: RegExp,
) {
  const text = await found();
  match(text, what);
  await scene.kq(
    text.split(" kq ").at(-1)!.replace("--dry-run", "--yes"),
  );
  for (let i = 0; i < 1000 && await found() !== ""; i++) {
    await sleep(real.clock, 20);
  }
  strictEqual(await found(), "");
}

async function groupBehind(scene: DoctorScene): Promise<void> {
  await scene.broker();
  await scene.kq("produce t", "a\nb\n");
  await scene.kq("offset reset done --topic t --to-latest --execute");
  await scene.kq("offset reset g --topic t --to-earliest --execute");
}

/** A check's findings for simulated brokers of these releases. */
async function ofReleases(check: string, releases: string[], names = {}) {
  await loadLazyModules();
  const sim = simHost(1);
  const fake = new FakeCluster(sim, releases.length);
  return await sim.run(async () => {
    releases.forEach((release, i) => limitToRelease(fake.brokers[i], release));
    await fake.start();
    const admin = createAdmin(sim.host, {
      "bootstrap.servers": fake.bootstrap,
    });
    const cluster = await ExaminedCluster.open(
      sim.host,
      names as NameService,
      admin,
    );
    const rows = await examine(
      CHECKS.filter(({ name }) => name === check),
      { cluster },
    );
    admin.close();
    return rows.map(({ what }) => what).join("\n");
  });
}

async function upgradeOfFile(scene: DoctorScene): Promise<void> {
  const stop = await scene.broker();
  await scene.kq("produce t", "a\n");
  await stop();
  const logs = `${scene.directory}/0`;
  const notes = async (...lines: string[]) =>
    await scene.kq([
      "doctor",
      "--only=upgrade",
      ...configured(scene, `log.dirs=${logs}`, ...lines),
    ]);
  const member = "zookeeper.connect=127.0.0.1:1";
  strictEqual(await notes(member), "");
  // As 1.0.0 writes it.
  Deno.writeFileSync(
    `${logs}/${MANIFEST}`,
    encodeCheckedJson({ logs: { "t-0": {} } }),
  );
  match(
    await notes(),
    /^upgrade: .* an fsync in .*, where the median is [\d.]+ ms; .*\n$/,
  );
  match(await notes(member), /fsync.*\n.*for each node.*\n.*from 1 to 2/);
  const kept = [
    "write.caching=true",
    "default.replication.factor=1",
    "min.insync.replicas=1",
  ];
  strictEqual(await notes(member, ...kept), "");
}

function upgradeOfCluster(): Promise<void> {
  return withThreeNodes(async ({ world: { host }, kq }) => {
    await kq("topic create three -r 3");
    await kq("topic create two -r 2");
    await kq("topic create own -r 3 -c min.insync.replicas=1");
    strictEqual((await kq("doctor --only upgrade")).stdout, "");
    const admin = createAdmin(host, { "bootstrap.servers": "n1:9092" });
    /** The report if broker 2 lacks write.caching, as 1.0.0 does, and has these settings. */
    const report = async (settings: Record<string, string>) => {
      const cluster = await ExaminedCluster.open(
        host,
        {} as NameService,
        admin,
      );
      const entriesOf = cluster.brokerEntries.bind(cluster);
      cluster.brokerEntries = async (id) => {
        const all = await entriesOf(id);
        return id !== 2 ? all : [
          ...all.filter(({ name }) => name !== "write.caching"),
          ...Object.entries(settings).map(([name, value]) => (
            { ...all[0], name, value, source: ConfigSource.staticBroker }
          )),
        ];
      };
      return (await examine([upgradeCheck], { cluster }))
        .map(({ status, what }) => `${status}: ${what}`).join("\n");
    };
    match(
      await report({}),
      /^ok: .* from 1 to 2 for three; .*\nok: .* fsync on broker 2, .*\nok: .*for each node.*\nskipped: .*kq doctor FILE.*$/,
    );
    const oauth = {
      "listeners": "OUT://:9092",
      "listener.security.protocol.map": "OUT:SASL_SSL",
      "sasl.enabled.mechanisms": "OAUTHBEARER",
      "listener.name.out.sasl.oauthbearer.jwks.endpoint.url": "file:///keys",
    };
    match(
      await report(oauth),
      /^found: listener OUT of broker 2 .* any issuer$/m,
    );
    for (
      const [key, value] of [["expected.issuer", "me"], [
        "allow.unverified.issuer",
        "true",
      ]]
    ) {
      doesNotMatch(
        await report({ ...oauth, [`sasl.oauthbearer.${key}`]: value }),
        /found/,
      );
    }
    admin.close();
  });
}

/** The checks that `commands/cluster/event_kinds_test.ts` triggers. */
const OF_EVENTS = [
  "rebalances",
  "unread-records",
  "slow-disks",
  "stalled-groups",
];

/** The checks that only `core/testing/scenarios/remedies/` triggers. */
const IN_REMEDIES = [
  "health",
  "replication",
  "throttles",
  "rebuilt-replicas",
  "differing-keys",
  "cpu",
];

const BREAKAGES: Record<string, Breakage> = {
  addresses: async (scene, found) => {
    const reported = another();
    await scene.broker([`advertised.listeners=PLAINTEXT://${reported}`]);
    match(await found(), new RegExp(`to ${reported}, which is unreachable`));
    match(
      (await scene.run(["doctor"])).stderr,
      /health.*no broker is reachable/,
    );
    await scene.broker([], real, reported);
    match(await found(), /where another cluster responds/);
    strictEqual(await found(["-b", reported]), "");
  },
  bootstrap: async (scene, found) => {
    const other = another();
    await scene.broker();
    await scene.broker([], real, other);
    strictEqual(await found(), "");
    match(await found([`-b${scene.address},${other}`]), /another cluster/);
  },
  dns: async () => {
    const respond = <T>(value: T | null) =>
      value === null ? Promise.reject(new Error()) : Promise.resolve(value);
    const found = (addresses: string[] | null, back: string | null) =>
      ofReleases("dns", ["2.3"], {
        addressesOf: (name: string) =>
          respond(name === "other" ? [] : addresses),
        nameOf: () => respond(back),
      });
    strictEqual(await found(["127.0.0.7"], "alias"), "");
    match(await found(null, null), /does not resolve here/);
    match(
      await found(["127.0.0.7"], null),
      /127.0.0.7, which has no reverse DNS name/,
    );
    match(
      await found(["127.0.0.7"], "other"),
      /name other resolves to another address/,
    );
  },
  "fault-injection": async (scene, found) => {
    strictEqual(await found(configured(scene)), "");
    await scene.broker(["fault.injection.enable=true"]);
    match(await found(), /fault injection is enabled/);
    const file = configured(scene, "fault.injection.enable=true");
    match(await found(file), /fault injection is enabled/);
  },
  "open-listeners": async (scene, found) => {
    // The broker believes it listens on all interfaces, but binds to loopback.
    const net = altered(real.net, {
      listen: ({ port }, ...rest) =>
        real.net.listen({ host: "127.0.0.1", port }, ...rest),
    });
    await scene.broker([
      `listeners=PLAINTEXT://${scene.address.replace("127.0.0.1", "0.0.0.0")}`,
      `advertised.listeners=PLAINTEXT://${scene.address}`,
    ], altered(real, { net }));
    const open = /listener PLAINTEXT is open .* clients are not authenticated/;
    match(await found(), open);
    match(await found(configured(scene)), open);
    match(await ofReleases("open-listeners", ["0.10.2"]), open);
    const own = configured(scene, `listeners=PLAINTEXT://${another()}`);
    strictEqual(await found(own), "");
  },
  certificates: async (scene, found) => {
    const { chain, privateKey } = identity(testAuthority(), "mine");
    const port = freePorts();
    const keys = [
      `listeners=PLAINTEXT://${scene.address},SSL://127.0.0.1:${port}`,
      "ssl.keystore.type=PEM",
      `ssl.keystore.location=${scene.file("key.pem", privateKey, chain)}`,
    ];
    await scene.broker(keys);
    for (const words of [[], configured(scene, ...keys)]) {
      strictEqual(await found(words, ahead(-30 * DAY_MS)), "");
      match(await found(words, ahead(-28 * DAY_MS)), /CN=mine of .* ends on/);
      match(await found(words, ahead(2 * DAY_MS)), /ended on/);
    }
    const shown = await shownCertificate(
      { host: "127.0.0.1", port },
      null,
      60_000,
    );
    strictEqual(shown.subject, "CN=mine");
  },
  jwks: async (scene, found) => {
    const port = freePorts();
    const issuer = Deno.serve(
      { hostname: "127.0.0.1", port, onListen() {} },
      () => Response.json({ keys: [{ kty: "RSA" }] }),
    );
    const url = `http://127.0.0.1:${port}/keys`;
    const key = `sasl.oauthbearer.jwks.endpoint.url=${url}?secret`;
    await scene.broker([key]);
    strictEqual(await found(), "");
    await issuer.shutdown();
    for (const words of [[], configured(scene, key)]) {
      match(
        await found(words),
        new RegExp(`signing keys from ${url} (?!.*secret)`),
      );
    }
  },
  async acls(scene, found) {
    await scene.broker(ACL_SETTINGS);
    await scene.kq("acl add eve read --topic secret --prefix --deny");
    strictEqual(await found(), "");
    const admin = createAdmin(real, { "bootstrap.servers": scene.address });
    const [acl] = await readAcls(admin);
    await admin.createAcls([{ ...acl, resourceName: "secret*" }]);
    admin.close();
    match(
      await found(),
      /can never match => .*use a prefixed ACL for "secret"/,
    );
  },
  async visibility(scene, found) {
    await scene.broker([
      ACL_SETTINGS[0],
      "allow.everyone.if.no.acl.found=true",
    ]);
    strictEqual(await found(), "");
    await scene.kq("acl add admin all --topic *");
    const { exitCode, stdout } = await scene.run([
      "doctor",
      "--only",
      "visibility",
    ]);
    strictEqual(exitCode, 1);
    match(
      stdout,
      /could not check visibility: .*not authorized to describe all topics/,
    );
    match(
      (await scene.run(["doctor", "--only", "health"])).stdout,
      /hide the others; the health of the hidden topics is unknown/,
    );
  },
  "open-folders": async (scene, found) => {
    const site = `${scene.directory}/site`, logs = `${site}/my logs`;
    const segment = `${logs}/broker.1001/t-0/00000000000000000000.log`;
    Deno.mkdirSync(dirname(segment), { recursive: true });
    Deno.writeTextFileSync(segment, "");
    Deno.symlinkSync(logs, `${scene.directory}/link`);
    const folders = [scene.directory, site, logs, dirname(segment)];
    for (const path of [...folders, segment, `${logs}/broker.1001`]) {
      Deno.chmodSync(path, 0o755);
    }
    const of = (path: string) => found(configured(scene, `log.dirs=${path}`));
    strictEqual(await of(`${site}/new`), "");
    for (const path of [...folders, segment]) {
      Deno.chmodSync(path, 0o750);
      strictEqual(await of(`${scene.directory}/link`), "", path);
      Deno.chmodSync(path, 0o755);
    }
    const inImage = await new Deno.Command(KQ, {
      args: [
        "doctor",
        "--only=open-folders",
        ...configured(scene, `log.dirs=${logs}`),
      ],
      env: { KQ_IMAGE: "1" },
    }).output();
    strictEqual(inImage.code, 0);
    const [what, fix] = (await of(logs)).split(" => ");
    match(what, /^all users .* records in .*site.my logs$/);
    await new Deno.Command("sh", { args: ["-c", fix] }).output();
    strictEqual(await of(logs), "");
  },
  "min-insync": async (scene, found) => {
    await scene.broker();
    await scene.kq("topic create t --config min.insync.replicas=2");
    await fixed(scene, found, /t needs 2 in-sync replicas and has only 1/);
    const of = (factor: number) =>
      configured(
        scene,
        "min.insync.replicas=2",
        `default.replication.factor=${factor}`,
      );
    match(await found(of(2)), /needs 2 in-sync replicas and has only 2/);
    strictEqual(await found(of(3)), "");
  },
  "unclean-election": async (scene, found) => {
    const key = "unclean.leader.election.enable=true";
    await scene.broker([key]);
    await scene.kq("topic create -- -t");
    await fixed(scene, found, /topic -t allows unclean/);
    match(await found(configured(scene, key)), /allows unclean/);
  },
  "failure-domains": async (scene, found) => {
    const connect = await scene.coordinator();
    for (const [index, rack] of ["a", "a", "b"].entries()) {
      const keys = [connect, `broker.id=${index + 1}`, `broker.rack=${rack}`];
      await scene.broker(keys, real, index === 0 ? scene.address : another());
    }
    await scene.kq("wait cluster --brokers 3 --interval 20ms");
    await scene.kq("topic create apart --replica-assignment 1:3");
    strictEqual(await found(), "");
    await scene.kq("topic create close --replica-assignment 1:2");
    match(
      await found(),
      /^replicas share a rack while another has none: close:0 =>/,
    );
    match(
      await scene.kq("cluster health"),
      /^healthy.*\nsurvives 1 more node failure .*, 0 rack failures \(limit: close:0\)\nreplicas share a rack: close:0/,
    );
    const notes = async (id: number, ...keys: string[]): Promise<string> => {
      await scene.broker(
        [connect, `broker.id=${id}`, ...keys],
        real,
        another(),
      );
      await scene.kq(`wait cluster --brokers ${id} --interval 20ms`);
      return (await scene.run(["doctor", "--only=failure-domains"])).stdout;
    };
    match(
      await notes(4, "broker.machine=m"),
      /broker 4 has no rack .* set broker.rack=ZONE on node 4/,
    );
    await notes(5, "broker.machine=m", "broker.rack=c");
    match(
      await notes(6, "broker.machine=m", "broker.rack=d"),
      /brokers 4, 5, 6 have different racks on the machine m\./,
    );
  },
  data: async (scene, found) => {
    Deno.mkdirSync(`${scene.directory}/new/orders-0`, { recursive: true });
    strictEqual(await found(configured(scene)), "");
    scene.file("new/meta.properties", "version=1", "node.id=1");
    match(await found(configured(scene)), /1 partition of .* in KRaft mode/);
  },
  adoption: async (scene, found) => {
    const words = configured(
      scene,
      "process.roles=broker,controller",
      "node.id=1",
      "listeners=PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093",
      "controller.listener.names=CONTROLLER",
      "controller.quorum.voters=1@127.0.0.1:9093",
    );
    const write = (...more: MetadataRecordInput[]) =>
      writeKafkaNode(real.disk, `${scene.directory}/new`, {
        nodeId: 1,
        records: [...ordersCluster([1]), ...more],
        orders: ["a"],
      });
    await write();
    strictEqual(await found(words), "");
    const { stdout } = await scene.run(["doctor", "--only=adoption", ...words]);
    match(
      stdout,
      /^adoption: kq will adopt .* with 1 topic \(1 partition\), 1 user/,
    );
    await write(configRecord(2, "orders", "remote.storage.enable", "true"));
    match(await found(words), /topic orders uses tiered storage/);
  },
  schemas: async (scene, found) => {
    await scene.broker();
    await scene.kq(`schema register a-value ${scene.file("a.avsc", '"int"')}`);
    strictEqual(await found(), "");
    await scene.kq(
      `produce _schemas -k | ${
        scene.file("records", '{"keytype":"ASSOC"}|{}')
      }`,
    );
    match(await found(), /ASSOC.* does not support its keytype/);
  },
  disk: async (scene, found) => {
    const space = { totalBytes: 9e6, freeBytes: 3.5e6 };
    const host = withDisk({ space: () => space });
    await scene.broker(["log.dirs.min.free.bytes=0"], host);
    await scene.kq("produce t", `${"x".repeat(1000)}\n`.repeat(1000));
    match(await found(), /3.5 MB of 9 MB free, and will be full within 4 days/);
    strictEqual(await found([], ahead(2 * DAY_MS)), "", "nothing came today");
    await scene.kq(`config set topic t retention.ms=${3 * DAY_MS}`);
    strictEqual(await found(), "", "retention makes room in time");
    space.freeBytes = 1e5;
    match(await found(configured(scene), host), /has 100 kB of 9 MB free/);
  },
  retention: () =>
    withThreeNodes(async ({ world, kq }) => {
      const { clock } = world.host;
      const found = async () => (await kq("doctor --only retention")).stdout;
      const write = (topic: string, aheadMs: number) =>
        kq(`produce ${topic} -i ndjson`, {
          stdin: JSON.stringify({
            key: "k",
            value: "v",
            timestamp: Math.floor(clock.wallMs() + aheadMs),
          }),
        });
      await kq("topic create skewed mixed -c retention.ms=60000");
      await kq("topic create t");
      await write("skewed", 5000);
      await write("mixed", 0);
      strictEqual(await found(), "");

      await write("skewed", 3_000_000);
      match(await found(), /offset 1 of skewed:0 has a timestamp 50 minutes/);
      await kq("topic delete skewed --yes");

      for (let i = 0; i < 4; i++) {
        await sleep(clock, 50_000);
        await write("mixed", 0);
      }
      const text = await found();
      match(text, /mixed:0 has records older than twice its retention.ms/);
      await kq(/kq (config set .*)/.exec(text)![1]);
      strictEqual(await found(), "");

      await kq(
        "config set broker default transaction.partition.verification.enable=false",
      );
      await sleep(clock, 1000);
      await writeHanging(
        createAdmin(world.host, { "bootstrap.servers": "n1:9092" }),
        { producerId: 7, ageMs: 120_000 },
      );
      strictEqual(await found(), "");
      await kq("config set topic t cleanup.policy=compact --yes");
      match(
        await found(),
        /compaction of t:0 stops at offset 0, where a trans/,
      );
    }),
  "tiered-storage": async (scene, found) => {
    // A file is where the store needs a directory.
    const store = scene.file("store");
    await scene.broker([
      `remote.log.storage.url=${store}`,
      "remote.log.manager.task.interval.ms=20",
    ]);
    strictEqual(await found(), "");
    await scene.kq("topic create t --config remote.storage.enable=true");
    await waitUntil(async () => /t-0: Cannot/.test(await found()), "a finding");
    Deno.removeSync(store);
    await waitUntil(async () => await found() === "", "no finding");
  },
  restores: async (scene, found) => {
    await scene.broker();
    strictEqual(await found(), "");
    await scene.kq(
      "topic create t --config mirror.source=backup:t:tiered-0123",
    );
    match(await found(), /restore of backup tiered-0123 is unfinished/);
  },
  "producer-ids": async (scene, found) => {
    await scene.broker(["producer.id.max.count=5"]);
    await scene.kq("produce quiet", "a\n");
    strictEqual(await found(), "");
    for (let run = 0; run < 3; run++) await scene.kq("produce busy", "a\n");
    match(
      await found(),
      /4 of at most 5 producer ids, 3 of them for topic busy/,
    );
  },
  clients: async (scene, found) => {
    await scene.broker(["max.connections=1"]);
    const [hostname, port] = scene.address.split(":");
    using _leaked = await Deno.connect({ hostname, port: Number(port) });
    match(await found(), /connection limit is reached.*top client.*127.0.0.1/);
  },
  clocks: async (scene, found) => {
    await scene.broker([], ahead(60_500));
    match(await found(), /broker \d+ is [56]\d\.\d s ahead of this machine/);
    match(
      await found([], ahead(120_000)),
      /this machine is .* ahead of broker/,
    );
    strictEqual(await found([], ahead(60_000)), "");
  },
  "open-files": async (scene, found) => {
    let limit = 1024;
    const limits = () => scene.file("limits", `Max open files ${limit}`);
    const host = withDisk({
      open: (path, mode) =>
        real.disk.open(path === "/proc/self/limits" ? limits() : path, mode),
    });
    const file = scene.file(
      "limited",
      `listeners=PLAINTEXT://${scene.address}`,
    );
    await using _limited = new Deno.Command("sh", {
      args: ["-c", `ulimit -n ${limit}; exec "$0" broker start "$1"`, KQ, file],
      cwd: scene.directory,
      stderr: "null",
    }).spawn();
    await scene.kq("wait cluster --interval 50ms");
    match(await found(), /may open 1024 files and has \d+ open/);
    match(await found(configured(scene), host), /may open 1024 files/);
    limit = 100_000;
    strictEqual(await found(configured(scene), host), "");
  },
  fsync: async (scene, found) => {
    let syncMs = 0, nowMs = 0;
    const host = withDisk({
      open: (...named) =>
        altered(real.disk.open(...named), {
          sync: () => (nowMs += 5 * syncMs, sleep(real.clock, syncMs)),
        }),
    });
    // A clock that only the disk advances, whatever else this machine does.
    const clock = altered(real.clock, { monotonicMs: () => nowMs });
    const probed = () => found(configured(scene), altered(host, { clock }));
    await scene.broker(["log.flush.interval.messages=1"], host);
    strictEqual(await probed(), "");
    syncMs = 100;
    await scene.kq("produce t", "a\n");
    match(await probed(), /latency is 500 ms in /);
    match(await found(), /latency is \d+ ms on broker/);
  },
  "idle-groups": async (scene, found) => {
    await groupBehind(scene);
    strictEqual(await found([], ahead(3 * DAY_MS)), "");
    match(await found([], ahead(4 * DAY_MS)), /^group "g" .* a lag of 2.*$/);
  },
  "offset-retention": async (scene, found) => {
    await groupBehind(scene);
    strictEqual(await found([], ahead(3 * DAY_MS)), "");
    match(await found([], ahead(4 * DAY_MS)), /^group "g" .* \(10080\).*$/);
  },
  "dead-letters": async (scene, found) => {
    await scene.broker();
    await scene.kq("config set group g errors.deadletterqueue.topic.name=dead");
    match(await found(), /"dead" of group "g" does not start with "dlq."/);
    await scene.kq(
      "config set group g errors.deadletterqueue.topic.name=dlq.t",
    );
    await fixed(scene, found, /"dlq.t" of group "g" does not exist/);
    await scene.kq(
      "config unset topic dlq.t errors.deadletterqueue.group.enable",
    );
    await fixed(
      scene,
      found,
      /does not have errors.deadletterqueue.group.enable=true/,
    );
  },
  queues: async (scene, found) => {
    await scene.broker();
    await scene.kq("produce t", "a\nb\n");
    await scene.kq("offset seek g t 0 --share --execute");
    strictEqual(await found(), "");
    await scene.kq("topic purge t --all --yes");
    match(
      await found(),
      /has deleted 2 of the unprocessed records of share group "g"/,
    );
  },
  transactions: async (scene, found) => {
    await scene.broker(["transaction.partition.verification.enable=false"]);
    await scene.kq("produce t", "a\n");
    await leaveHanging({ broker: scene }, { producerId: 7, ageMs: DAY_MS });
    strictEqual(await found([], ahead(-DAY_MS)), "");
    await fixed(scene, found, /hangs in t:0 from offset 1.* --dry-run/);
  },
  keys: async (scene, found) => {
    const of = (line: string) => found(configured(scene, line));
    strictEqual(await of("num.partitions=3"), "");
    match(
      await of("background.threads=8"),
      /no effect in kq: background.threads/,
    );
    match(await of("num.partitions=x"), /server.properties:2 num.partitions/);
  },
  versions: async () => {
    strictEqual(await ofReleases("versions", ["2.3", "2.3"]), "");
    match(
      await ofReleases("versions", ["2.3", "0.10.2"]),
      /Kafka 2.3 on broker \d but Kafka 0.10.2 on broker \d/,
    );
  },
  upgrade: async (scene) => {
    strictEqual(await ofReleases("upgrade", ["2.3", "0.10.2"]), "");
    await upgradeOfFile(scene);
    await upgradeOfCluster();
  },
  coordinators: async (scene, found) => {
    const connect = await scene.coordinator();
    await scene.broker([`${connect},${another()}`]);
    match(await found(), /2 coordinators vote/);
    strictEqual(await found(configured(scene, connect)), "");
    scene.file("myid", "1");
    const servers = [1, 2].map((id) =>
      `server.${id}=${another()}:${freePorts()}`
    );
    match(await found(zooCfg(scene, ...servers)), /2 coordinators vote/);
  },
  "open-coordinators": async (scene, found) => {
    // Every name resolves to loopback.
    const net = altered(real.net, {
      connect: ({ port }, options) =>
        real.net.connect({ host: "127.0.0.1", port }, options),
    });
    const of = (connect: string) =>
      found(
        configured(scene, connect.replace("127.0.0.1", "far")),
        altered(real, { net }),
      );
    match(
      await of(await scene.coordinator()),
      /far:\d+ responds without authentication/,
    );
    const closed = await scene.coordinator(
      "enforce.auth.enabled=true",
      "enforce.auth.schemes=x509",
    );
    strictEqual(await of(closed), "");
    match(await found(zooCfg(scene)), /port 2181 is open to the network/);
    strictEqual(await found(zooCfg(scene, "clientPortAddress=127.0.0.1")), "");
  },
  "voter-metadata": () =>
    withKraftWorld({ 1: "broker,controller" }, async (world) => {
      await world.start();
      const admin = createAdmin(world.host, { "bootstrap.servers": "n1:9092" });
      const found = async () => {
        const cluster = await ExaminedCluster.open(
          world.host,
          {} as NameService,
          admin,
        );
        const [{ what }] = await examine([voterCheck], { cluster });
        return what;
      };
      strictEqual(await found(), null);
      world.machine(1).host.disk.makeDirectory("/data/coordinator/diverged-1");
      match(
        (await found())!,
        /voter 1 has set aside its metadata in .*diverged-1/,
      );
      admin.close();
    }),
  "idle-brokers": () =>
    withThreeNodes(async ({ world, kq }) => {
      const found = async (exitCode: number) =>
        (await kq("doctor --only idle-brokers", { exitCode })).stdout;
      await found(0);
      await kq("broker drain 3");
      match(await found(1), /broker 3 is drained/);
      await world.stop(3);
      await world.untilSettled();
      await kq(/kq (broker remove 3)/.exec(await found(1))![1]);
      await found(0);
      await world.start([3]);
      match(await found(1), /Fix: stop the node/);
      await kq(/kq (broker add 3)/.exec(await found(1))![1]);
      await found(0);
    }),
};

Deno.test("every check has a test that triggers it, and is named in the manual", () => {
  const names = CHECKS.map(({ name }) => name);
  deepStrictEqual(
    Object.keys(BREAKAGES),
    names.filter((name) => ![...IN_REMEDIES, ...OF_EVENTS].includes(name)),
  );
  const page = Deno.readTextFileSync(
    new URL("../../../docs/operate/troubleshooting.md", import.meta.url),
  );
  deepStrictEqual(names.filter((name) => !page.includes(`\`${name}\``)), []);
});

for (const [name, breakage] of Object.entries(BREAKAGES)) {
  Deno.test(`doctor finds the problem: ${name}`, async () => {
    await using scene = new DoctorScene();
    await breakage(scene, (words, host) => scene.found(name, words, host));
  });
}

Deno.test("certificates reports a listener with a version 1 certificate", async () => {
  await using scene = new DoctorScene();
  const { privateKey, chains } = JSON.parse(Deno.readTextFileSync(
    new URL("../../../testdata/certificates/chains.json", import.meta.url),
  ));
  const found = (chain: string) =>
    scene.found(
      "certificates",
      configured(
        scene,
        `listeners=PLAINTEXT://${scene.address},SSL://${another()}`,
        "ssl.keystore.type=PEM",
        `ssl.keystore.location=${scene.file("key.pem", privateKey, chain)}`,
      ),
    );
  match(
    await found(chains.version1.chain),
    /listener SSL: its certificate is X\.509 version 1.* => kq certs reissue/,
  );
  doesNotMatch(await found(chains.rsa.chain), /reissue/);
});

Deno.test("open-coordinators reports open znodes until kq zk secure has run", async () => {
  await using scene = new DoctorScene();
  const module = "org.apache.zookeeper.server.auth.DigestLoginModule required";
  const jaas = scene.file(
    "kafka.jaas",
    `Server { ${module} user_kafka="secret"; };`,
    `Client { ${module} username="kafka" password="secret"; };`,
  );
  scene.env.KAFKA_OPTS = `-Djava.security.auth.login.config=${jaas}`;
  const connect = await scene.coordinator();
  await scene.broker([connect]);
  const found = (...lines: string[]) =>
    scene.found("open-coordinators", configured(scene, connect, ...lines));
  strictEqual(await found(), "");
  await fixed(
    scene,
    () => found("zookeeper.set.acl=true"),
    /znodes are open despite .*\/brokers\/topics.* => kq zk secure -z /,
  );
  const ensemble = connect.replace("zookeeper.connect=", "");
  await scene.kq(`zk acl / --set world:anyone:cdrwa -z ${ensemble}`);
  strictEqual(await found("zookeeper.set.acl=true"), "");
});

Deno.test("offset-retention does not mistake compacted records for old ones", async () => {
  await using scene = new DoctorScene();
  await scene.broker(["log.cleaner.backoff.ms=50"]);
  await scene.kq(
    "topic create kv --config cleanup.policy=compact --config segment.ms=1 --config min.cleanable.dirty.ratio=0",
  );
  await scene.kq("produce kv --key k", "first\n");
  await scene.kq("offset reset g --topic kv --to-earliest --execute");
  await waitUntil(async () => {
    await scene.kq("produce kv --key k", "later\n");
    return !(await scene.kq("consume kv --until-end")).includes("first");
  }, "compaction");
  strictEqual(await scene.found("offset-retention"), "");
});
