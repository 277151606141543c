import { strictEqual } from "node:assert/strict";
import {
  type SavedTopic,
  savedTopicToJson,
} from "../../replication/metadata/saved_topic.ts";
import { ZERO_UUID } from "../../replication/metadata/uuid.ts";
import { encodeSnapshot } from "./metadata_copy.ts";

Deno.test("a copy is encoded as sorted JSON, and can yield after each topic and znode", async () => {
  const numbers = { controllerEpoch: 1, lastProducerId: -1, brokerSequence: 0 };
  for (const names of [[], ["B", "a", "a-10", "a-9"]]) {
    const topics = names.map((name): SavedTopic => ({
      name,
      topicId: ZERO_UUID,
      config: new Map(),
      partitions: [],
    }));
    const znodes = names.map((name) => [`/${name}`, '"é"\n'] as const);
    let yieldCount = 0;
    const text = await encodeSnapshot({
      topics: new Map(topics.toReversed().map((each) => [each.name, each])),
      znodes: new Map(znodes.toReversed()),
      ...numbers,
    }, { isOver: () => true, next: () => Promise.resolve(void yieldCount++) });
    strictEqual(
      text,
      JSON.stringify({
        topics: topics.map(savedTopicToJson),
        znodes,
        ...numbers,
      }),
    );
    strictEqual(yieldCount, 2 * names.length);
  }
});
