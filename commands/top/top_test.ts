import { deepStrictEqual, match, ok, strictEqual } from "node:assert/strict";
import * as fc from "fast-check";
import { printable } from "../../core/tools/cli/formats/rows.ts";
import { createAdmin } from "../../core/client/admin.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import { DoctorScene } from "../../core/testing/fixtures/doctor_scene.ts";
import { type Activity, activityOf } from "../../core/tools/top/rates.ts";
import { takeSample } from "../../core/tools/top/sample.ts";
import { keysOf, TopView } from "../../core/tools/top/view.ts";

const ODD = '<b>"a,\n\x1b[2J';
const CHOICE = {
  view: "all",
  sort: "rate",
  filter: "",
  internal: false,
} as const;

/** A real sample, as if it had been taken at that time. */
async function sampleAt({ address }: DoctorScene, atMs: number) {
  const admin = createAdmin(denoHost(), { "bootstrap.servers": address });
  const sample = await takeSample(admin).finally(() => admin.close());
  const { ends, groups, beans } = sample;
  for (const part of [ends, groups, beans]) Object.assign(part, { atMs });
  return sample;
}

Deno.test("top computes rates from two samples of a broker, and prints them", async () => {
  await using scene = new DoctorScene();
  strictEqual((await scene.run(["top", "--timeout=100ms"])).exitCode, 7);
  strictEqual((await scene.run(["top", "-ocsv"])).exitCode, 2);
  await scene.broker();
  const commit = (offset: number) =>
    scene.kq([
      "offset",
      "reset",
      ODD,
      "--topic=t",
      `--to-offset=${offset}`,
      "--execute",
    ]);
  await scene.kq("produce t", "a\n");
  await commit(0);
  const before = await sampleAt(scene, 0);
  await scene.kq("produce t", `${"x".repeat(1000)}\n`.repeat(100));
  await commit(40);
  const now = await sampleAt(scene, 2000);

  const { topics, groups: [group], brokers, requests } = activityOf(
    before,
    now,
  );
  const topic = topics.find(({ name }) => name === "t")!;
  strictEqual(topic.recordsPerSecond, 50);
  strictEqual(Math.round(topic.bytesInPerSecond! / 10_000), 5);
  deepStrictEqual([group.recordsPerSecond, group.lag, group.lagPerSecond], [
    20,
    61,
    30,
  ]);
  ok(brokers[0].bytesInPerSecond! >= topic.bytesInPerSecond!);
  ok(brokers[0].residentBytes! > 0);
  ok(requests.find(({ name }) => name === "Produce")!.requestsPerSecond! > 0);

  await commit(0);
  const [reset] = activityOf(now, await sampleAt(scene, 4000)).groups;
  deepStrictEqual([reset.recordsPerSecond, reset.lagPerSecond], [null, 20]);

  const top = "top --once --interval 100ms";
  const json: Activity = JSON.parse(await scene.kq(`${top} -o json`));
  deepStrictEqual([...json.topics, ...json.groups].map(({ name }) => name), [
    "t",
    ODD,
  ]);
  ok((await scene.kq(top)).includes(`Empty  ${printable(ODD)}\n`));
  match(
    await scene.kq(`${top} --view groups -o csv`),
    /^"<b>""a,\n.*",0,101,/m,
  );
});

function ofGroups(names: readonly string[]): Activity {
  return {
    time: new Date(0).toISOString(),
    clusterId: null,
    partitionCount: 0,
    unavailableCount: 0,
    underReplicatedCount: 0,
    problems: [],
    offlineBrokers: [],
    brokers: [],
    topics: [],
    requests: [],
    groups: names.map((name, i) => ({
      name,
      state: "Stable",
      memberCount: 1,
      recordsPerSecond: 100 - i,
      lag: i,
      lagPerSecond: 0,
    })),
  };
}

Deno.test("top's keys sort, scroll, search and quit", () => {
  const view = new TopView(CHOICE);
  const after = (keys: string) => {
    for (const key of keysOf(keys)) ok(view.press(key));
    return view.lines(ofGroups(["b", "q", "a"]), { columns: 80, rows: 6 })
      .slice(3, 5).map((line) => line.at(-1) ?? "").join("");
  };
  strictEqual(after(""), "bq");
  strictEqual(after("\x1b[6~"), "qa");
  strictEqual(after("\x1bOA"), "bq");
  strictEqual(after("sss"), "aq");
  strictEqual(after("/qx\x7f\r"), "q");
  strictEqual(after("\x1b"), "aq");
  strictEqual(view.press("q"), false);
});

Deno.test("top fills any screen exactly, and no name or key can control the terminal", async () => {
  const text = fc.string({ unit: "binary-ascii" });
  const length = fc.integer({ min: 1, max: 100 });
  const size = fc.record({ columns: length, rows: length });
  await fc.assert(
    fc.property(fc.array(text), text, size, (names, keys, size) => {
      const view = new TopView(CHOICE);
      for (const key of keysOf(keys)) view.press(key);
      const lines = view.lines({ ...ofGroups(names), problems: names }, size);
      strictEqual(lines.length, size.rows);
      for (const line of lines) {
        const bare = line.startsWith("\x1b[7m") ? line.slice(4, -3) : line;
        strictEqual(printable(bare), bare);
        ok(bare.length <= size.columns);
      }
    }),
  );
});
