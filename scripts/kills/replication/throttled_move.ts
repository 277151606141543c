// Measures how long a throttled reassignment takes: partitions full of records move
// from one broker to another.

import type { Admin } from "../../../core/client/admin.ts";
import { createProducer } from "../../../core/client/producer.ts";
import { denoHost } from "../../../core/platform/host/deno_host.ts";
import { pause } from "../../../core/testing/wait_until.ts";
import { movePartitions, standingOf } from "./moved_partitions.ts";

const TOPIC = "slow";
const PARTITIONS = 4;
const VALUE_BYTES = 100_000;
/** The intended duration of the reassignment. */
const SECONDS = 30;

export async function measureThrottle(
  admin: Admin,
  { bootstrap, login, bytesPerSecond }: {
    readonly bootstrap: string;
    readonly login: Readonly<Record<string, string>>;
    readonly bytesPerSecond: number;
  },
): Promise<{ readonly byteCount: number; readonly tookMs: number }> {
  const [{ error }] = await admin.createTopics([{
    name: TOPIC,
    assignments: Array.from({ length: PARTITIONS }, () => [1]),
    configs: { "min.insync.replicas": "1" },
  }]);
  if (error !== null) throw error;
  const producer = createProducer(denoHost(), {
    ...login,
    "bootstrap.servers": bootstrap,
  });
  const count = Math.ceil(bytesPerSecond * SECONDS / VALUE_BYTES);
  const value = new Uint8Array(VALUE_BYTES);
  for (let i = 0; i < count; i++) {
    await producer.send({
      topic: TOPIC,
      partition: i % PARTITIONS,
      value,
    });
  }
  await producer.close();
  const target = Array.from({ length: PARTITIONS }, () => [2]);
  const startMs = performance.now();
  const rejected = await movePartitions(admin, TOPIC, {
    target,
    bytesPerSecond,
  });
  if (rejected.length > 0) throw new Error(rejected[0]);
  while ((await standingOf(admin, TOPIC)).isMoving) await pause(50);
  return {
    byteCount: count * VALUE_BYTES,
    tookMs: performance.now() - startMs,
  };
}
