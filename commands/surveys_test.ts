import { deepEqual, equal, match, ok } from "node:assert/strict";
import { DAY_MS } from "../core/platform/base/units.ts";
import { startTestBroker } from "../core/testing/fixtures/command_world.ts";
import { brokerState } from "../core/tools/brokers/broker_state.ts";

Deno.test("commands that survey a cluster", async ({ step }) => {
  const folder = await Deno.makeTempDir({ prefix: "kq-test-" });
  const broker = await startTestBroker(folder, [
    "--override",
    "offsets.topic.num.partitions=1",
  ]);
  const kq = (line: string, stdin = "") =>
    broker.kq(line.split(" "), { stdin });
  const rows = async (line: string, ...fields: string[]) =>
    JSON.parse((await kq(`${line} -o json`)).stdout).map((
      row: Record<string, unknown>,
    ) => fields.map((field) => row[field]));
  await kq("topic create idle orders");
  await kq("produce orders -H via=Shop", '{"id":1}\n{"id":2}\n');
  await kq("produce orders", 'text\n{"id":3}\n');
  await kq("offset reset billing --topic orders --to-offset 1 --execute");

  await step("consume searches, and says how far", async () => {
    for (
      const [flags, offsets, said] of [
        [
          "--until-end --where value.id>1",
          "13",
          /^found 2 in 4 records \(28 B\)\n$/,
        ],
        ["--until-end --where value.id>1 --grep sHOP", "1", /^found 1 in 4 /],
        [
          "--where value.id>1 -n 1",
          "1",
          /in 2 records .*stopped at --max-messages/,
        ],
        [
          "--grep nowhere --max-scanned 3",
          "",
          /in 3 records .*stopped at --max-scanned/,
        ],
      ] as const
    ) {
      const { exitCode, stdout, stderr } = await kq(
        `consume orders -f %o ${flags}`,
      );
      deepEqual([exitCode, stdout], [0, offsets]);
      match(stderr, said);
    }
    equal((await kq("consume orders --grep a --group billing")).exitCode, 2);
  });
  await step("topic list sorts by size", async () => {
    const [[name, size], last] = await rows(
      "topic list --sort size",
      "name",
      "sizeBytes",
    );
    deepEqual([name, last], ["orders", ["idle", 0]]);
    ok(size > 28);
  });
  await step("group list tells who reads a topic", async () => {
    deepEqual(
      await rows("group list --topic orders", "group", "lag", "topics"),
      [["billing", 3, ["orders"]]],
    );
    deepEqual(await rows("group list --topic idle"), []);
  });
  await step("many groups are asked for in parts, each once", async () => {
    const names = Array.from({ length: 250 }, (_, index) => `g${100 + index}`);
    await kq(
      "offset reset --from-file - --execute",
      names.map((name, index) => `${name},orders,0,${index % 3}\n`).join(""),
    );
    deepEqual(
      await rows("group list -r g.* --lag", "group", "lag"),
      names.map((name, index) => [name, 4 - index % 3]),
    );
  });
  await step("a control code in a name stays text in an error", async () => {
    const { stderr } = await kq("group describe a\x1b[2J");
    ok(stderr.includes("a\\u001b[2J") && !stderr.includes("\x1b"), stderr);
  });
  await step("broker list tells what a broker has", async () => {
    const [[state, leads, [{ path }], bytesIn]] = await rows(
      "broker list",
      "state",
      "leaderCount",
      "directories",
      "bytesIn",
    );
    deepEqual([state, leads, path], ["controller", 3, folder]);
    ok(bytesIn > 28);
  });
  await broker.stop();
  await Deno.remove(folder, { recursive: true });
});

Deno.test("each metric that operators alert on is explained in a sentence", () => {
  for (
    const [name, attribute, well, ill, said] of [
      ["OfflineLogDirectoryCount", "Value", 0, 1, /directory has failed/],
      ["DeadThreadCount", "Value", 0, 1, /compaction has stopped/],
      ["uncleanable-partitions-count", "Value", 0, 2, /cannot be compacted/],
      [
        "UncleanLeaderElectionsPerSec",
        "FiveMinuteRate",
        1e-9,
        1 / 300,
        /may be lost/,
      ],
      ["Process", "LoopBusyShare", 0.7, 0.71, /busy/],
      ["LogDirectory", "FullInSeconds", Infinity, 7000, /full within 2 h/],
      ["Certificate", "NotAfterMs", 31 * DAY_MS, DAY_MS, /ends at 1970-01-02/],
    ] as const
  ) {
    const problems = (value: number) =>
      brokerState([{
        domain: "",
        keys: { name },
        attributes: { [attribute]: value },
      }], 0).problems;
    deepEqual(problems(well), []);
    match(problems(ill).join(), said);
  }
});
