import { equal, match } from "node:assert/strict";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";

Deno.test("a dry run of a preferred election fails where the election does", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t --replica-assignment 2:1,1:2");
    await cluster.kq("topic create single --replica-assignment 2");
    await cluster.kill([2]);
    const stdin = JSON.stringify({
      partitions: [{ topic: "t", partition: 9 }],
    });
    for (
      const [selection, exitCode, message] of [
        ["t:0", 1, /t-0: Broker 2, the preferred leader, is offline/],
        ["single", 1, /single-0: Broker 2, the preferred leader, is offline/],
        ["t:1", 0, /no partition needs an election/],
        ["--path-to-json-file -", 4, /t-9: .*UNKNOWN_TOPIC_OR_PARTITION/],
      ] as const
    ) {
      for (const flag of [" --dry-run", ""]) {
        const result = await cluster.attempt(
          `election preferred ${selection}${flag}`,
          { stdin },
        );
        match(result.stderr, message);
        equal(result.exitCode, exitCode);
      }
    }
  }));
