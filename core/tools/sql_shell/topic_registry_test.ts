import { deepEqual, equal } from "node:assert/strict";
import { sleep } from "../../platform/host/host.ts";
import {
  SCHEMAS_TOPIC,
  TopicRegistry,
} from "../../processing/sql/registry/topic_registry.ts";
import { withBrokers } from "../../testing/fixtures/broker_world.ts";
import { loadLazyModules } from "../../testing/lazy_modules.ts";
import { SqlTopics } from "./topics.ts";

await loadLazyModules();

Deno.test("a registry forgets its schemas and offsets when _schemas is recreated", () =>
  withBrokers(1, async (world) => {
    const host = world.host(1);
    const context = {
      host,
      interrupted: new AbortController().signal,
      note() {},
    };
    // The reader's client does not see the deletion, so its cached metadata has the old topic.
    const [topics, readerTopics] = [0, 1].map(() =>
      new SqlTopics(
        context,
        new Map([["bootstrap.servers", "b1:9092"]]),
        undefined,
      )
    );
    const [writer, reader] = [topics, readerTopics].map((own) =>
      new TopicRegistry(own, host.clock)
    );
    await writer.register("old", { schema: '"int"' });
    await writer.register("old", { schema: '"long"' });
    deepEqual(await reader.ids("old"), [1, 2]);

    await topics.remove(SCHEMAS_TOPIC);
    await sleep(host.clock, 1000);
    equal(await writer.register("new", { schema: '"string"' }), 1);
    equal((await reader.byId(1))?.schema, '"string"');
    deepEqual([await reader.ids("old"), await reader.ids("new")], [[], [1]]);
    await topics.close();
    await readerTopics.close();
  }));
