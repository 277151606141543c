// Actions on a topic. Each runs on TOPIC of site `a`, checks the resulting records and
// settings, and returns the name of the outcome.

import { deepEqual, equal, ok } from "node:assert/strict";
import { createShareConsumer } from "../../../client/share/share_consumer.ts";
import type { MirrorWorld, SimSite } from "../../fixtures/mirror_world.ts";
import { KEYS, TOPIC } from "./states.ts";

export type Outcome =
  /** The new record follows the old ones. */
  | "appended"
  /** The command failed, and the topic is unchanged. */
  | "rejected"
  /** The topic is unchanged, and the record still waits where it came from. */
  | "held"
  /** The other cluster has the committed records. */
  | "copied"
  /** The topic does not exist, and was left out. */
  | "omitted"
  /** The topic has the backup's records, and the old ones are in the trash. */
  | "replaced"
  /** The topic has the backup's records; there was none before. */
  | "created"
  /** The topic has the records and settings that it had. */
  | "intact"
  /** The other cluster has a topic with the same settings, except the managed ones. */
  | "defined";

/** The committed keys; `null` if the topic does not exist. */
async function keysOf(site: SimSite, topic = TOPIC): Promise<string[] | null> {
  if (!(await site.kq("topic list -o name")).includes(topic)) return null;
  return await site.read(topic, "-f %k\\n");
}

/** The topic's own settings, without the throttles of a reassignment. */
function settingsOf(site: SimSite): Record<string, string> {
  const { config } = site.brokers[0].broker.cluster.image.topics.get(TOPIC)!;
  return Object.fromEntries(
    [...config].filter(([name]) => !name.includes("throttled")),
  );
}

/** Runs a write of the key `new`, which must append it if and only if it reports success. */
async function written(
  site: SimSite,
  write: () => Promise<boolean>,
): Promise<boolean> {
  const before = await keysOf(site);
  const isDone = await write();
  deepEqual(await keysOf(site), isDone ? [...KEYS, "new"] : before);
  return isDone;
}

/** Has the share group `g` reject a record with the key `new` and no schema. */
async function rejectJob(world: MirrorWorld, target: string): Promise<void> {
  const { a } = world;
  await a.kq("topic create jobs");
  await a.write("jobs", ["no schema"], "--key new");
  await a.kq(
    `config set group g share.auto.offset.reset=earliest errors.deadletterqueue.copy.record.enable=true errors.deadletterqueue.topic.name=${target}`,
  );
  const consumer = createShareConsumer(world.user.host, {
    "bootstrap.servers": a.bootstrap,
    "group.id": "g",
  });
  consumer.subscribe(["jobs"]);
  for await (const record of consumer) {
    consumer.acknowledge(record, "reject");
    break;
  }
  await consumer.close();
  await world.sleep(5000);
}

async function succeeds(
  site: SimSite,
  line: string,
  stdin?: string,
): Promise<boolean> {
  return (await site.attempt(line, stdin)).exitCode === 0;
}

async function copyOutcome(site: SimSite): Promise<Outcome> {
  const keys = await keysOf(site);
  if (keys === null) return "omitted";
  deepEqual(keys, KEYS);
  return "copied";
}

export const ACTIONS = {
  async produce({ a }) {
    const isDone = await written(
      a,
      () => succeeds(a, `produce ${TOPIC} --key new`, "no schema\n"),
    );
    return isDone ? "appended" : "rejected";
  },

  async deadLetter(world) {
    const isDone = await written(world.a, async () => {
      await rejectJob(world, TOPIC);
      const lines = await world.a.kq("group list --type share --lag -o json");
      return JSON.parse(lines.join("\n"))[0].lag === 0;
    });
    return isDone ? "appended" : "held";
  },

  async redrive(world) {
    const { a } = world;
    await a.kq(
      "topic create dlq.jobs -c errors.deadletterqueue.group.enable=true",
    );
    await rejectJob(world, "dlq.jobs");
    const isDone = await written(
      a,
      () => succeeds(a, `queue redrive dlq.jobs --to ${TOPIC} --yes`),
    );
    const waiting = await a.kq("queue redrive dlq.jobs --dry-run -o ndjson");
    equal(waiting.length, isDone ? 0 : 1);
    return isDone ? "appended" : "held";
  },

  async backUp({ a, b }) {
    await a.kq("topic create other");
    await a.kq("backup create --to /backups");
    await b.kq("backup restore --from /backups");
    return await copyOutcome(b);
  },

  async restore({ a, b }) {
    const before = await keysOf(a);
    await b.kq(`topic create ${TOPIC}`);
    await b.write(TOPIC, ["no schema"], "--key saved");
    await b.kq("backup create --to /backups");
    const restore = `backup restore --from /backups -t ${TOPIC}`;
    if (before !== null) {
      ok(!await succeeds(a, restore), "a restore needs --overwrite");
      deepEqual(await keysOf(a), before);
    }
    await a.kq(`${restore} --overwrite --yes`);
    deepEqual(await keysOf(a), ["saved"]);
    await a.kq(`topic undelete ${TOPIC} --as previous`);
    deepEqual(await keysOf(a, "previous"), KEYS);
    return before === null ? "created" : "replaced";
  },

  async prune({ a }) {
    await a.kq("topic create other");
    const file = (await a.kq("export --only topics")).join("\n");
    const before = await keysOf(a) && settingsOf(a);
    await a.kq("topic create unlisted");
    await a.kq("apply - --prune --yes", file);
    equal(await keysOf(a, "unlisted"), null);
    if (before === null) await a.kq(`topic undelete ${TOPIC}`);
    else deepEqual(settingsOf(a), before);
    deepEqual(await keysOf(a), KEYS);
    return "intact";
  },

  async mirror(world) {
    await world.a.kq("topic create other");
    const mirror = world.start("--set emit.heartbeats.enabled=false");
    await world.sleep(15_000);
    await mirror.stop();
    return await copyOutcome(world.b);
  },

  async undelete({ a }) {
    const before = await keysOf(a) && settingsOf(a);
    if (before !== null) await a.kq(`topic delete ${TOPIC} --yes`);
    await a.kq(`topic undelete ${TOPIC}`);
    if (before !== null) deepEqual(settingsOf(a), before);
    deepEqual(await keysOf(a), KEYS);
    return "intact";
  },

  async export({ a, b }) {
    await a.kq("topic create other");
    await b.kq("apply -", (await a.kq("export --only topics")).join("\n"));
    if (await keysOf(b) === null) return "omitted";
    const unmanaged = Object.entries(settingsOf(a))
      .filter(([name]) => !name.startsWith("mirror."));
    deepEqual(settingsOf(b), Object.fromEntries(unmanaged));
    return "defined";
  },
} satisfies Record<string, (world: MirrorWorld) => Promise<Outcome>>;
