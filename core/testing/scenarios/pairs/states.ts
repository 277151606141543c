// Topic states. Each leaves TOPIC on site `a`, with the committed keys KEYS.

import { match } from "node:assert/strict";
import type { MirrorWorld, SimSite } from "../../fixtures/mirror_world.ts";

/** Its name lets it receive dead letters. */
export const TOPIC = "dlq.t";
export const KEYS: readonly string[] = ["k0", "k1", "k2"];

/** Each record fills a segment, and exceeds the throttle of a reassignment. */
const VALUE = JSON.stringify("v".repeat(20_000));

async function create(site: SimSite, flags = ""): Promise<void> {
  await site.kq(
    `topic create ${TOPIC} --replica-assignment 1 -c errors.deadletterqueue.group.enable=true ${flags}`,
  );
}

async function write(site: SimSite, keys = KEYS, flags = ""): Promise<void> {
  for (const key of keys) {
    await site.write(TOPIC, [VALUE], `--key ${key} ${flags}`);
  }
}

export const STATES = {
  async plain({ a }) {
    await create(a);
    await write(a);
  },

  async validated({ a }) {
    await a.kq(
      `schema register ${TOPIC}-value - --type JSON`,
      '{"type":"string"}',
    );
    await create(a, "-c confluent.value.schema.validation=true");
    await write(a, KEYS, "--encode value");
  },

  /** Its source is then lost, and site `b` is a new, empty cluster. */
  async mirrored(world) {
    const { a, b } = world;
    await create(b);
    await write(b);
    const mirror = world.start(
      `--topics ${TOPIC}`,
      `--from source=${b.bootstrap} --to a=${a.bootstrap} --set emit.heartbeats.enabled=false`,
    );
    await world.until(async () =>
      (await a.attempt(`consume ${TOPIC} --from-beginning --until-end`))
        .stdout.split("\n").length > KEYS.length
    );
    await mirror.stop();
    b.burn();
    await b.start();
  },

  async tiered(world) {
    await create(
      world.a,
      "-c remote.storage.enable=true -c local.retention.ms=1000 -c segment.bytes=30000",
    );
    await write(world.a);
    const { log } = world.a.brokers[0].broker.partitions.get(TOPIC, 0);
    await world.until(() => log!.logStartOffset >= KEYS.length - 1);
  },

  async compacted({ a }) {
    await create(a, "-c cleanup.policy=compact");
    await write(a, [...KEYS, ...KEYS]);
    await a.kq(`compact ${TOPIC}`);
  },

  /** It ends with an aborted transaction. */
  async transactional({ a }) {
    await create(a);
    await write(a, KEYS, "--transactional-id committed");
    const producer = await a.begin("aborted", TOPIC, ["aborted"]);
    await producer.abortTransaction();
    await producer.close();
  },

  async trashed({ a }) {
    await create(a);
    await write(a);
    await a.kq(`topic delete ${TOPIC} --yes`);
  },

  /** A longer topic of the same name is in the trash. */
  async recreated({ a }) {
    await create(a);
    await write(a, ["old0", "old1", "old2", "old3"]);
    await a.kq(`topic delete ${TOPIC} --yes`);
    await create(a);
    await write(a);
  },

  async reassigning({ a }) {
    await create(a);
    await write(a);
    const partitions = [{ topic: TOPIC, partition: 0, replicas: [2] }];
    await a.kq(
      "reassign execute - --detach --throttle 1024B/s",
      JSON.stringify({ partitions }),
    );
    match((await a.attempt("reassign status")).stdout, /dlq\.t/);
  },
} satisfies Record<string, (world: MirrorWorld) => Promise<void>>;
