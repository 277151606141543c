// kq apply as an unattended job.

import { doesNotMatch, equal, match } from "node:assert/strict";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";

function test(
  name: string,
  run: (cluster: CommandCluster) => Promise<void>,
): void {
  Deno.test(name, () => CommandCluster.run(run));
}

test("a prune keeps the state of mirrors and stream applications", async (cluster) => {
  const kept = [
    "app-counts-changelog",
    "east.checkpoints.internal",
    "heartbeats",
    "kq-mirror.east.internal",
    "mm2-offset-syncs.east.internal",
  ];
  await cluster.kq(
    `topic create ${kept.join(" ")} gone-counts-changelog pay.internal`,
  );
  await cluster.kq("offset seek app heartbeats:0 0 --execute");
  await cluster.kq("apply - --prune --yes", "topics: []");
  equal(
    (await cluster.kq("topic list -o name")).match(/^[^_\n].*/gm)!.join(),
    kept.join(),
  );
});

test("a file changes only its cluster and its prefixes", async (cluster) => {
  await cluster.kq("topic create shop.old other");
  for (const name of ["shop.old", "other"]) {
    await cluster.kq(`acl add ann read --group ${name}`);
    await cluster.kq(`quota set --user ${name} produce=1MB/s`);
  }
  await cluster.kq("quota set --user other --client shop.x produce=1MB/s");
  const { clusterId } = JSON.parse(await cluster.kq("cluster info -o json"));
  const apply = (fields: string) =>
    cluster.attempt("apply - --prune --yes", {
      stdin: `{prefixes: shop., acls: [], ${fields}}`,
    });
  equal((await apply("topics: [], clusterId: another")).exitCode, 3);
  match(
    (await apply("topics: [{name: other}]")).stderr,
    /outside the file's prefixes/,
  );
  const { stdout, stderr } = await apply(
    `topics: [], clusterId: [another, "${clusterId}"]`,
  );
  match(stdout, /^delete acl .*shop.old.*\ndelete topic shop.old .*\n$/);
  match(stderr, /these quotas are not in the files.*shop.old/);
  doesNotMatch(stderr, /other/);
  match((await apply("quotas: []")).stdout, /^delete quota .*shop.old.*\n$/);
});

test("a new replication factor is checked against the file's min.insync.replicas", async (cluster) => {
  await cluster.kq(
    "topic create lowered --replica-assignment 1:2:3 -c min.insync.replicas=3",
  );
  await cluster.kq("topic create raised --replica-assignment 1:2:3");
  const apply = (name: string, minInSync: number) =>
    cluster.attempt("apply -", {
      stdin:
        `topics: [{name: ${name}, replicationFactor: 2, config: {min.insync.replicas: ${minInSync}}}]`,
    });
  const lowered = await apply("lowered", 2);
  equal(lowered.exitCode, 0, lowered.stderr);
  const raised = await apply("raised", 3);
  equal(raised.exitCode, 1);
  match(raised.stderr, /below the new min.insync.replicas.*0 of 2 changes/);
  await cluster.sleep(3000);
  match(
    await cluster.kq("topic describe lowered -o ndjson"),
    /"replicas":\[\d,\d\]/,
  );
  match(
    await cluster.kq("topic describe raised -o ndjson"),
    /"replicas":\[1,2,3\]/,
  );
});

test("a user who may only read gets a preview", async (cluster) => {
  await cluster.fill("t");
  await cluster.kq("topic create old");
  await cluster.kq(
    "acl add stranger describe describe-configs --topic * --cluster",
  );
  const options = {
    user: "stranger",
    stdin:
      "{topics: [{name: t, replicationFactor: 3, config: {retention.ms: 30d}}, {name: new}], quotas: []}",
  } as const;
  match(
    (await cluster.attempt("apply - --dry-run", options)).stderr,
    /--plan-only/,
  );
  const { exitCode, stdout, stderr } = await cluster.attempt(
    "apply - --prune --plan-only",
    options,
  );
  equal(exitCode, 6, stderr);
  match(stdout, /update topic t[^]*create topic new[^]*delete topic old/);
});

test("the printed commands restore a topic that returns to the file", async (cluster) => {
  await cluster.fill("t");
  for (const flag of ["--dry-run", "--yes"]) {
    await cluster.kq("apply - --prune --yes", "topics: []");
    await cluster.sleep(1000);
    const { stderr } = await cluster.attempt(`apply - ${flag}`, {
      stdin: "topics: [{name: t}]",
    });
    for (const line of /run: kq (.*)/.exec(stderr)![1].split(" && kq ")) {
      const [call, clientFile] = line.split(" --command-config ");
      equal(clientFile, "/admin.properties");
      await cluster.kq(call.replace("topic delete", "$& --yes"));
    }
    equal(await cluster.kq("consume t --count"), "9\n");
  }
});
