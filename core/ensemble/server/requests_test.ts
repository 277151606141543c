// Compares responses with those that Apache ZooKeeper 3.8.4 returned for the same
// requests.

import { deepEqual, ok } from "node:assert/strict";
import { gunzipSync } from "node:zlib";
import { Dialogue } from "../../testing/zookeeper/dialogue.ts";
import { scenarios } from "../../testing/zookeeper/scenarios.ts";
import { simHost } from "../../testing/sim/host.ts";
import { startZnodeServer } from "../../testing/fakes/znode_server.ts";
import { DEFAULT_RULES } from "../tree/rules.ts";

const RESPONSES = new URL(
  "../../../testdata/conformance/zookeeper_answers.txt.gz",
  import.meta.url,
);

/** Lines by scenario. */
function recorded(): Map<string, string[]> {
  const text = new TextDecoder().decode(
    gunzipSync(Deno.readFileSync(RESPONSES)),
  );
  return new Map(
    text.split(/^# /m).slice(1).map((part) => {
      const [name, ...lines] = part.trimEnd().split("\n");
      return [name, lines];
    }),
  );
}

Deno.test("requests get the same responses as from ZooKeeper", async (t) => {
  const replies = recorded();
  const sim = simHost(1);
  await sim.run(async () => {
    const server = await startZnodeServer(sim.host, {
      port: 2181,
      directory: "/zk",
      rules: DEFAULT_RULES,
    });
    for (const [name, scenario] of Object.entries(scenarios)) {
      const dialogue = new Dialogue(sim.host.net, [server.address]);
      await scenario(dialogue);
      await dialogue.end();
      await t.step(name, () => {
        ok(dialogue.lines.length > 1);
        deepEqual(dialogue.lines, replies.get(name));
      });
    }
    await server.stop();
  });
});
