// `kq backup` between two simulated clusters, with a directory as the location.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { commands } from "../mod.ts";
import { encodeUtf8 } from "../../core/platform/base/bytes.ts";
import { run } from "../../core/tools/cli/run.ts";
import { createAdmin } from "../../core/client/admin.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import {
  type MirrorWorld,
  type SimSite,
  values,
  withSites,
  type WorldOptions,
} from "../../core/testing/fixtures/mirror_world.ts";

const CREATE = "backup create --to /b";
const RESTORE = "backup restore --from /b";
const RECORDS = "-f %p:%o:%d:%k=%v:%h{%k=%v}\\n";

function test(
  name: string,
  body: (world: MirrorWorld) => Promise<void>,
  options: WorldOptions = {},
): void {
  Deno.test(name, () => withSites(options, body));
}

async function json(site: SimSite, line: string) {
  return JSON.parse((await site.kq(`${line} -o json`)).join("\n"));
}

/** Runs a command that needs no cluster. */
async function offline(world: MirrorWorld, line: string): Promise<string[]> {
  const { exitCode, stdout, stderr } = await world.kq(line);
  equal(exitCode, 0, `${line}: ${stderr}`);
  return stdout.split("\n").slice(0, -1);
}

async function fails(
  attempt: ReturnType<MirrorWorld["kq"]>,
  exitCode: number,
  message: RegExp,
): Promise<void> {
  const result = await attempt;
  match(result.stderr, message);
  equal(result.exitCode, exitCode);
}

async function records(site: SimSite, topic: string): Promise<string[]> {
  return (await site.read(topic, RECORDS)).sort();
}

function files({ user }: MirrorWorld, folder: string): string[] {
  if (user.host.disk.stat(`/b/${folder}`) === null) return [];
  return user.host.disk.list(`/b/${folder}`).map((name) =>
    `/b/${folder}/${name}`
  );
}

function write({ user }: MirrorWorld, path: string, text: string, at = 0) {
  const file = user.host.disk.open(path, "create");
  file.writeAt(encodeUtf8(text), at);
  file.close();
}

async function deleteRecords(
  { user, a }: MirrorWorld,
  topic: string,
  beforeOffset: number,
) {
  const admin = createAdmin(user.host, { "bootstrap.servers": a.bootstrap });
  const [{ error }] = await admin.deleteRecords([{
    topic,
    partition: 0,
    beforeOffset,
  }]);
  admin.close();
  equal(error, null);
}

function now({ user }: MirrorWorld): number {
  return user.host.clock.wallMs();
}

const SHARES = { "share.coordinator.state.topic.num.partitions": 1 };

const ACLS = {
  "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
  "super.users": "User:ANONYMOUS",
};

test(
  "a whole cluster comes back with its offsets, settings, groups and access",
  async (world) => {
    const { a, b } = world;
    await a.kq("topic create orders -p 2 -c retention.bytes=999999999");
    await a.kq("topic create empty");
    await a.kq("topic create gone");
    await a.write("orders", values("a", 20), "-p 0 -z gzip -H h=1");
    await a.write("orders", values("b", 5), "-p 1");
    await a.write("gone", values("g", 7));
    await deleteRecords(world, "orders", 4);
    await deleteRecords(world, "gone", 7);
    await a.kq("consume orders:0 --group billing --from-beginning -n 6");
    await (await a.begin("one", "orders", ["aborted"])).abortTransaction();
    await (await a.begin("two", "orders", ["committed"])).commitTransaction();
    await a.kq("user create alice --password-file -", "secret");
    await a.kq("quota set --user alice produce=1MB/s");
    await a.kq("acl add alice read --topic orders");
    const expected = await records(a, "orders");
    await a.begin("three", "orders", ["open"]);
    await fails(
      a.attempt(CREATE),
      0,
      /has password hashes and is not encrypted/,
    );
    await b.kq(RESTORE);
    deepEqual(await records(b, "orders"), expected);
    deepEqual(await b.kq("export"), await a.kq("export"));
    await b.write("gone", ["next"]);
    deepEqual(await b.read("gone", "-f %o\\n"), ["7"]);
    deepEqual(await b.kq("consume orders:0 --group billing -n 1"), ["a10"]);
    const password = ({ brokers }: SimSite) =>
      brokers[0].running.broker.cluster.clientEntity({ user: "alice" });
    deepEqual(await password(b), await password(a));
    await b.write("orders", ["new"], "-p 0");
    equal((await b.read("orders:0")).at(-1), "new");
  },
  { a: ACLS, b: ACLS },
);

test("a second backup uploads only what is new, and each can be restored", async (world) => {
  const { a, b } = world;
  await a.write("t", values("a", 100));
  const [first] = await json(a, CREATE);
  const packs = files(world, "data");
  const [second] = await json(a, CREATE);
  equal(second.uploadedBytes, 0);
  deepEqual([files(world, "data"), files(world, "running")], [packs, []]);
  await a.write("t", ["late"]);
  const [third] = await json(a, CREATE);
  ok(third.uploadedBytes > 0 && third.uploadedBytes < 100);
  deepEqual(
    await offline(world, "backup list --from /b -o name"),
    [first.id, second.id, third.id],
  );
  await b.kq(`${RESTORE} --backup-id ${first.id} --prefix old-`);
  await b.kq(RESTORE);
  deepEqual(await b.read("old-t"), values("a", 100));
  deepEqual(await records(b, "t"), await records(a, "t"));
});

test("a restore overwrites nothing by default", async (world) => {
  const { a } = world;
  await a.write("t", ["old"]);
  await a.write("u", ["u"]);
  await a.kq("consume t --group g --from-beginning -n 1");
  await a.kq(CREATE);
  await a.write("t", ["new"]);
  await a.kq("consume t --group g -n 1");
  await a.kq("topic delete u --yes");
  await fails(a.attempt(RESTORE), 3, /topic t already exists/);
  await fails(a.attempt(`${RESTORE} --overwrite`), 2, /Delete and replace t\?/);
  await fails(
    a.attempt(`${RESTORE} -t nope`),
    4,
    /no topic to restore matches "nope"/,
  );
  await fails(a.attempt(`${RESTORE} --rename t=u`), 2, /two topics/);
  await a.kq(`${RESTORE} --overwrite --dry-run`);
  deepEqual(await a.kq("topic list -o name"), ["t"]);
  await a.kq(`${RESTORE} -t t --rename t=t2`);
  deepEqual([await a.read("t"), await a.read("t2")], [["old", "new"], ["old"]]);
  await a.kq(`${RESTORE} --overwrite --yes`);
  await a.write("t", ["next"]);
  await world.sleep(10_000);
  deepEqual(await a.read("t"), ["old", "next"]);
  deepEqual(await a.kq("consume t --group g -n 1"), ["next"]);
});

test("translated offsets: committed records only, and groups resume at the same record", async (world) => {
  const { a, b } = world;
  await a.kq("topic create t -c message.timestamp.type=LogAppendTime");
  await a.write("t", values("a", 10), "-z zstd");
  await deleteRecords(world, "t", 3);
  await (await a.begin("x", "t", ["aborted"])).abortTransaction();
  await (await a.begin("x", "t", values("c", 3))).commitTransaction();
  await a.kq(
    "consume t --group g --from-beginning -n 8 --isolation-level read_committed",
  );
  await a.kq(CREATE);
  await b.kq(`${RESTORE} --translate-offsets`);
  deepEqual(await b.read("t", "-f %d=%v\\n"), await a.read("t", "-f %d=%v\\n"));
  deepEqual(await b.read("t", "-f %o\\n"), values("", 10));
  deepEqual(await b.kq("group list -o name"), ["g"]);
  deepEqual(await b.kq("consume t --group g -n 1"), ["c1"]);
  deepEqual(await b.kq("export"), await a.kq("export"));
});

test(
  "settings are adapted to a smaller cluster with other defaults",
  async (world) => {
    const { a, b } = world;
    await a.kq("topic create t -r 3 -c min.insync.replicas=2");
    await a.kq("topic create brief -c retention.ms=60000");
    await a.write("t", ["x"]);
    await a.write("brief", ["x"]);
    await a.kq(CREATE);
    b.machines[1].crash("kill");
    b.machines[2].crash("kill");
    await world.sleep(61_000);
    const { stderr, exitCode } = await b.attempt(`${RESTORE} --yes`);
    equal(exitCode, 0, stderr);
    match(stderr, /t: min.insync.replicas is lowered to 1/);
    match(stderr, /brief has records from before .* --config retention.ms=-1/);
    match((await b.kq("export")).join("\n"), /retention.ms: .?-1/);
    deepEqual(await b.read("t"), ["x"]);
  },
  {
    brokerCount: 3,
    a: { "log.retention.ms": -1 },
    b: { "offsets.topic.replication.factor": 1 },
  },
);

test("--until cuts by timestamp, but not through transactions", async (world) => {
  const { a, b } = world;
  const commit = async (value: string) =>
    await (await a.begin("x", "txn", [value])).commitTransaction();
  await a.write("plain", ["p0"]);
  await a.write("deleted", ["d0"]);
  await a.kq("topic create txn");
  await commit("t0");
  const earlyMs = now(world);
  await world.sleep(1000);
  await a.kq(CREATE);
  await commit("t1");
  const open = await a.begin("y", "txn", ["open then"]);
  await world.sleep(1000);
  const untilMs = now(world);
  // One batch with a record on each side of the time.
  await a.write(
    "plain",
    [`${untilMs} p1`, `${untilMs + 1} p2`],
    "-f %d\\x20%v\\n",
  );
  await world.sleep(1000);
  await open.commitTransaction();
  await a.write("later", ["l"]);
  await a.kq("topic delete deleted --yes");
  await a.kq(CREATE);
  const { stderr } = await b.attempt(`${RESTORE} --until ${untilMs}`);
  match(stderr, /txn ends at the backup of .* transactions/);
  deepEqual(await b.kq("topic list -o name"), ["deleted", "plain", "txn"]);
  deepEqual([await b.read("plain"), await b.read("txn")], [["p0", "p1"], [
    "t0",
  ]]);
  for (const flags of ["--prefix k.", "--prefix t. --translate-offsets"]) {
    await b.kq(
      `${RESTORE} --until ${untilMs} --allow-torn-transactions ${flags}`,
    );
    deepEqual(await b.read(`${flags.split(" ")[1]}txn`), ["t0", "t1"]);
  }
  await fails(
    b.attempt(`${RESTORE} --until ${earlyMs} --prefix e.`),
    3,
    /no backup is that old/,
  );
});

test("consume and sql read a backup without a broker", async (world) => {
  const { a } = world;
  await a.kq("topic create t -p 2");
  await a.write("t", ['{"n":1}', '{"n":2}'], "-p 0");
  await world.sleep(1000);
  const middleMs = now(world);
  await a.write("t", ['{"n":3}'], "-p 1");
  await (await a.begin("x", "t", ['{"n":40}'])).abortTransaction();
  await a.begin("x", "t", ['{"n":500}']);
  await a.kq(CREATE);
  a.kill();
  const consume = async (flags: string) =>
    (await offline(world, `consume t --backup /b ${flags}`)).sort().join("");
  equal(await consume(""), '{"n":1}{"n":2}{"n":3}');
  equal(await consume(`-s @${middleMs}`), '{"n":3}');
  equal(await consume("-p 0 -s 1"), '{"n":2}');
  match(await consume("--isolation-level read_uncommitted"), /40.*500/);
  deepEqual(
    await offline(world, "sql --backup /b -o csv select sum(n) as s from t"),
    ["S", "6"],
  );
  await fails(world.kq("consume u --backup /b"), 4, /u/);
  await fails(
    world.kq("consume t --backup /none"),
    4,
    /has no complete backup/,
  );
  await fails(
    world.kq("consume t --backup /b --group g"),
    2,
    /can only be read/,
  );
  await fails(world.kq("consume t --key-file k"), 2, /needs --backup/);
});

test("encrypted backups show nothing, and need their key", async (world) => {
  const { a, b } = world;
  write(world, "/key", `${"k".repeat(32)}\n`);
  write(world, "/same", "k".repeat(32));
  write(world, "/other", "o".repeat(32));
  write(world, "/short", "secret");
  await a.write("t", ["confidential"]);
  await fails(a.attempt(`${CREATE} --key-file /short`), 2, /at least 32/);
  await a.kq(`${CREATE} --key-file /key`);
  const [pack] = files(world, "data");
  ok(
    !new TextDecoder().decode(world.user.host.readFile(pack)).includes(
      "confidential",
    ),
  );
  await fails(a.attempt(CREATE), 2, /are encrypted: specify --key-file/);
  await fails(
    b.attempt(`${RESTORE} --key-file /other`),
    2,
    /encrypted with key/,
  );
  await b.kq(`${RESTORE} --key-file /same`);
  deepEqual(await b.read("t"), ["confidential"]);
  await a.kq("backup create --to /plain");
  await fails(
    world.kq("backup list --from /plain --key-file /key"),
    2,
    /not encrypted/,
  );
});

const CORRUPTIONS: Record<string, (world: MirrorWorld, path: string) => void> =
  {
    "is missing": ({ user }, path) => user.host.disk.remove(path),
    "is truncated": ({ user }, path) =>
      user.host.disk.open(path, "write").truncate(30),
    // The base offset, which the batch's own checksum does not cover.
    "has a wrong checksum": (world, path) => write(world, path, "x", 7),
  };

for (const [problem, corrupt] of Object.entries(CORRUPTIONS)) {
  test(`a pack that ${problem} is reported, and earlier backups stay usable`, async (world) => {
    const { a, b } = world;
    await a.write("t", ["first"]);
    const [{ id }] = await json(a, CREATE);
    const known = files(world, "data");
    await a.write("t", ["second"]);
    await a.kq(CREATE);
    corrupt(world, files(world, "data").find((path) => !known.includes(path))!);
    const message = new RegExp(`data/\\S+ in /b ${problem}`);
    await fails(world.kq("backup verify --from /b"), 1, message);
    await fails(world.kq("consume t --backup /b"), 1, message);
    await fails(b.attempt(RESTORE), 1, message);
    await fails(b.attempt("produce t", "x\n"), 1, /is being restored/);
    for (const check of ["cluster health", "doctor --only restores"]) {
      const { exitCode, stdout } = await b.attempt(check);
      match(
        stdout,
        /restore of backup \S+ is unfinished, so records are missing from t/,
      );
      equal(exitCode, 1);
    }
    await offline(world, `backup verify --from /b --backup-id ${id}`);
    await fails(
      b.attempt(`${RESTORE} --backup-id ${id}`),
      3,
      /another, unfinished restore/,
    );
    await b.kq(`${RESTORE} --backup-id ${id} --overwrite --yes`);
    deepEqual(await b.read("t"), ["first"]);
    await a.kq(`${CREATE} --full`);
    deepEqual(await offline(world, "consume t --backup /b"), [
      "first",
      "second",
    ]);
  });
}

for (const problem of ["is missing", "is truncated"]) {
  test(`a backup does not reuse a pack that ${problem}`, async (world) => {
    const { a } = world;
    await a.write("t", ["v0"]);
    await a.kq(CREATE);
    const [oldest] = files(world, "data");
    // The oldest extent moves into an index page.
    for (const value of values("v", 18).slice(1)) {
      await a.write("t", [value]);
      await a.kq(CREATE);
    }
    CORRUPTIONS[problem](world, oldest);
    await fails(
      a.attempt(CREATE),
      0,
      RegExp(`t-0 is uploaded again.*${problem}`),
    );
    deepEqual(await offline(world, "consume t --backup /b"), values("v", 18));
    equal((await json(a, CREATE))[0].uploadedBytes, 0);
  });
}

test("--overwrite deletes no topic for a restore that cannot succeed", async (world) => {
  const { a } = world;
  await a.write("t", ["kept"]);
  await a.kq(CREATE);
  const overwrite = `${RESTORE} --overwrite --yes`;
  await fails(
    a.attempt(`${overwrite} -c retention.ms=x`),
    1,
    /cannot create topic t: .*retention.ms/,
  );
  await fails(a.attempt(`${overwrite} -r 3`), 1, /cannot create topic t: /);
  await fails(
    a.attempt(`${RESTORE} --prefix p -r 3 --dry-run`),
    1,
    /cannot create topic pt: /,
  );
  write(world, files(world, "data")[0], "x", 7);
  await fails(a.attempt(overwrite), 1, /wrong checksum/);
  deepEqual(await a.kq("topic list -o name"), ["t"]);
  deepEqual(await a.read("t"), ["kept"]);
});

test("records that are older than schema validation are restored", async ({ a, b }) => {
  await a.write("t", ["no schema"]);
  await a.kq("config set topic t confluent.value.schema.validation=true");
  await a.kq(CREATE);
  for (const flags of ["", "--translate-offsets --overwrite --yes"]) {
    await b.kq(`${RESTORE} ${flags}`);
    deepEqual(await b.read("t"), ["no schema"]);
    deepEqual(await b.kq("export"), await a.kq("export"));
  }
});

for (
  const [later, advised] of [
    ["max.message.bytes=100", /max.message.bytes=\d+/],
    ["cleanup.policy=compact", /cleanup.policy=delete/],
  ] as const
) {
  test(`a translated restore that ${later} stops resumes with --config`, async ({ a, b }) => {
    const value = "x".repeat(200), restore = `${RESTORE} --translate-offsets`;
    await a.write("t", [value]);
    await a.kq(`config set topic t ${later} --yes`);
    await a.kq(CREATE);
    const { stderr } = await b.attempt(restore);
    match(stderr, advised);
    await b.kq(`${restore} --config ${advised.exec(stderr)![0]}`);
    deepEqual(await b.read("t"), [value]);
  });
}

test("a restore's --config takes units", async ({ a, b }) => {
  await a.write("t", ["x"]);
  await a.kq(CREATE);
  await b.kq(`${RESTORE} --config retention.ms=30d`);
  match(
    JSON.stringify(await b.kq("config get topic t retention.ms")),
    /2592000000/,
  );
});

test("group settings are restored, and replaced only with --overwrite", async ({ a, b }) => {
  const limit = "share.delivery.count.limit";
  const settings = async (site: SimSite) =>
    (await site.kq("config get group g -o csv")).join("\n");
  await a.write("t", ["x"]);
  await a.kq(`config set group g ${limit}=8 share.auto.offset.reset=earliest`);
  await a.kq(CREATE);
  await b.kq(`config set group g ${limit}=3`);
  const before = await settings(b);
  await b.kq(`${RESTORE} --prefix p`);
  equal(await settings(b), before);
  await b.kq(RESTORE);
  match(await settings(b), /reset,earliest/);
  match(await settings(b), /limit,3/);
  await b.kq(`${RESTORE} --overwrite --yes`);
  equal(await settings(b), await settings(a));
});

test("without an authorizer, a backup has no passwords, and reports that", async ({ a, b }) => {
  await a.kq("user create alice --password-file -", "secret");
  await fails(
    a.attempt(CREATE),
    0,
    /no passwords: .* an authorizer, and a principal in super.users/,
  );
  await fails(b.attempt(RESTORE), 0, /create these users again: alice/);
});

test(
  "share groups resume at their start offsets, kept or translated",
  async ({ a, b }) => {
    await (await a.begin("one", "t", ["aborted"])).abortTransaction();
    await a.write("t", values("v", 5));
    await a.kq("config set group g share.isolation.level=read_committed");
    await a.kq("consume t --share --group g --from-beginning -n 3");
    await a.kq(CREATE);
    await b.kq(RESTORE);
    deepEqual(await b.kq("consume t --share --group g -n 2"), ["v3", "v4"]);
    await b.kq(`${RESTORE} --prefix p --translate-offsets`);
    deepEqual(await b.kq("consume pt --share --group g -n 2"), ["v3", "v4"]);
    await b.kq("group delete g --yes");
    await b.kq("consume t --group g --from-beginning -n 1");
    await fails(
      b.attempt(`${RESTORE} --prefix q`),
      3,
      /is a consumer group here, but not in the backup/,
    );
  },
  { a: SHARES, b: SHARES },
);

test("a corrupt or newer manifest is an error, not an older state", async (world) => {
  const { a, b } = world;
  await a.write("t", ["x"]);
  const [{ id }] = await json(a, CREATE);
  await a.write("t", ["y"]);
  await a.kq(CREATE);
  const newest = files(world, "backups")[1];
  write(world, newest, "????", 60);
  await fails(
    b.attempt(RESTORE),
    1,
    RegExp(`altered: --backup-id ${id} selects`),
  );
  await b.kq(`${RESTORE} --backup-id ${id}`);
  deepEqual(await b.read("t"), ["x"]);
  await fails(world.kq("backup list --from /b"), 1, /is truncated or altered/);
  await fails(
    world.kq("backup prune --from /b --keep-last 1 --yes"),
    1,
    /altered, .* repair or delete that object and prune again/,
  );
  equal(files(world, "backups").length, 2);
  await fails(
    a.attempt(CREATE),
    0,
    /altered, so the new backup does not build on it/,
  );
  await offline(world, "backup prune --from /b --keep-last 1 --yes");
  deepEqual(await offline(world, "consume t --backup /b"), ["x", "y"]);
  await fails(
    world.kq("consume u --backup /b"),
    4,
    /in the backup \(kq backup list --topics/,
  );
  write(world, files(world, "backups")[0], "kq-backup 4 ");
  await fails(a.attempt(CREATE), 1, /has backup format 4, .* upgrade kq/);
  await fails(b.attempt(RESTORE), 1, /has backup format 4, .* upgrade kq/);
});

test("a recreated topic and a new cluster never continue old data", async (world) => {
  const { a } = world;
  await a.write("t", values("old", 3));
  const [{ id }] = await json(a, CREATE);
  await a.kq("topic delete t --yes");
  await a.kq("topic create t");
  await a.write("t", values("new", 5));
  await a.kq(CREATE);
  deepEqual(await offline(world, "consume t --backup /b"), values("new", 5));
  deepEqual(
    await offline(world, `consume t --backup /b --backup-id ${id}`),
    values("old", 3),
  );
  await fails(
    world.b.attempt(CREATE),
    3,
    /has backups of cluster .* --new-cluster/,
  );
  await world.b.kq(`${CREATE} --new-cluster`);
});

test(
  "after an unclean election, the backup follows the new log and warns",
  async (world) => {
    const { a } = world;
    await a.kq(
      "topic create t --replica-assignment 1:2 -c unclean.leader.election.enable=true",
    );
    await a.write("t", ["common"]);
    await a.kq(CREATE);
    a.machines[1].crash("kill");
    await world.sleep(15_000);
    await a.write("t", ["lost"]);
    const [{ id }] = await json(a, CREATE);
    a.machines[0].crash("kill");
    await a.start([1]);
    await world.sleep(15_000);
    await a.write("t", ["new0", "new1"]);
    await fails(a.attempt(CREATE), 0, /t-0 has lost or replaced records/);
    deepEqual(await offline(world, "consume t --backup /b"), [
      "common",
      "new0",
      "new1",
    ]);
    deepEqual(await offline(world, `consume t --backup /b --backup-id ${id}`), [
      "common",
      "lost",
    ]);
  },
  { brokerCount: 3 },
);

test("a tombstone that expired between two backups does not bring its key back", async (world) => {
  const { a, b } = world;
  const keyed = "-f %k=%v\\n";
  await a.kq(
    "topic create t -c cleanup.policy=compact -c delete.retention.ms=1000",
  );
  await a.write("t", ["a=1", "b=1"], keyed);
  await a.kq(CREATE);
  await a.write("t", ["a="], `${keyed} -Z`);
  await a.write("t", ["b=2"], keyed);
  for (let pass = 0; pass < 2; pass++) {
    await a.kq("compact t");
    await world.sleep(20_000);
  }
  deepEqual(await a.read("t", keyed), ["b=2"]);
  await a.kq(CREATE);
  await b.kq(RESTORE);
  deepEqual(await records(b, "t"), await records(a, "t"));
});

test("a restored cluster can be backed up and restored again", async ({ a, b }) => {
  await a.kq("topic create t");
  await (await a.begin("x", "t", ["one"])).commitTransaction();
  await a.begin("x", "t", ["open"]);
  await a.kq(CREATE);
  await b.kq(RESTORE);
  await (await b.begin("x", "t", ["two"])).commitTransaction();
  await b.begin("y", "t", ["open"]);
  await b.kq("backup create --to /c");
  await a.kq("backup restore --from /c --prefix again-");
  await a.write("again-t", ["three"]);
  deepEqual(await a.read("again-t"), ["one", "two", "three"]);
});

test("--follow writes a backup for every change, and prune keeps what is needed", async (world) => {
  const { a } = world;
  await a.write("t", ["v0"]);
  const { process, ended } = follow(world);
  // More extents than an index holds without pages.
  for (const value of values("v", 40).slice(1)) {
    await world.sleep(1500);
    await a.write("t", [value]);
  }
  await world.sleep(10_000);
  equal(files(world, "backups").length, 40);
  deepEqual(await offline(world, "consume t --backup /b"), values("v", 40));
  await deleteRecords(world, "t", 20);
  await world.sleep(3000);
  process.signal("SIGTERM");
  equal(await ended, 0, process.stderr);
  const prune = "backup prune --from /b --keep-last 1";
  await fails(world.kq(prune), 2, /Delete 40 of 41 backups/);
  await offline(world, `${prune} --dry-run`);
  equal(files(world, "data").length, 41);
  await offline(world, `${prune} --yes`);
  equal(files(world, "backups").length, 1);
  await offline(world, "backup verify --from /b --all");
  deepEqual(
    await offline(world, "consume t --backup /b"),
    values("v", 40).slice(20),
  );
});

test("a new cluster restores from tiered storage", async (world) => {
  const { a, b } = world;
  await a.kq(
    "topic create t -c remote.storage.enable=true -c segment.ms=1000 -c local.retention.ms=1000",
  );
  await a.write("t", values("v", 5));
  await (await a.begin("x", "t", ["aborted"])).abortTransaction();
  await (await a.begin("x", "t", ["committed"])).commitTransaction();
  await world.sleep(5000);
  await a.write("t", ["last"]);
  await world.sleep(60_000);
  const expected = await records(a, "t");
  const { disk } = a.machines[0].host;
  const restore = async (expectedCode: number, ...flags: string[]) => {
    const process = new FakeProcess();
    const exitCode = await run(
      ["backup", "restore", "--from", "/remote", "-b", b.bootstrap, ...flags],
      { host: { ...world.user.host, disk }, process, table: commands },
    );
    equal(exitCode, expectedCode, process.stderr);
    return process.stderr;
  };
  match(
    await restore(4, "--until", "2020-01-01T00:00:00Z"),
    /only tiered storage: .* omit --until/,
  );
  const stderr = await restore(0);
  match(stderr, /is tiered storage, not a backup/);
  match(stderr, /remote.storage.enable=true is left out/);
  deepEqual(await records(b, "t"), expected);
}, {
  a: {
    "remote.log.storage.url": "/remote",
    "remote.log.manager.task.interval.ms": 500,
    "log.retention.check.interval.ms": 1000,
  },
});

test("a reinstalled cluster with the same id does not bury the backups", async (world) => {
  const { a } = world;
  await a.write("orders", values("v", 3));
  const [{ id, clusterId }] = await json(a, CREATE);
  await a.reinstall(clusterId);
  await a.write("orders", ["first"]);
  await fails(
    a.attempt(CREATE),
    3,
    /last written by another cluster.* --new-cluster/,
  );
  match(
    (await a.attempt("doctor --only restores --backup /b")).stdout,
    /another cluster/,
  );
  await a.kq(`${CREATE} --new-cluster --dry-run`);
  deepEqual(await offline(world, "backup list --from /b -o name"), [id]);
  await a.kq(`${CREATE} --new-cluster`);
  await a.kq(CREATE);
  const prune = "backup prune --from /b --keep-last 1 --yes";
  await fails(
    world.kq(prune),
    0,
    RegExp(`keeping ${id}, the last backup of orders`),
  );
  deepEqual(
    await offline(world, `consume orders --backup /b --backup-id ${id}`),
    values("v", 3),
  );
  await fails(
    world.kq(`${prune} --forget-topic ordres`),
    4,
    /ordres matches no topic/,
  );
  await fails(
    world.kq(`${prune} --forget-topic tmp-.*`),
    0,
    /warning: .* matches no topic/,
  );
  await offline(world, `${prune} --forget-topic orders`);
  equal(files(world, "backups").length, 1);
});

test("an empty mount point is not taken for a new location", async (world) => {
  const { a, user: { host: { disk } } } = world;
  await a.write("t", ["x"]);
  await a.kq(CREATE);
  disk.rename("/b", "/unmounted");
  await fails(a.attempt(CREATE), 3, /is empty, although .* --new-location/);
  equal(disk.stat("/b"), null);
  match(
    (await world.kq("doctor --backup /b")).stdout,
    /has no complete backup/,
  );
  await a.kq(`${CREATE} --new-location`);
  await offline(world, "doctor --backup /b");
});

function follow(world: MirrorWorld, flags = "") {
  const process = new FakeProcess();
  const words =
    `${CREATE} --follow --interval 1s -b ${world.a.bootstrap} ${flags}`.trim()
      .split(" ");
  return {
    process,
    ended: run(words, { host: world.user.host, process, table: commands }),
  };
}

test("--follow reports a missing mount at once, and also while nothing changes", async (world) => {
  const { a, user: { host: { disk } } } = world;
  await a.write("t", ["x"]);
  const { process, ended } = follow(world);
  const reportCount = () =>
    process.stderr.split("is a mount missing").length - 1;
  await world.sleep(3000);
  disk.rename("/b", "/unmounted");
  await a.write("t", ["y"]);
  await world.sleep(1500);
  equal(reportCount(), 1);
  disk.rename("/unmounted", "/b");
  await world.sleep(5000);
  disk.rename("/b", "/unmounted");
  // One minute to notice it, and one in which the log drops the repeated line.
  await world.sleep(130_000);
  equal(reportCount(), 2);
  disk.rename("/unmounted", "/b");
  process.signal("SIGTERM");
  equal(await ended, 0);
  deepEqual(await offline(world, "consume t --backup /b"), ["x", "y"]);
});

test("a new location inside another one is recognized", async ({ a }) => {
  await a.write("t", ["x"]);
  await a.kq(CREATE);
  await fails(
    a.attempt(`${CREATE}/data/new`),
    3,
    /inside the backup location \/b:/,
  );
  await fails(a.attempt(`${CREATE}/other`), 0, /warning: \/b\/other is inside/);
  equal((await a.attempt(`${CREATE}/other`)).stderr.includes("inside"), false);
});

test("--until before every record restores nothing", async ({ a, b }) => {
  await a.write("t", ["x"]);
  await a.kq(CREATE);
  await fails(
    b.attempt(`${RESTORE} --until -2h`),
    4,
    /no record of t that is as old as/,
  );
  deepEqual(await b.kq("topic list -o name"), []);
});

test("the old cluster's --follow ends when another cluster takes the location", async (world) => {
  const { a, b } = world;
  await a.write("t", ["old"]);
  const { process, ended } = follow(world);
  await world.sleep(3000);
  await b.write("t", ["new"]);
  await b.kq(`${CREATE} --new-cluster`);
  await a.write("t", ["late"]);
  equal(await ended, 3);
  match(process.stderr, /last written by another cluster/);
  deepEqual(await offline(world, "consume t --backup /b"), ["new"]);
});

test("--follow waits for a cluster that is down, and reports the backup's age", async (world) => {
  const { a, user: { host } } = world;
  await a.write("t", ["x"]);
  a.kill();
  const { process, ended } = follow(world, "--metrics user:9400");
  const age = async () => {
    const connection = await host.net.connect({ host: "user", port: 9400 });
    await connection.write(
      encodeUtf8(
        "GET /metrics HTTP/1.1\r\nhost: user:9400\r\nconnection: close\r\n\r\n",
      ),
    );
    let text = "";
    for (
      let bytes = new Uint8Array(4096), count;
      (count = await connection.read(bytes));
    ) {
      text += new TextDecoder().decode(bytes.subarray(0, count));
    }
    return Number(/^kq_backup_age_seconds (.*)/m.exec(text)![1]);
  };
  await world.sleep(200_000);
  ok(await age() >= 200);
  await a.start();
  await world.sleep(30_000);
  ok(await age() < 3);
  process.signal("SIGTERM");
  equal(await ended, 0, process.stderr);
  deepEqual(await offline(world, "consume t --backup /b"), ["x"]);
});

test("prune rewrites a pack that is mostly dead, beside a restore of an expired backup", async (world) => {
  const { a, b } = world;
  const secret = "deleted".repeat(500),
    prune = "backup prune --from /b --keep-last 1 --yes";
  await a.write("audit", ["kept"]);
  await a.write("clicks", [secret]);
  const [{ id }] = await json(a, CREATE);
  await deleteRecords(world, "clicks", 1);
  await a.kq(CREATE);
  const restoring = b.kq(`${RESTORE} --backup-id ${id} --rate 1KiB/s`);
  await world.sleep(1000);
  await fails(world.kq(prune), 0, /which a restore is reading/);
  await restoring;
  deepEqual(await b.read("clicks"), [secret]);
  await offline(world, prune);
  deepEqual(files(world, "data"), []);
  ok(world.user.host.readFile(files(world, "moved")[0]).length < 100);
  await a.write("audit", ["more"]);
  ok((await json(a, CREATE))[0].uploadedBytes < 100);
  deepEqual(await offline(world, "consume audit --backup /b"), [
    "kept",
    "more",
  ]);
});

test("a dry run names the backup and all that differs", async (world) => {
  const { a, b } = world;
  await a.write("t", ["x"]);
  await a.write("gone", ["x"]);
  const [first] = await json(a, CREATE);
  await a.kq("topic delete gone --yes");
  const [{ id }] = await json(a, CREATE);
  const { stderr } = await b.attempt(
    `${RESTORE} --dry-run -c retention.ms=-1 --until ${now(world) + 1e9}`,
  );
  match(stderr, RegExp(`reading backup ${id}`));
  match(stderr, /nothing between then and .* is restored/);
  match(stderr, /t: retention.ms is -1, and was 604800000/);
  await fails(
    b.attempt(`${RESTORE} -t gone`),
    4,
    RegExp(`lacks gone: .* --backup-id ${first.id}`),
  );
});

test("--overwrite wins against a client that auto-creates the topic", async (world) => {
  const { a } = world;
  await a.kq("topic create t -p 3");
  await a.write("t", ["old"]);
  await a.kq(CREATE);
  const { cluster } = a.brokers[0].running.broker;
  let lostCount = 0;
  cluster.onChange(({ topics }) => {
    if (topics.has("t") || lostCount >= 2) return;
    lostCount++;
    cluster.createTopic({ name: "t", partitionCount: 1, replicationFactor: 1 })
      .catch(() => {});
  });
  await fails(a.attempt(`${RESTORE} --overwrite --yes`), 0, /exists again/);
  deepEqual(await a.read("t"), ["old"]);
});

for (const flag of ["", " --translate-offsets"]) {
  test(`a backup that was taken during a restore${flag} does not replace its source`, async (world) => {
    const { a, user: { host: { disk } } } = world;
    await a.write("t", ["x", "y"]);
    const [{ id }] = await json(a, CREATE);
    const overwrite = `${RESTORE} --overwrite --yes${flag}`;
    await a.kq("topic delete t --yes");
    disk.rename("/b/data", "/hidden");
    await fails(a.attempt(overwrite), 1, /the restore is unfinished/);
    disk.rename("/hidden", "/b/data");
    await fails(a.attempt(CREATE), 0, /records are missing from t/);
    await fails(
      a.attempt(overwrite),
      3,
      RegExp(`only a part of t, .* with --backup-id ${id}`),
    );
    await a.kq(`${overwrite} --backup-id ${id}`);
    await a.kq(CREATE);
    await a.kq(overwrite);
    deepEqual(await a.read("t"), ["x", "y"]);
  });
}

test("a registry's unused topic does not stop a restore", async ({ a, b }) => {
  await a.kq("topic create _schemas");
  await a.write("_schemas", ["schema"]);
  await a.kq(CREATE);
  await b.kq("topic create _schemas");
  await b.kq(RESTORE);
  deepEqual(await b.read("_schemas"), ["schema"]);
});

test(
  "a tiered topic that is larger than the disk is restored as it is tiered",
  async (world) => {
    const { a, b } = world;
    const lines = values("x".repeat(100_000), 30);
    for (const line of lines) await a.write("t", [line]);
    await a.kq(CREATE);
    const { broker } = b.brokers[0].running, { disk } = b.machines[0].host;
    const { space } = disk;
    // The store is on the same simulated disk, so only the reported size can be small.
    disk.space = (path) => ({
      ...space.call(disk, path),
      freeBytes: 1_000_000,
      totalBytes: 2_000_000,
    });
    await fails(
      b.attempt(`${RESTORE} -c remote.storage.enable=true`),
      0,
      /as fast as they are copied/,
    );
    equal(broker.partitions.get("t", 0).log!.logStartOffset, 30);
    equal(
      broker.cluster.image.topics.get("t")!.config.has("local.retention.ms"),
      false,
    );
    deepEqual(await b.read("t"), lines);
  },
  {
    b: {
      "log.dirs.min.free.bytes": 0,
      "remote.log.storage.url": "/remote",
      "remote.log.manager.task.interval.ms": 500,
    },
  },
);

test(
  "users and quotas are replaced only with --overwrite",
  async ({ a, b }) => {
    for (const [site, rate] of [[a, 1], [b, 2]] as const) {
      await site.kq("user create alice --password-file -", `secret${rate}`);
      await site.kq(`quota set --user alice produce=${rate}MB/s`);
    }
    const alice = ({ brokers }: SimSite) =>
      brokers[0].running.broker.cluster.clientEntity({ user: "alice" });
    const before = await alice(b);
    await a.write("t", ["x"]);
    await a.kq(CREATE);
    await b.kq(RESTORE);
    deepEqual(await alice(b), before);
    await b.kq(`${RESTORE} --overwrite --force`);
    deepEqual(await alice(b), await alice(a));
  },
  { a: ACLS, b: ACLS },
);

test("a restore adds the quotas that a user lacks, and keeps the others", async ({ a, b }) => {
  await a.kq("quota set --user alice produce=1MB/s consume=3MB/s");
  await b.kq("quota set --user alice produce=2MB/s");
  await a.write("t", ["x"]);
  await a.kq(CREATE);
  await b.kq(RESTORE);
  const rows = await b.kq("quota list -o ndjson");
  deepEqual(
    rows.map((row) => JSON.parse(row)).map(({ quota, value }) =>
      `${quota}=${value}`
    ).sort(),
    ["consumer_byte_rate=3000000", "producer_byte_rate=2000000"],
  );
});

test("--follow uploads a partition again if an increment is corrupt when it is merged", async (world) => {
  const { a } = world;
  await a.write("t", ["x"]);
  const { process, ended } = follow(world);
  await world.sleep(2000);
  write(world, files(world, "data")[0], "altered", 20);
  for (const value of ["y", "z"]) {
    await a.write("t", [value]);
    await world.sleep(65_000);
  }
  process.signal("SIGTERM");
  equal(await ended, 0);
  match(process.stderr, /t-0 is uploaded again/);
  deepEqual(await offline(world, "consume t --backup /b"), ["x", "y", "z"]);
});

test(
  "brokers that are replaced one by one between backups are the same cluster",
  async (world) => {
    const { a } = world;
    const moveToCopy = async (...indexes: number[]) => {
      for (const index of indexes) {
        await a.brokers[index].stop();
        a.machines[index].copyDisk();
      }
      await a.start(indexes);
      await world.sleep(10_000);
    };
    await a.write("t", ["x"]);
    await a.kq(CREATE);
    for (const index of [0, 1, 0, 1]) await moveToCopy(index);
    await a.kq(CREATE);
    await moveToCopy(0, 1);
    for (const index of [0, 1]) {
      await fails(a.attempt(CREATE), 3, /is a clone or has been moved/);
      await moveToCopy(index);
    }
  },
  { brokerCount: 2 },
);

test("--until names an older record that it leaves out", async (world) => {
  const { a, b } = world;
  await a.kq("topic create skewed ordered");
  await a.kq(CREATE);
  await world.sleep(1000);
  const untilMs = now(world);
  const write = (topic: string, shiftsMs: number[]) =>
    a.write(
      topic,
      shiftsMs.map((ms) => `${untilMs + ms} v`),
      "-f %d\\x20%v\\n",
    );
  await write("skewed", [-2, 600_000, 1, 0]);
  await write("ordered", [-2, 0, 1, 600_000]);
  await world.sleep(1000);
  await a.kq(CREATE);
  const { stderr } = await b.attempt(`${RESTORE} --until ${untilMs}`);
  match(stderr, /warning: skewed-0 .* offset 1 is after .* from offset 3 /);
  ok(!stderr.includes("ordered-0"), stderr);
  deepEqual(await b.read("skewed"), ["v"]);
});
