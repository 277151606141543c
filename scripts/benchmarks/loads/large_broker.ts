// Gives a broker 2,000 partitions, and 1,000 groups with offsets in ten of them each.

import { createAdmin } from "../../../core/client/admin.ts";
import { denoHost } from "../../../core/platform/host/deno_host.ts";

export const TOPICS = Array.from({ length: 100 }, (_, index) => `t${index}`);
export const PARTITIONS = Array.from({ length: 20 }, (_, index) => index);
const GROUP_COUNT = 1000;

export async function fill(port: number): Promise<void> {
  const admin = createAdmin(denoHost(), {
    "bootstrap.servers": `127.0.0.1:${port}`,
  });
  await admin.createTopics(
    TOPICS.map((name) => ({ name, partitionCount: PARTITIONS.length })),
  );
  for (let index = 0; index < GROUP_COUNT; index++) {
    const topic = TOPICS[index % TOPICS.length];
    const offsets = PARTITIONS.slice(10).map((partition) => ({
      topic,
      partition,
      offset: 0,
    }));
    await admin.alterGroupOffsets(`g${index}`, offsets);
  }
  admin.close();
}
