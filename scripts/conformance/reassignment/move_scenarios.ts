// The scenarios for ReassignPartitionsCommand and LeaderElectionCommand, in order; some
// depend on the state that others leave.

import { createAdmin } from "../../../core/client/admin.ts";
import { denoHost } from "../../../core/platform/host/deno_host.ts";
import type { MoveTools } from "./move_tools.ts";

type Scenario = readonly [
  name: string,
  run: (tools: MoveTools) => Promise<void>,
];

const SMALL = "mv-small";
const LARGE = "mv-large";
const DONE = /^Reassignment of partition \S+ is completed/;

interface Move {
  readonly topic: string;
  readonly partition: number;
  readonly replicas: readonly number[];
  readonly log_dirs?: readonly string[];
}

const plan = (...partitions: Move[]) => ({ version: 1, partitions });
const small = (partition: number, ...replicas: number[]) => ({
  topic: SMALL,
  partition,
  replicas,
});
const large = (...replicas: number[]) => ({
  topic: LARGE,
  partition: 0,
  replicas,
});

async function makeTopics(tools: MoveTools): Promise<void> {
  const admin = createAdmin(denoHost(), {
    "bootstrap.servers": tools.bootstrap,
  });
  const made = await admin.createTopics([
    { name: SMALL, assignments: [[1], [2], [3]] },
    { name: LARGE, assignments: [[1, 2]] },
  ]);
  for (const { error } of made) if (error !== null) throw error;
  admin.close();
  await tools.fill(LARGE, 0);
}

/** Starts a reassignment that is too slow to finish by itself. */
async function slowly(tools: MoveTools, ...more: string[]): Promise<string> {
  const file = tools.file(plan(large(3, 2)));
  const json = ["--reassignment-json-file", file];
  await tools.says("reassign", "--execute", ...json, ...more);
  return file;
}

export const moveScenarios: readonly Scenario[] = [
  ["propose, execute and verify a move", async (tools) => {
    await makeTopics(tools);
    const topics = tools.file({ version: 1, topics: [{ topic: LARGE }] });
    const generate = ["--generate", "--topics-to-move-json-file", topics];
    await tools.says("reassign", ...generate, "--broker-list", "2,3");
    await tools.says("reassign", ...generate, "--broker-list", "1,9");
    const json = [
      "--reassignment-json-file",
      tools.file(plan(small(0, 2), small(1, 3), small(2, 3, 1))),
    ];
    await tools.says("reassign", "--execute", ...json);
    await tools.until(DONE, "reassign", "--verify", ...json);
    await tools.until(/^No partition reass/, "reassign", "--list");
    await tools.says("reassign", "--verify", ...json);
    await tools.says("reassign", "--list");
    await tools.says("reassign", "--cancel", ...json);
  }],
  ["throttle a move, see it, add to it, and call it off", async (tools) => {
    const file = await slowly(tools, "--throttle", "1000");
    const json = ["--reassignment-json-file", file];
    await tools.says("reassign", "--list");
    await tools.says("reassign", "--verify", ...json);
    await tools.showThrottles([SMALL, LARGE]);
    const other = ["--reassignment-json-file", tools.file(plan(small(0, 1)))];
    await tools.says("reassign", "--execute", ...other);
    await tools.says("reassign", "--execute", "--additional", ...other);
    await tools.until(DONE, "reassign", "--verify", ...other);
    const faster = ["--additional", "--throttle", "2000"];
    await tools.says("reassign", "--execute", ...faster, ...json);
    await tools.showThrottles([SMALL, LARGE]);
    await tools.says("reassign", "--cancel", "--preserve-throttles", ...json);
    await tools.showThrottles([SMALL, LARGE]);
    await tools.says("reassign", "--list");
    await tools.says("reassign", "--verify", "--preserve-throttles", ...json);
    await tools.says("reassign", "--verify", ...json);
    await tools.showThrottles([SMALL, LARGE]);
    await tools.says("reassign", "--cancel", ...json);
  }],
  ["move replicas between log directories", async (tools) => {
    const into = async (replicas: number[], place: 0 | 1) => {
      const log_dirs = replicas.map((id) => tools.logDirectory(id, place));
      const row = { ...large(...replicas), log_dirs };
      const json = ["--reassignment-json-file", tools.file(plan(row))];
      const slow = ["--replica-alter-log-dirs-throttle", "100000000"];
      await tools.says("reassign", "--execute", ...slow, ...json);
      const done = /replica \S+ completed successfully/;
      await tools.until(done, "reassign", "--verify", ...json);
      await tools.until(DONE, "reassign", "--verify", ...json);
      await tools.says("reassign", "--verify", ...json);
    };
    await into([1, 2], 1);
    await into([1, 2], 0);
    // To another broker, and into a directory of that one.
    await into([1, 3], 1);
    const row = { ...large(1, 3), log_dirs: ["/none", "any"] };
    const json = ["--reassignment-json-file", tools.file(plan(row))];
    await tools.says("reassign", "--execute", "--timeout", "2000", ...json);
    await tools.says("reassign", "--verify", ...json);
  }],
  ["refuse plans that cannot be", async (tools) => {
    const rejected: unknown[] = [
      plan({ topic: "none", partition: 0, replicas: [1] }),
      plan(small(9, 1)),
      plan(small(0, 9)),
      plan(small(0, 1, 1)),
      plan(small(0)),
      plan(small(0, -1)),
      plan(small(0, 1), small(0, 2)),
      plan(),
      { version: 2, partitions: [] },
      "{",
    ];
    for (const each of rejected) {
      const json = ["--reassignment-json-file", tools.file(each)];
      await tools.says("reassign", "--execute", ...json);
    }
    const [unknown] = rejected;
    const json = ["--reassignment-json-file", tools.file(unknown)];
    await tools.says("reassign", "--verify", ...json);
    await tools.says("reassign", "--cancel", ...json);
  }],
  ["answer moves that no tool would ask for", async (tools) => {
    const all: readonly (readonly [number, number[] | null])[] = [
      [0, []],
      [1, [1, 1]],
      [2, [-1, 2]],
      [7, [1]],
      [8, [9]],
      [9, null],
    ];
    await tools.askFor(SMALL, all);
    await tools.askFor(SMALL, [[0, [1, 9]], [1, null], [2, [9, 8]]]);
    await tools.askFor("none", all);
  }],
  ["elect preferred leaders", async (tools) => {
    const json = [
      "--reassignment-json-file",
      tools.file(plan(small(0, 2, 1), small(1, 1, 3))),
    ];
    await tools.says("reassign", "--execute", ...json);
    await tools.until(DONE, "reassign", "--verify", ...json);
    const elect = ["--election-type", "preferred"];
    const place = ["--topic", SMALL, "--partition"];
    await tools.says("elect", ...elect, ...place, "0");
    await tools.says("elect", ...elect, ...place, "0");
    await tools.says("elect", ...elect, ...place, "9");
    await tools.says("elect", ...elect, "--topic", "none", "--partition", "0");
    const partitions = [{ topic: SMALL, partition: 1 }];
    const file = tools.file({ partitions });
    const named = [...elect, "--path-to-json-file", file];
    await tools.says("elect", ...named);
    await tools.says("elect", ...named);
    await tools.says("elect", ...elect, "--all-topic-partitions");
  }],
  ["unclean elections that are unnecessary or invalid", async (tools) => {
    const elect = ["--election-type", "unclean"];
    const place = ["--topic", SMALL, "--partition"];
    await tools.says("elect", ...elect, ...place, "0");
    await tools.says("elect", ...elect, "--topic", "none", "--partition", "0");
    await tools.says("elect", ...elect, "--all-topic-partitions");
    await tools.says("elect", "--election-type", "other", ...place, "0");
    await tools.says("elect", ...elect);
  }],
];
