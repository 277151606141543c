// What docs/reference/command-line.md promises of all commands: `--yes`, the exit code after SIGTERM, and errors that name their remedy.

import { deepEqual, equal, match } from "node:assert/strict";
import { doubtfulSettings } from "../core/platform/config/broker/broker_checks.ts";
import { loadBrokerConfig } from "../core/platform/config/broker/broker_config_load.ts";
import { sleep } from "../core/platform/host/host.ts";
import { FakeProcess } from "../core/testing/fakes/fake_process.ts";
import { withThreeNodes } from "../core/testing/fixtures/three_nodes.ts";
import { allFlags } from "../core/tools/cli/args/flags.ts";
import { flagNames } from "../core/tools/cli/args/parse_args.ts";
import { run } from "../core/tools/cli/run.ts";
import { commands } from "./mod.ts";

Deno.test("every changing command accepts --yes and --execute", async () => {
  const lacking: string[] = [];
  for (const { name, load } of commands) {
    const { flags } = (await load()).default;
    if (!["dry-run", "repair", "acknowledge"].some((flag) => flag in flags)) {
      continue;
    }
    const known = Object.entries(allFlags(flags)).flatMap(([name, row]) =>
      flagNames(name, row)
    );
    if (!known.includes("--yes") || !known.includes("--execute")) {
      lacking.push(name);
    }
  }
  deepEqual(lacking, []);
  await withThreeNodes(async ({ kq }) => {
    await kq("topic create a --yes");
    await kq("topic create b --execute --dry-run");
    equal((await kq("topic list -o name")).stdout, "a\n");
  });
});

/** Words are separated by spaces, and `~` stands for a space within a word. */
const AFTER_SIGTERM: Readonly<Record<string, number>> = {
  "cluster events --follow": 0,
  "top -o ndjson": 0,
  "produce t": 0,
  "sql PRINT~t;": 0,
  "sql SELECT~*~FROM~t~EMIT~CHANGES;": 0,
  "queue work empty --group q --discard -- true": 0,
  // Their jobs are incomplete.
  "produce t --transactional-id id": 143,
  "perf consume t -n 1000": 143,
  "perf produce t -n 1000 -s 10 --throughput 1": 143,
  "wait topic missing --for 1h": 143,
};

Deno.test("SIGTERM ends an endless command with 0, and an incomplete job with 143", () =>
  withThreeNodes(async ({ world: { host }, kq }) => {
    await kq("topic create t empty");
    await kq("produce t", { stdin: '{"a":1}\n' });
    for (const line of Object.keys(AFTER_SIGTERM)) {
      const process = new FakeProcess();
      // A pipe that stays open.
      process.readStdin = () => new Promise(() => {});
      const words = line.split(" ").map((word) => word.replaceAll("~", " "));
      const running = run(["-b", "n1:9092", ...words], {
        host,
        process,
        table: commands,
      });
      await sleep(host.clock, 8000);
      process.signal("SIGTERM");
      equal(await running, AFTER_SIGTERM[line], `${line}: ${process.stderr}`);
    }
  }));

Deno.test("an error about a corrupt batch names the repair only if another replica exists, and the repair works", () =>
  withThreeNodes(async ({ world, kq, settled }) => {
    const value = `${"x".repeat(200)}\n`;
    const repair = "cluster verify copied:0 --repair";
    for (const [topic, replicas] of [["alone", "1"], ["copied", "1:2:3"]]) {
      await kq(`topic create ${topic} --replica-assignment ${replicas}`);
      // If the only batch were corrupt, the broker would find that itself before a copy reads it.
      for (let batch = 0; batch < 3; batch++) {
        await kq(`produce ${topic} -X compression.type=none`, { stdin: value });
      }
      await settled(topic);
      const { disk, host } = world.machine(1);
      const [path] = ["a", "b"].map((name) =>
        `/data/${name}/${topic}-0/${"0".repeat(20)}.log`
      )
        .filter((each) => host.disk.stat(each) !== null);
      disk.flipBit(path, 400, 3);
      for (
        const line of [
          `topic copy ${topic} ${topic}-whole`,
          `topic copy ${topic} ${topic}-part --grep x`,
          `consume ${topic} --share --group ${topic} --from-beginning --idle-timeout 8s`,
          `consume ${topic} --until-end`,
        ]
      ) {
        const { stderr } = await kq(line, {
          exitCode: line.includes("--share") ? 5 : 1,
        });
        equal(
          /kq (cluster verify \S+ --repair)/.exec(stderr)?.[1],
          topic === "alone" ? undefined : repair,
          `${line}: ${stderr}`,
        );
      }
    }
    await kq(repair);
    await settled("copied");
    equal(
      (await kq("consume copied --until-end")).stdout,
      value.repeat(3),
    );
  }));

Deno.test("the warning about min.insync.replicas says what acks=all does", () => {
  const { config } = loadBrokerConfig({ overrides: ["min.insync.replicas=2"] });
  match(
    doubtfulSettings(config).join(),
    /acknowledge acks=all with only 1 in-sync replica$/,
  );
});
