// A group whose metadata does not fit into a record batch of `__consumer_offsets`.

import { deepEqual, equal, match } from "node:assert/strict";
import { withSites } from "../../core/testing/fixtures/mirror_world.ts";

Deno.test("the broker logs an oversized group once a minute, with a remedy that works", () =>
  withSites({ a: { "message.max.bytes": 400 } }, async ({ a }) => {
    const topic = "t".repeat(200);
    await a.write(topic, ["v"]);
    for (let attempt = 0; attempt < 2; attempt++) {
      await a.attempt(`consume ${topic} --group big --until-end --timeout 5s`);
    }
    const lines = a.brokers[0].warnings.filter((line) =>
      line.includes('"big"')
    );
    equal(lines.length, 1);
    match(
      lines[0],
      /^Cannot store group "big" in __consumer_offsets-0: its \d+ bytes exceed/,
    );
    await a.kq(lines[0].split("run: kq ")[1]);
    deepEqual(await a.read(topic, "--group big"), ["v"]);
  }));
