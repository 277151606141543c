// The kq doctor check of `_schemas`: whether kq can take it over from another registry.

import { isDenied } from "../inventory/read_errors.ts";
import { Cluster } from "../../client/cluster.ts";
import { Consumer } from "../../client/consumer.ts";
import { readConsumerSettings } from "../../client/consumer/consumer_settings.ts";
import { RangeReader } from "../../client/range_reader.ts";
import { SCHEMAS_TOPIC } from "../../processing/schemas/registry/registry.ts";
import type { RegistryState } from "../../processing/schemas/registry/registry_state.ts";
import { requireComplete } from "../records/incomplete_read.ts";
import type { Check, Findings } from "./check.ts";
import { type ExaminedCluster, NotAvailableError } from "./examined_cluster.ts";

const SHOWN_MAX = 20;
const MEND =
  "change or delete it with the registry that wrote it; see docs/develop/schemas.md#replacing-a-registry";

export const schemasCheck: Check = {
  name: "schemas",
  async ofCluster(cluster): Promise<Findings> {
    const topic = cluster.topics.find(({ name }) => name === SCHEMAS_TOPIC);
    if (topic === undefined) return [];
    if (topic.partitions.length > 1) {
      return [{
        what: `${SCHEMAS_TOPIC} has ${topic.partitions.length} partitions`,
        why: "a broker's registry reads only the first one",
        mend: "recreate the topic with one partition, and import its schemas",
      }];
    }
    const { RegistryState } = await import(
      "../../processing/schemas/registry/registry_state.ts"
    );
    const { takeoverIssues } = await import(
      "../../processing/schemas/registry/takeover.ts"
    );
    const state = new RegistryState();
    await replay(cluster, state).catch((error) => {
      throw isDenied(error)
        ? new NotAvailableError(`this check needs Read on ${SCHEMAS_TOPIC}`)
        : error;
    });
    const issues = takeoverIssues(state).sort((a, b) =>
      Number(a.isHarmless) - Number(b.isHarmless)
    );
    return [
      ...issues.slice(0, SHOWN_MAX).map(({ what, effect, isHarmless }) =>
        isHarmless
          ? { note: `${what}; ${effect}` }
          : { what: `${SCHEMAS_TOPIC}: ${what}`, why: effect, mend: MEND }
      ),
      ...issues.length > SHOWN_MAX
        ? [{ note: `${SCHEMAS_TOPIC}: and ${issues.length - SHOWN_MAX} more` }]
        : [],
    ];
  },
};

async function replay(
  { host, admin, partitions }: ExaminedCluster,
  state: RegistryState,
): Promise<void> {
  const place = { topic: SCHEMAS_TOPIC, partition: 0 };
  if (!partitions.some(({ topic }) => topic === SCHEMAS_TOPIC)) {
    throw new NotAvailableError(`${SCHEMAS_TOPIC} has no leader`);
  }
  const [from, to] = await Promise.all([-2, -1].map(async (timestampMs) => {
    const [{ error, value }] = await admin.listOffsets([{
      ...place,
      timestampMs,
    }]);
    if (error !== null) throw error;
    return value!.offset;
  }));
  const consumer = new Consumer(
    new Cluster(host, admin.cluster.settings),
    readConsumerSettings({
      "bootstrap.servers": "unused:9092",
      "allow.auto.create.topics": "false",
    }),
  );
  try {
    const reader = new RangeReader(consumer, [{ ...place, from, to }], {
      deadlineMs: admin.cluster.deadline(),
    });
    while (!reader.isDone) {
      for (const { records } of await reader.poll(1000)) {
        for (const { key, value } of records) state.apply(key, value);
      }
    }
    for (const { error } of reader.missing) if (isDenied(error)) throw error;
    requireComplete(reader.missing);
  } finally {
    consumer.close();
  }
}
