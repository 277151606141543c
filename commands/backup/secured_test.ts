// Backups of a cluster with SCRAM, ACLs and the audit topic, and restores beside its clients.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { decodeUtf8Lossy } from "../../core/platform/base/bytes.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import {
  type MirrorWorld,
  type SimSite,
  values,
  withSites,
} from "../../core/testing/fixtures/mirror_world.ts";
import { run } from "../../core/tools/cli/run.ts";
import { commands } from "../mod.ts";
import { BROKER_ITSELF } from "../../core/platform/logging/audit.ts";

const CREATE = "backup create --to /b";
const OVERWRITE = "backup restore --from /b --overwrite --yes";
const PRUNE = "backup prune --from /b --keep-last 1 --yes";

function test(name: string, body: (world: MirrorWorld) => Promise<void>): void {
  const settings = (host: string) => ({
    "listeners": `PLAINTEXT://${host}:9092,SASL_PLAINTEXT://${host}:9093`,
    "sasl.enabled.mechanisms": "SCRAM-SHA-256",
    "listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config":
      'org.apache.kafka.common.security.scram.ScramLoginModule required username="node" password="b";',
    "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
    "allow.everyone.if.no.acl.found": "true",
    "super.users": "User:ANONYMOUS;User:admin",
    "audit.topic.enable": "true",
  });
  Deno.test(
    name,
    () => withSites({ a: settings("a0"), b: settings("b0") }, body),
  );
}

/** A user's password is the name of its site. */
async function addUsers(site: SimSite, ...names: string[]): Promise<void> {
  for (const name of names) {
    await site.kq(`user create ${name} --password-file -`, site.name);
  }
}

function login(
  site: SimSite,
  user: string,
  password: string = site.name,
): string {
  return `-b ${site.name}0:9093 -X security.protocol=SASL_PLAINTEXT -X sasl.mechanism=SCRAM-SHA-256 ` +
    `-X sasl.username=${user} -X sasl.password=${password}`;
}

/** Returns a function that stops the command. */
function start({ user }: MirrorWorld, line: string): () => Promise<number> {
  const process = new FakeProcess();
  const running = run(line.split(" "), {
    host: user.host,
    process,
    table: commands,
  });
  return () => {
    process.signal("SIGTERM");
    return running;
  };
}

function packsContain({ user: { host } }: MirrorWorld, text: string): boolean {
  return ["/b/data", "/b/moved"].some((folder) =>
    host.disk.stat(folder) !== null &&
    host.disk.list(folder).some((name) =>
      decodeUtf8Lossy(host.readFile(`${folder}/${name}`)).includes(text)
    )
  );
}

test("a restore keeps the passwords of the nodes, the caller and super users", async (world) => {
  const { a, b } = world;
  for (const site of [a, b]) {
    await addUsers(site, "admin", "app", "caller", "node");
  }
  await a.kq(CREATE);
  const { exitCode, stderr } = await world.kq(
    `${OVERWRITE} ${login(b, "caller")}`,
  );
  match(stderr, /keeping the current passwords of admin, caller, node:/);
  match(stderr, /warning: skipping the audit events, .* -t __kq_audit/);
  equal(exitCode, 0);
  equal(
    (await world.kq(`${OVERWRITE} -t __kq_audit ${login(b, "caller")}`))
      .exitCode,
    3,
  );
  for (
    const [user, password] of Object.entries({
      admin: "b",
      app: "a",
      caller: "b",
      node: "b",
    })
  ) {
    equal(
      (await world.kq(`broker list ${login(b, user, password)}`)).exitCode,
      0,
      user,
    );
  }
});

test("audit events are restored beside the cluster's own, under the same ACLs", async (world) => {
  const { a, b } = world;
  const restored = async (site: SimSite) =>
    (await site.kq("topic list -o name")).filter((name) =>
      name.startsWith("__kq_audit-")
    );
  await addUsers(a, "auditor", "app");
  await a.kq("acl add auditor all --topic __kq_audit");
  await b.kq("topic create new-site");
  await world.sleep(2000);
  await a.kq(CREATE);
  await b.kq(`${OVERWRITE} --force`);
  const [name] = await restored(b);
  match(
    (await world.kq(`consume ${name} --until-end ${login(b, "auditor", "a")}`))
      .stdout,
    /"user.alter","resource":"app"/,
  );
  match(
    (await world.kq(`consume ${name} --until-end ${login(b, "app", "a")}`))
      .stderr,
    /authoriz|permission/i,
  );
  match(
    (await world.kq(`topic delete ${name} --yes ${login(b, "auditor", "a")}`))
      .stderr,
    /authoriz|permission/i,
  );
  match((await b.read("__kq_audit")).join(), /new-site/);
  equal(
    (await b.attempt(`${OVERWRITE} --rename __kq_audit=__kq_audit`)).exitCode,
    2,
  );
  await a.kq(OVERWRITE);
  deepEqual(await restored(a), []);
  await b.kq("backup create --to /c");
  await b.kq("backup restore --from /c --prefix app.");
  deepEqual(await b.kq("topic list -o name"), [
    name,
    "app.new-site",
    "new-site",
  ]);
  equal((await a.attempt(`${CREATE} -t __consumer_offsets`)).exitCode, 2);
});

for (const operation of ["read", "describe-configs"]) {
  test(`a backup skips the audit topic if its user is denied ${operation} on it`, async (world) => {
    const { a } = world;
    await addUsers(a, "app");
    await a.write("t", ["x"]);
    await a.kq("acl add app all --topic __kq_audit");
    await a.kq(`acl add app ${operation} --deny --topic __kq_audit`);
    const create = `${CREATE} ${login(a, "app")}`;
    for (const flags of ["--dry-run", "", "-t .*"]) {
      const { exitCode, stderr } = await world.kq(`${create} ${flags}`);
      match(stderr, /warning: the backup lacks the audit topic/);
      equal(exitCode, 0, stderr);
    }
    equal((await world.kq("consume t --backup /b")).stdout, "x\n");
    equal((await world.kq(`${create} -t __kq_audit`)).exitCode, 1);
  });
}

for (const user of ["admin", "app"]) {
  test(`an idle --follow as ${user} writes no backup and no audit event`, async (world) => {
    const { a } = world;
    await addUsers(a, "admin", "app");
    await a.write("t", ["x"]);
    const stop = start(world, `${CREATE} --follow ${login(a, user)}`);
    const written = async () => [
      world.user.host.disk.list("/b/backups"),
      await a.read("__kq_audit"),
    ];
    await world.sleep(20_000);
    const before = await written();
    await world.sleep(130_000);
    deepEqual(await written(), before);
    equal(await stop(), 0);
  });
}

for (const isBusy of [false, true]) {
  test(`a key is erased from the backups beside ${isBusy ? "a busy" : "an idle"} --follow`, async (world) => {
    const { a } = world;
    await a.kq("topic create t -c cleanup.policy=compact");
    await a.write("t", ["ada:private", "bob:1"], "-k : -z none");
    const stop = start(
      world,
      `${CREATE} --follow --interval ${
        isBusy ? "20ms" : "1h"
      } -b ${a.bootstrap}`,
    );
    await world.sleep(500);
    await a.kq("produce t --key ada --tombstone");
    await a.kq("compact t");
    ok(packsContain(world, "private"));
    const load = isBusy && a.write("load", values("v", 100), "--rate 100");
    await world.sleep(300);
    await a.kq(`${CREATE} --full`);
    equal((await world.kq(PRUNE)).exitCode, 0);
    await load;
    await world.sleep(1000);
    ok(!packsContain(world, "private"));
    equal(await stop(), 0);
    equal((await world.kq("backup verify --from /b --all")).exitCode, 0);
    if (isBusy) {
      match((await world.kq("consume load --backup /b")).stdout, /v99/);
    }
  });
}

test("prune warns that a deleted topic's last backup keeps erased records of other topics", async (world) => {
  const { a } = world;
  await a.write("gone", ["x"]);
  await a.write("t", ["private"], "-z none");
  await a.kq(CREATE);
  await a.kq("topic delete gone --yes");
  await a.kq("topic purge t --all --yes");
  await a.kq(`${CREATE} --full`);
  match(
    (await world.kq(PRUNE)).stderr,
    /warning: backup .* including erased ones/,
  );
  ok(packsContain(world, "private"));
  equal((await world.kq(`${PRUNE} --forget-topic gone`)).stderr, "");
  ok(!packsContain(world, "private"));
});

test("prune does not prefer a newer backup of old data to the full backup", async (world) => {
  const { a, user: { host: { disk } } } = world;
  await a.write("t", ["x"]);
  await a.kq(CREATE);
  await a.kq(`${CREATE} --full`);
  // The next run overlaps the full one, and so does not see it.
  const manifest = `/b/backups/${disk.list("/b/backups").sort().at(-1)}`;
  disk.rename(manifest, "/manifest");
  disk.rename("/b/full", "/full");
  await a.kq(CREATE);
  disk.rename("/manifest", manifest);
  disk.rename("/full", "/b/full");
  const { exitCode, stderr } = await world.kq(`${PRUNE} --retry-timeout 1s`);
  match(
    stderr,
    /still has data from before the full backup .*: run kq backup create/,
  );
  equal(exitCode, 1);
  equal(disk.list("/b/backups").length, 3);
  await a.kq(CREATE);
  equal((await world.kq(PRUNE)).exitCode, 0);
  equal((await world.kq("consume t --backup /b")).stdout, "x\n");
});

test("no client auto-creates a topic while a restore replaces it", async ({ a }) => {
  await a.write("t", ["old"]);
  await a.kq(CREATE);
  const { cluster, autoCreation } = a.brokers[0].running.broker;
  let requestCount = 0;
  const stop = cluster.onChange(({ topics }) => {
    if (topics.has("t")) return;
    requestCount++;
    autoCreation.start(
      "t",
      { mayCreate: true, apiVersion: 12, isOwnClient: false },
      BROKER_ITSELF,
      () => true,
    );
  });
  const { exitCode, stderr } = await a.attempt(OVERWRITE);
  stop();
  ok(
    exitCode === 0 && requestCount > 0 && !stderr.includes("exists again"),
    stderr,
  );
  deepEqual(await a.read("t"), ["old"]);
  await a.kq("topic delete t --yes");
  await a.write("t", ["auto-created"]);
});

test("a restore deletes no topic that it could not create again", async (world) => {
  const { a } = world;
  await addUsers(a, "app");
  await a.write("t", ["old"]);
  await a.kq(CREATE);
  await a.kq("acl add app describe --cluster");
  await a.kq("acl add app all --topic t");
  const restore = () => world.kq(`${OVERWRITE} -t t ${login(a, "app")}`);
  // This user may not pause auto-creation.
  const load = a.write("t", values("v", 10), "--rate 2");
  match(
    (await restore()).stderr,
    /a producer is writing to t, .* no topic was deleted/,
  );
  await load;
  await a.kq("acl add app create --topic t --deny");
  match(
    (await restore()).stderr,
    /no topic was deleted: .* Create the topic t/,
  );
  equal((await a.read("t")).length, 11);
});

Deno.test("a backup of an unchanged cluster compares all partitions in one fetch", () =>
  withSites({}, async ({ a }) => {
    await a.kq("topic create t -p 20");
    await a.write("t", values("k", 200).map((key) => `${key}:v`), "-k :");
    await a.kq(CREATE);
    const fetchCount = () =>
      a.brokers[0].running.broker.metrics.requests.get("FetchConsumer")!.total
        .count;
    const before = fetchCount();
    await a.kq(CREATE);
    equal(fetchCount() - before, 1);
  }));

test("a restore and its dry run fail before the first write if a later step is denied", async (world) => {
  const { a, b } = world;
  await a.write("t", ["v"]);
  await a.kq("offset reset g --topic t --to-earliest --execute");
  await a.kq(CREATE);
  await addUsers(b, "app");
  const cases = [
    ["", "--topic t", "Alter"],
    ["", "--topic t", "AlterConfigs"],
    ["", "--group g", "Read"],
    ["--translate-offsets", "--topic t", "AlterConfigs"],
    ["--translate-offsets", "--group kq-restore", "Delete"],
  ];
  await b.kq(
    "acl add app all --topic * --group *",
  );
  for (const [flag, resource, operation] of cases) {
    const acl = `app ${operation} --deny ${resource}`;
    await b.kq(`acl add ${acl}`);
    for (const dryRun of ["--dry-run", ""]) {
      const { exitCode, stderr } = await world.kq(
        `backup restore --from /b -t t ${flag} ${dryRun} ${login(b, "app")}`,
      );
      match(stderr, new RegExp(`not authorized to ${operation} the`));
      equal(exitCode, 1);
    }
    equal((await b.attempt("topic describe t")).exitCode, 4);
    await b.kq(`acl remove ${acl} --yes`);
  }
});

test("a copy and its dry run fail before they create a target that they could not finish", async (world) => {
  const { a } = world;
  await a.kq("topic create t -c message.timestamp.type=LogAppendTime");
  await a.write("t", ["v"]);
  await addUsers(a, "app");
  await a.kq("acl add app all --topic c");
  for (const operation of ["Write", "AlterConfigs"]) {
    const acl = `app ${operation} --deny --topic c`;
    await a.kq(`acl add ${acl}`);
    for (const dryRun of ["--dry-run", ""]) {
      const { stderr } = await world.kq(
        `topic copy t c ${dryRun} ${login(a, "app")}`,
      );
      match(stderr, new RegExp(`not authorized to ${operation} the topic c`));
    }
    equal((await a.attempt("topic describe c")).exitCode, 4);
    await a.kq(`acl remove ${acl} --yes`);
  }
});
