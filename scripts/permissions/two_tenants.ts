// See scripts/tenants.

import {
  deepEqual,
  doesNotMatch,
  equal,
  match,
  notEqual,
  ok,
} from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { AuditEvent } from "../../core/platform/base/audit_event.ts";
import { COMMAND_ROWS, type CommandRow } from "./command_rows.ts";
import { grantsOf } from "./needs.ts";
import type { Grant } from "../../core/testing/fixtures/tenant_world.ts";
import { SecuredCluster } from "./secured_cluster.ts";

const FLAGS: Readonly<Record<string, string>> = {
  Topic: "--topic",
  Group: "--group",
  TransactionalId: "--transactional-id",
};
/** For ACLs and users to reach every node. */
const PROPAGATION_MS = 500;

/** Grants only what the manual lists for each step, and revokes it afterwards. */
async function withGrants<T>(
  cluster: SecuredCluster,
  user: string,
  grants: readonly Grant[],
  run: () => Promise<T>,
): Promise<T> {
  const acls = grants.map(([operation, type, name]) =>
    `${user} ${operation.replace(/\B[A-Z]/g, "-$&").toLowerCase()} ${
      FLAGS[type]
    } ${name}`
  );
  for (const acl of acls) await cluster.must("admin", `acl add ${acl}`);
  await sleep(PROPAGATION_MS);
  const result = await run();
  for (const acl of acls) {
    await cluster.must("admin", `acl remove ${acl} --yes`);
  }
  return result;
}

async function useFeatures(
  cluster: SecuredCluster,
  user: string,
  other: string,
): Promise<void> {
  const named = (text: string) =>
    text.replaceAll("@", `${user}-`).replaceAll("%", `${other}-`);
  const granted = <T>(needs: string, run: () => Promise<T>) =>
    withGrants(cluster, user, grantsOf(named(needs), `${user}-`), run);
  const needsOf = (command: string) =>
    (COMMAND_ROWS[command] as CommandRow).needs;
  const step = (
    command: string,
    args: string,
    { needs = needsOf(command), stdin = "" } = {},
  ) =>
    granted(
      needs,
      () => cluster.must(user, named(`${command} ${args}`), stdin),
    );
  const denied = (needs: string, line: string) =>
    granted(
      needs,
      async () =>
        notEqual(
          (await cluster.kq(user, named(line), "x\n")).exitCode,
          0,
          line,
        ),
    );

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

  // A queue with dead letters.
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
    "group @q errors.deadletterqueue.topic.name=dlq.@t share.auto.offset.reset=earliest",
    { needs: "AlterConfigs Group @q, Read Group @q, Write Topic dlq.@t" },
  );
  await granted(
    "Read Group @q, DescribeConfigs Group @q, Read Topic",
    () =>
      cluster.must(user, [
        ...named("queue work @t --group @q -n 1 -- sh -c").split(" "),
        "exit 65",
      ]),
  );
  await step("consume", "dlq.@t -n 1", { needs: "Read Topic dlq.@t" });
  await step("queue redrive", "dlq.@t --group @q --progress-group @p", {
    needs:
      "Read Topic dlq.@t, Read Group @p, Describe Group @q, Read Topic, Write Topic",
  });

  // The trash.
  await step("topic delete", "@t --yes");
  await denied(
    "Delete Topic, Read Topic, Create Topic %stolen",
    "topic undelete @t --as %stolen",
  );
  await step("topic undelete", "@t");

  // The registry, validation and the console.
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
  await cluster.must("admin", `acl add ${user} read --topic ${user}- --prefix`);
  await cluster.must("admin", `quota set --user ${user} produce=1000000`);
}

/** What `kq export` shows, as keys and values. */
async function exportedFacts(
  cluster: SecuredCluster,
): Promise<Map<string, string>> {
  const { topics = [], groups = [], users = [], acls = [], quotas = [] } = JSON
    .parse(await cluster.must("admin", "export -o json"));
  const facts = new Map<string, string>();
  const add = (owner: string, values: object) => {
    for (const [key, value] of Object.entries(values)) {
      facts.set(`${owner} ${key}`, String(value));
    }
  };
  for (const { name, config, ...shape } of topics) {
    add(`topic ${name}`, { ...shape, ...config });
  }
  for (const { name, config } of groups) add(`group ${name}`, config);
  for (
    const { name, mechanisms = ["SCRAM-SHA-256", "SCRAM-SHA-512"] } of users
  ) {
    for (const mechanism of mechanisms) {
      add(`user ${name}`, {
        [mechanism]: "set",
      });
    }
  }
  for (
    const {
      principal,
      operations,
      topic,
      group,
      transactionalId,
      pattern = "literal",
    } of acls
  ) {
    for (const operation of operations) {
      facts.set(
        aclKey(
          principal,
          operation,
          pattern,
          topic ?? group ?? transactionalId,
        ),
        "set",
      );
    }
  }
  for (const { user, ...limits } of quotas) add(`quota user=${user}`, limits);
  return facts;
}

function aclKey(...parts: readonly (string | null)[]): string {
  return `acl ${parts.join(" ")}`.toLowerCase();
}

/** Applies audited changes to exported facts. */
function replay(
  facts: Map<string, string>,
  events: readonly AuditEvent[],
): void {
  const trash = new Map<string, AuditEvent["before"]>();
  const set = (
    owner: string,
    values: AuditEvent["after"],
    isRemoved = false,
  ) => {
    for (const [key, value] of Object.entries(values ?? {})) {
      if (value === null || isRemoved) facts.delete(`${owner} ${key}`);
      else if (key !== "id") facts.set(`${owner} ${key}`, value);
    }
  };
  for (const { action, resource, before, after, result } of events) {
    // The export leaves out internal topics.
    if (result !== "ok" || resource.startsWith("_")) continue;
    const [kind] = action.split(".");
    if (action === "topic.delete") {
      trash.set(resource, before);
      set(`topic ${resource}`, before, true);
    } else if (action === "trash.undelete") {
      set(`topic ${resource}`, trash.get(before!.name!));
    } else if (["topic", "group", "user", "quota"].includes(kind)) {
      set(`${kind} ${resource}`, after);
    } else if (kind === "acl") {
      const acl = (after ?? before)!;
      const key = aclKey(
        acl.principal,
        acl.operation,
        acl.patternType,
        resource,
      );
      if (after) facts.set(key, "set");
      else facts.delete(key);
    }
  }
}

const directory = await Deno.makeTempDir({ prefix: "kq-tenants-" });
const cluster = new SecuredCluster(directory);
try {
  await cluster.start();
  const facts = await exportedFacts(cluster);
  for (const user of ["alice", "bob"]) {
    await cluster.must(
      "admin",
      `user create ${user} --password-file -`,
      `${user}-secret`,
    );
  }
  await Promise.all([
    useFeatures(cluster, "alice", "bob"),
    useFeatures(cluster, "bob", "alice"),
  ]);
  await sleep(4 * PROPAGATION_MS);

  const text = await cluster.must("admin", "consume __kq_audit --until-end");
  doesNotMatch(text, /-secret/);
  const events: (AuditEvent & { time: string })[] = text.trim().split("\n").map(
    (line) => JSON.parse(line),
  );
  events.sort((a, b) => a.time.localeCompare(b.time));
  const countBefore = facts.size;
  replay(facts, events);
  deepEqual(facts, await exportedFacts(cluster));

  const query =
    "select time, principal, address from __kq_audit where action = 'topic.delete' and resource = 'bob-t'";
  match(await cluster.must("admin", ["sql", query, "--until-end"]), /User:bob/);
  for (const user of ["alice", "bob"]) {
    for (
      const [action, client] of [["schema.register", "kq-registry"], [
        "topic.config",
        "kq-console",
      ]]
    ) {
      ok(
        events.some((each) =>
          each.action === action && each.client === client &&
          each.principal === `User:${user}`
        ),
        action,
      );
    }
  }
  equal(events.filter(({ action }) => action === "audit.omit").length, 0);
  console.log(
    `ok: ${events.length} audit events turn the first export (${countBefore} values) into the second (${facts.size})`,
  );
} catch (error) {
  console.error(`The nodes' logs are in ${directory}`);
  throw error;
} finally {
  await cluster.nodes.stop("SIGKILL");
}
await Deno.remove(directory, { recursive: true });
