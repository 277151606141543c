// What each tenant of scripts/checks/tenants does, with the manual's permissions.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import { KraftCluster } from "../harness/brokers/kraft_cluster.ts";
import { KqProcess } from "../harness/kq_process.ts";
import { needsOf, type Tenant } from "./tenant.ts";

const WAIT_MS = 60_000;

/** Each step continues with what the earlier ones have left. */
export const TENANT_STEPS: readonly ((tenant: Tenant) => Promise<void>)[] = [
  useTopic,
  useQueue,
  useTrash,
  useBackup,
  useTiering,
  useMirror,
  useSqlServer,
  useSchemas,
];

async function until(
  what: string,
  isDone: () => Promise<boolean>,
): Promise<void> {
  const deadlineMs = Date.now() + WAIT_MS;
  while (!await isDone()) {
    ok(Date.now() < deadlineMs, `timed out waiting for ${what}`);
    await sleep(1000);
  }
}

async function useTopic(
  { cluster, user, named, granted, step }: Tenant,
): Promise<void> {
  await step("topic create", "@t --config retention.ms=86400000");
  await step("produce", "@t", { stdin: '{"n":1}\n{"n":2}\n' });
  await step("produce", "@t --transactional-id @x", {
    needs: "Write Topic, Write TransactionalId",
    stdin: '{"n":3}\n',
  });
  match(await step("consume", "@t --until-end"), /"n":3/);
  const sum = ["sql", named("select sum(n) as total from `@t`"), "--until-end"];
  match(await granted(needsOf("sql"), () => cluster.must(user, sum)), /6/);
  await step("offset seek", "@g @t 1 --execute");
  await step("topic alter", "@t --config retention.ms=-1");
}

async function useQueue(
  { cluster, user, named, granted, step, denied }: Tenant,
): Promise<void> {
  await step(
    "topic create",
    "dlq.@t --config errors.deadletterqueue.group.enable=true",
    { needs: "Create Topic dlq.@t" },
  );
  await denied(
    "AlterConfigs Group @q",
    "config set group @q errors.deadletterqueue.topic.name=dlq.%t",
  );
  await step(
    "config set",
    "group @q errors.deadletterqueue.topic.name=dlq.@t share.auto.offset.reset=earliest share.isolation.level=read_committed",
    { needs: "AlterConfigs Group @q, Read Group @q, Write Topic dlq.@t" },
  );
  // The broker writes the letter with the permissions of the user that chose its topic.
  await granted(
    "Read Group @q, DescribeConfigs Group @q, Read Topic, Write Topic dlq.@t",
    async () => {
      await cluster.must(user, [
        ...named("queue work @t --group @q -n 1 -- sh -c").split(" "),
        "exit 65",
      ]);
      await step("consume", "dlq.@t -n 1", { needs: "Read Topic dlq.@t" });
    },
  );
  await step("queue redrive", "dlq.@t --group @q --progress-group @p", {
    needs:
      "Read Topic dlq.@t, Read Group @p, Describe Group @q, Read Topic, Write Topic",
  });
}

async function useTrash({ step, denied }: Tenant): Promise<void> {
  await step("topic delete", "@t --yes");
  await denied(
    "Delete Topic, Read Topic, Create Topic %stolen",
    "topic undelete @t --as %stolen",
  );
  await step("topic undelete", "@t");
}

async function useBackup(
  { cluster, user, named, step }: Tenant,
): Promise<void> {
  const location = `${cluster.directory}/backup-${user}`;
  await step("backup create", `--to ${location} --topic @t`, {
    needs:
      "Read Topic, DescribeConfigs Topic, Describe Group *, Describe TransactionalId *, Describe Cluster, DescribeConfigs Cluster",
  });
  await cluster.must(
    "admin",
    named(`backup restore --from ${location} -t @t --rename @t=@restored`),
  );
  match(
    await step("consume", "@restored --until-end", {
      needs: "Read Topic @restored",
    }),
    /"n":3/,
  );
}

async function useTiering({ cluster, named, step }: Tenant): Promise<void> {
  await step(
    "topic create",
    "@cold -c remote.storage.enable=true -c local.retention.ms=1 -c segment.ms=1",
    { needs: "Create Topic @cold" },
  );
  for (const stdin of ["old\n", "new\n"]) {
    await step("produce", "@cold", { needs: "Write Topic @cold", stdin });
  }
  await until("the first segment to leave the disks", async () => {
    const files = await Promise.all(
      cluster.nodes.nodes.map(({ dataDirectory }) =>
        Deno.stat(`${dataDirectory}/${named("@cold")}-0/${"0".repeat(20)}.log`)
          .catch(() => null)
      ),
    );
    return files.every((each) => each === null);
  });
  equal(
    await step("consume", "@cold --until-end", { needs: "Read Topic @cold" }),
    "old\nnew\n",
  );
}

/** From a cluster of the tenant's own into the shared one. */
async function useMirror(
  { cluster, user, named, granted }: Tenant,
): Promise<void> {
  const topic = named("@mirrored");
  const logFile = `${cluster.directory}/mirror-${user}.log`;
  await using source = new KraftCluster({
    directory: `${cluster.directory}/source-${user}`,
    isFormattedByKq: true,
  });
  await source.format();
  await source.startKq();
  const produced = await runCommand(
    ["produce", topic, "-b", source.bootstrap],
    { stdin: "far\n" },
  );
  equal(produced.exitCode, 0, produced.stderr);
  const needs = [topic, `${user}.*`, `kq-mirror.${user}.*`].flatMap((name) =>
    ["Create", "Read", "Write", "Alter", "AlterConfigs"].map((operation) =>
      `${operation} Topic ${name}`
    )
  );
  await granted(
    `${needs.join(", ")}, Read Group kq-mirror.${user}`,
    async () => {
      const mirror = new KqProcess([
        ...[
          "mirror",
          "start",
          "--from",
          `${user}=${source.bootstrap}`,
          "--to",
          cluster.nodes.bootstrap,
        ],
        ...["--set", "emit.heartbeats.enabled=false"],
        ...cluster.flags(user, "--set", "target."),
      ], { out: logFile, err: logFile });
      try {
        await until(
          "the mirror",
          async () =>
            (await cluster.kq(user, `consume ${topic} --until-end`)).stdout ===
              "far\n",
        );
      } finally {
        await mirror.end("SIGTERM");
      }
    },
  );
}

async function useSqlServer(
  { cluster, user, named, granted }: Tenant,
): Promise<void> {
  const run = (ksql: string) =>
    cluster.post(user, "sql", "/ksql", { ksql: named(ksql) });
  const create = (name: string, topic: string) =>
    run(
      `CREATE STREAM ${name} (n INT) WITH (kafka_topic='${topic}', value_format='JSON');`,
    );
  await granted("Read Topic", async () => {
    equal((await create(user, "@t")).status, 200);
    // The other tenant's topic is hidden.
    match((await create("stolen", "%t")).text, /not exist|no topic/);
  });
  await granted("Read Topic, Create Topic @big, Write Topic @big", async () => {
    const { status, text } = await run(
      `SET 'auto.offset.reset'='earliest'; CREATE STREAM ${user}_big WITH (kafka_topic='@big') AS SELECT * FROM ${user} WHERE n > 2;`,
    );
    equal(status, 200, text);
  });
  await granted(
    "Read Topic @big",
    () =>
      until("the persistent query", async () =>
        /"N":3/.test(
          await cluster.must(user, named("consume @big --until-end")),
        )),
  );
}

/** The registry, validation and the console. */
async function useSchemas(
  { cluster, user, named, granted, denied }: Tenant,
): Promise<void> {
  await granted("Write Topic", async () => {
    const register = (subject: string) =>
      cluster.post(
        user,
        user === "alice" ? 2 : 3,
        named(`/subjects/${subject}/versions`),
        { schema: '"int"' },
      );
    deepEqual([
      (await register("@t-value")).status,
      (await register("%t-value")).status,
    ], [200, 403]);
  });
  await granted(needsOf("topic alter"), async () => {
    const call = {
      command: "topic alter",
      args: [named("@t")],
      flags: { config: "confluent.value.schema.validation=true" },
    };
    match(
      (await cluster.post(user, "console", "/api/run", call)).text,
      /"exitCode":0/,
    );
  });
  await denied("Write Topic", "produce @t");
  await denied("Read Topic", "consume %t --until-end");
}
