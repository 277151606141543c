// Follows "Erase a key or a time range" in docs/operate/runbooks.md, and then searches every byte of the
// brokers' disks, the tiered store and the backups for the erased values.

import { deepEqual, equal } from "node:assert/strict";
import { keepTail } from "../core/log/log_recovery/keep_tail.ts";
import {
  ErasureWorld,
  hasSecret,
  SECRET,
} from "../core/testing/fixtures/erasure_world.ts";

const TIERED =
  "-c remote.storage.enable=true -c local.retention.ms=2000 -c segment.ms=1000";
const BACKUPS = "/backups";

class Scene extends ErasureWorld {
  constructor() {
    super(1, 2, {
      "share.coordinator.state.topic.num.partitions": "1",
      "share.coordinator.state.topic.replication.factor": "2",
      "share.coordinator.state.topic.min.isr": "1",
    });
  }

  /** The kinds of places that hold the secret, such as `b1 users` or `store`. */
  places(): string[] {
    const files = this.secretFiles().map((file) => {
      const [name, path] = file.split(" ");
      if (path.startsWith(BACKUPS)) return "backup";
      const [, topic, kind] = /([^/]+)-0(?:\.\w+(-\w+))?\//.exec(path) ??
        [, path];
      return `${name} ${topic}${kind ?? ""}`;
    });
    const isStored = [...this.bucket.objects.values()].some(({ bytes }) =>
      hasSecret(bytes)
    );
    return [...new Set([...files, ...isStored ? ["store"] : []])].sort();
  }
}

async function spreadSecret(scene: Scene): Promise<void> {
  const records = `ada:${SECRET}\nbob:kept\n`;
  await scene.kq("topic create users");
  await scene.kq("produce users -k :", records);
  await scene.kq("topic delete users --yes");
  await scene.sleep(1000);
  await scene.kq("topic create users -c cleanup.policy=compact");
  await scene.kq(`topic create orders clicks ${TIERED}`);
  for (const topic of ["users", "orders", "clicks"]) {
    await scene.kq(`produce ${topic} -k :`, records);
  }
  await scene.kq(
    "topic create dlq.users -c errors.deadletterqueue.group.enable=true",
  );
  await scene.kq(
    "config set group g share.auto.offset.reset=earliest errors.deadletterqueue.topic.name=dlq.users errors.deadletterqueue.copy.record.enable=true",
  );
  await scene.kq(
    `kafka-console-share-consumer.sh --bootstrap-server b1:9092 --topic users --group g --max-messages 2 --reject`,
  );
  const { log } = scene.broker(2).broker.partitions.get("users", 0);
  await keepTail(scene.host(2), log!, { offset: 0, note: "diverged" });
  await scene.sleep(10_000);
  await scene.kq(`backup create --to ${BACKUPS}`);
}

Deno.test("the manual's erase procedure leaves no byte of a value", async () => {
  const scene = new Scene();
  const copyWithoutAda = async (topic: string, flags = "") => {
    await scene.kq(`topic create ${topic}-v2${flags}`);
    const kept = await scene.kq(
      `consume ${topic} --until-end --where key!=ada -o ndjson`,
    );
    await scene.kq(`produce ${topic}-v2 -i ndjson`, kept);
    await scene.kq(`topic delete ${topic} --purge --yes`);
  };
  await scene.run(async () => {
    await spreadSecret(scene);
    const cutoff = new Date(scene.zk.host.clock.wallMs()).toISOString();
    await scene.kq("produce clicks -k :", "eve:later\n");
    deepEqual(scene.places(), [
      ...["b1 dlq.users", "b1 users", "b1 users-delete"],
      ...["b2 dlq.users", "b2 users", "b2 users-delete", "b2 users-stray"],
      ...["backup", "store"],
    ]);

    // 1: a key of a compacted topic, and a time range and a key of tiered topics.
    await scene.kq("topic erase users --key ada --yes");
    await scene.kq(`topic purge clicks --before @${cutoff} --yes`);
    await copyWithoutAda("orders", ` ${TIERED}`);
    // 2: the trash, logs that are set aside, and backups.
    await scene.kq("topic undelete users --as old");
    await scene.kq("topic delete old --purge --yes");
    await scene.kq("log purge users orders --dry-run");
    await scene.kq("log purge orders --yes");
    equal(scene.places().includes("b2 users-stray"), true);
    await scene.kq("log purge users --yes");
    await scene.kq(`backup create --to ${BACKUPS} --full`);
    await scene.kq(
      `backup prune --from ${BACKUPS} --keep-last 1 --forget-topic .* --yes`,
    );

    await scene.sleep(65_000);
    deepEqual(scene.places(), []);
    const read = async (topic: string) =>
      (await scene.kq(`consume ${topic} --until-end`)).trim();
    deepEqual(
      [
        await read("users"),
        await read("orders-v2"),
        await read("dlq.users"),
        await read("clicks"),
      ],
      ["kept", "kept", "kept", "later"],
    );
  });
});
