// The everyday commands do what the operator meant: patterns, previews, units and hints.

import { deepEqual, doesNotMatch, equal, match, ok } from "node:assert/strict";
import * as fc from "fast-check";
import { didYouMean } from "../core/platform/config/did_you_mean.ts";
import { FakeProcess } from "../core/testing/fakes/fake_process.ts";
import { TestBroker } from "../core/testing/fixtures/broker_fixture.ts";
import { CommandCluster } from "../core/testing/scenarios/commands/world.ts";
import {
  withoutUnit,
  withUnit,
} from "../core/tools/cli/expressions/setting_units.ts";
import { run } from "../core/tools/cli/run.ts";
import { commands } from "./mod.ts";

function test(
  name: string,
  body: (cluster: CommandCluster) => Promise<void>,
): void {
  Deno.test(name, () => CommandCluster.run(body));
}

/** Runs a command line without the connection flags that the cluster would add. */
async function typed(
  { terminal: { host } }: CommandCluster,
  line: string,
): Promise<string> {
  const process = new FakeProcess({ stdin: "a\n", stdoutIsTerminal: true });
  process.stderrIsTerminal = true;
  await run(line.split(" "), { host, process, table: commands });
  return process.stdout + process.stderr;
}

test("a pattern changes internal topics only on request", async (cluster) => {
  await cluster.fill("test-consumer");
  const internal = () => cluster.kq("topic list -r _.*");
  const before = await internal();
  equal(await cluster.kq("topic alter -r .* -p 5 -o name"), "test-consumer\n");
  equal(
    await cluster.kq("topic delete -r .*consumer.* --yes -o name"),
    "test-consumer\n",
  );
  await cluster.kq("topic create __scratch-1 __tmp-1");
  equal((await cluster.attempt("topic delete -r .* --yes")).exitCode, 4);
  await cluster.kq("kafka-topics.sh --delete --topic __tmp-.*");
  equal(
    await cluster.kq("topic delete -r __.* --yes -o name"),
    "__scratch-1\n",
  );
  await cluster.kq("kafka-topics.sh --delete --topic .* --if-exists");
  equal(await internal(), before);
  equal(
    await cluster.kq(
      "topic delete -r .*consumer.* --internal --dry-run -o name",
    ),
    "__consumer_offsets\n",
  );
});

test("prompts and dry runs name the records and their readers", async (cluster) => {
  await cluster.fill("t");
  await cluster.kq("offset seek g t 1 --execute");
  cluster.writeFile("/u.yaml", "topics: [{name: u}]");
  await cluster.kq("backup create --to /b");
  await cluster.sleep(2000);
  await cluster.kq("backup create --to /b --full");
  const [oldest] = (await cluster.kq("backup list --from /b -o name")).trim()
    .split("\n").sort();
  for (
    const [line, text] of [
      ["apply /u.yaml --prune", "t (9 records; read by g)"],
      [
        "backup restore --from /b -t t --overwrite",
        "t (9 records; read by g)",
      ],
      ["backup prune --from /b --keep-last 1", `backup ${oldest}`],
      ["topic delete t", "t (9 records; read by g)"],
      ["topic purge t:0,1 --before 2", "t (4 records; read by g)"],
      ["group delete g", "group g (offsets in t; lag 6)"],
    ]
  ) {
    for (const flag of ["", " --dry-run"]) {
      const process = new FakeProcess({ stdin: "n\n", stdinIsTerminal: true });
      const { stderr } = await cluster.attempt(line + flag, { process });
      ok(stderr.includes(text), stderr);
    }
  }
  await cluster.kq("topic delete t --yes");
  await cluster.sleep(2000);
  await cluster.kq("backup create --to /b");
  match(
    (await cluster.attempt(
      "backup prune --from /b --keep-last 1 --forget-topic t --dry-run",
    )).stderr,
    /would delete 2 backups, from \S+ to \S+\n.* the last backup of topic t /,
  );
});

test("a dry run fails as the command does", async (cluster) => {
  await cluster.fill("t");
  await cluster.fill("table", undefined, " -c cleanup.policy=compact");
  await cluster.kq("offset seek g t 1 --execute");
  cluster.writeFile(
    "/typo.json",
    '{"partitions": [{"topic": "typo", "partition": 0, "offset": 1}]}',
  );
  const stop = cluster.startInBackground("consume t -g g");
  await cluster.sleep(3000);
  const found: string[] = [];
  for (
    const line of [
      "topic purge --offset-json-file /typo.json --yes",
      "topic purge t table --all --yes",
      "topic purge __consumer_offsets --all --compacted --yes",
      "topic delete typo --yes",
      "topic undelete typo",
      "topic create t",
      "topic create u -r 9",
      "topic alter t -p 1",
      "topic alter typo --replication-factor 1",
      "config set topic t retention.ms=7MB",
      "compact t",
      "group delete g --yes",
      "offset delete g --topic t --yes",
      "offset reset g --topic t --to-earliest --execute",
      "offset seek other t:9 0 --execute",
      "offset copy --from typo --to other --execute",
      "user delete typo --yes",
      "user rotate typo",
      "election preferred typo",
      "produce t -p 9",
      "produce table",
      "produce __consumer_offsets --key k",
      "produce t -X max.request.size=10",
    ]
  ) {
    const stdin = "more than ten bytes\n";
    const dry = await cluster.attempt(
      `${line.replace(/ --(yes|execute)/, "")} --dry-run`,
      { stdin },
    );
    const real = await cluster.attempt(line, { stdin });
    if (real.exitCode === 0 || dry.exitCode !== real.exitCode) {
      found.push(
        `${line}: ${dry.exitCode} and ${real.exitCode}: ${real.stderr}`,
      );
    }
  }
  await stop();
  deepEqual(found, []);
  equal(
    (await cluster.attempt("compact t")).stderr.match(/cleanup.policy/g)
      ?.length,
    1,
  );
  equal(await cluster.kq("consume t --count"), "9\n");
});

test("purging a compacted topic keeps its settings and its other records", async (cluster) => {
  await cluster.fill("t", ["a"], " -c cleanup.policy=compact,retention.ms=1");
  const before = await cluster.kq("config get topic t");
  await cluster.kq("topic purge t:0,2 --all --compacted --yes");
  await cluster.sleep(1000);
  equal(await cluster.kq("config get topic t"), before);
  equal(await cluster.kq("consume t --until-end -o name"), "t:1:0\n");
});

test("settings take units, which only a terminal shows", async (cluster) => {
  await cluster.fill("t", undefined, " -c retention.ms=7d");
  await cluster.kq("config set topic t max.message.bytes=5MB");
  await cluster.kq(
    "apply - --dry-run",
    "topics: [{name: t, config: {retention.ms: 1w, max.message.bytes: 5000kB}}]",
  );
  match(await cluster.kq("config get topic t"), / 5000000 .* 604800000 /s);
  match(
    await typed(cluster, "-b b1:9092 --timeout=5s config get topic t"),
    / 5MB .* 7d /s,
  );
  match(
    await typed(cluster, "-bb1:9092 topic list t --usage"),
    /^.{1,80}\nt .* \d+ B /,
  );
  match(
    await typed(cluster, "topic alter t -c retention.hours=24"),
    /write retention.ms=24h/,
  );
  await fc.assert(fc.property(
    fc.constantFrom("retention.ms", "retention.bytes"),
    fc.integer({ min: -1, max: 100_000 }),
    fc.constantFrom(1, 1000, 1024, 3_600_000, 2 ** 30),
    (key, count, size) =>
      withoutUnit(key, withUnit(key, `${count * size}`)) === `${count * size}`,
  ));
});

test("a terminal asks before a retention time that lacks its unit", async (cluster) => {
  await cluster.fill("t");
  const declining = async (line: string) => {
    const process = new FakeProcess({ stdin: "n\n", stdinIsTerminal: true });
    process.stderrIsTerminal = true;
    return (await cluster.attempt(line, { process })).exitCode;
  };
  equal(await declining("config set topic t retention.ms=7"), 3);
  equal(await declining("topic alter t -c segment.ms=1d,retention.ms=30"), 3);
  doesNotMatch(await cluster.kq("config get topic t"), /retention/);
  equal(await declining("config set topic t retention.ms=7ms --yes"), 0);
});

test("no hint is destructive, or changes the unit", async (cluster) => {
  match(await typed(cluster, "group rename"), /kq offset copy/);
  match(await typed(cluster, "topic lsit"), /did you mean "topic list"/);
  for (
    const line of ["topic merge", "group select", "topic delete t --merge"]
  ) {
    doesNotMatch(await typed(cluster, line), /did you mean/);
  }
  equal(didYouMean("retention.hours", ["retention.bytes", "retention.ms"]), "");
});

test("each command names a wrong advertised address", async (cluster) => {
  await TestBroker.start(cluster.terminal.host, {
    "listeners": "PLAINTEXT://user:9092",
    "advertised.listeners": "PLAINTEXT://user:9999",
  });
  for (
    const line of [
      "produce t",
      "consume t --count",
      "topic create u",
      "topic describe t",
      "group list",
    ]
  ) {
    match(
      await typed(cluster, `-b user:9092 --timeout 2s ${line}`),
      /advertises user:9999.*advertised.listeners/,
    );
  }
});

test("topic producers names connected clients and transactional ids", async (cluster) => {
  await cluster.kq("topic create t -p 2");
  await cluster.kq("produce t --transactional-id import", "a\n");
  const running = cluster.kq(
    "produce t --rate 1 --acks 1 --partitioner round-robin -X client.id=shop",
    "a\n".repeat(5),
  );
  await cluster.sleep(3000);
  match(
    await cluster.kq("topic producers t -o csv"),
    /^.*\n,,shop,User:admin,.*,1,false,none\n\d+,import,,.*,,true,\n$/,
  );
  await running;
});

test("topic producers shows whether records have keys", async (cluster) => {
  await cluster.kq("topic create t -p 2");
  const [keyed, keyless] = ['{"key":"k","value":"v"}\n', '{"value":"v"}\n'];
  const running = Object.entries({ all: keyed + keyed, some: keyed + keyless })
    .map(([name, lines]) =>
      cluster.kq(
        `produce t -i ndjson --rate 1 -X compression.type=gzip -X client.id=${name}`,
        lines.repeat(3),
      )
    );
  await cluster.sleep(3000);
  const rows = await cluster.kq("topic producers t -o csv");
  match(rows, /,all,User:admin,.*,all,true,all$/m);
  match(rows, /,some,User:admin,.*,all,true,some$/m);
  await Promise.all(running);
});

test("a read without an end says so on a terminal", async (cluster) => {
  await cluster.fill("t", ['{"a":1}']);
  for (const line of ["consume t", "sql select count(*) from t"]) {
    for (const flag of ["", " --until-end"]) {
      const process = new FakeProcess();
      process.stderrIsTerminal = true;
      const running = cluster.attempt(line + flag, { process });
      await cluster.sleep(2000);
      process.signal("SIGINT");
      equal(
        (await running).stderr.includes("until Ctrl-C"),
        flag === "",
        line + flag,
      );
    }
  }
});

test("a team's user reads its own group, and learns which permission is missing", async (cluster) => {
  await cluster.fill("own");
  await cluster.fill("other");
  await cluster.kq("acl add tenant all --topic own --group own --prefix");
  await cluster.kq("offset seek own own 1 --execute");
  await cluster.kq("offset seek own-b other 1 --execute");
  const expect = async (line: string, note: RegExp, code = 0) => {
    const { exitCode, stdout, stderr } = await cluster.attempt(line, {
      user: "tenant",
    });
    equal(exitCode, code, `${line}: ${stderr}`);
    match(stderr, note);
    return stdout;
  };
  await expect("group describe own", /^$/);
  await expect("group describe own-b", /the brokers hide/);
  const permission = /Describe.* the cluster/i;
  await expect("topic list own --usage", permission);
  await expect("broker list", permission);
  await expect("cluster info --apis", /^$/);
  await expect("reassign status", permission, 1);

  const stop = cluster.startInBackground("consume own other -g own");
  await cluster.sleep(3000);
  await expect("group describe own", /^note: own: the lag in other:0/);
  await expect("group list --lag", /note: own: the lag in other:0/);
  const top = await expect("top --once --interval 100ms -o json", permission);
  deepEqual(JSON.parse(top).groups.map(({ lag }: { lag: unknown }) => lag), [
    null,
    null,
  ]);
  await stop();
});

test("a prompt can confirm the purge of a compacted topic, and --yes alone cannot", async (cluster) => {
  await cluster.fill("t", ["a"], " -c cleanup.policy=compact");
  const before = await cluster.kq("config get topic t");
  for (
    const [flag, stdin, count] of [[" --yes", "y\n", 3], ["", "n\n", 3], [
      "",
      "y\n",
      0,
    ]] as const
  ) {
    const process = new FakeProcess({ stdin, stdinIsTerminal: true });
    const { stderr } = await cluster.attempt(`topic purge t --all${flag}`, {
      process,
    });
    match(stderr, /deletes the current values/);
    await cluster.sleep(1000);
    equal(await cluster.kq("consume t --count"), `${count}\n`);
    equal(await cluster.kq("config get topic t"), before);
  }
});

test("adding partitions warns only for a compacted topic", async (cluster) => {
  await cluster.kq("topic create plain -p 1");
  await cluster.kq("topic create t -p 1 -c cleanup.policy=compact");
  await cluster.kq("produce t --key k", "v\n");
  await cluster.kq("produce plain --key k", "v\n");
  const stdin = "topics: [{name: t, partitions: 3}]";
  for (
    const line of [
      "topic alter plain t -p 2 --dry-run",
      "topic alter plain t -p 2",
      "apply - --dry-run",
    ]
  ) {
    match(
      (await cluster.attempt(line, { stdin })).stderr,
      /^warning: t: adding partitions/,
    );
  }
});

test("produce says that it has created the topic, also in a script", async (cluster) => {
  await TestBroker.start(cluster.terminal.host, {
    "listeners": "PLAINTEXT://user:9092",
  });
  const line = "produce typo -b user:9092";
  match(
    await typed(cluster, line),
    /^note: topic typo did not exist.*\n1 record sent/,
  );
  match(await typed(cluster, line), /^1 record sent/);
  const process = new FakeProcess({ stdin: "a\n" });
  await run(["produce", "typo2", "-b", "user:9092"], {
    host: cluster.terminal.host,
    process,
    table: commands,
  });
  match(process.stderr, /^note: topic typo2 did not exist/);
  doesNotMatch(await typed(cluster, "produce typo -b b1:9092"), /was created/);
});
