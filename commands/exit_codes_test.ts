// Exit code 0 means done. Every client command runs in the simulator under each fault, and
// must give the result of a healthy cluster, or a non-zero exit code that names the cause.

import { deepEqual } from "node:assert/strict";
import {
  ALL_COMMANDS,
  CommandCluster,
  commandOf,
} from "../core/testing/scenarios/commands/world.ts";
import {
  CASES,
  type CommandCase,
  EXEMPT,
} from "../core/testing/scenarios/commands/cases.ts";
import { ExitCode } from "../core/tools/cli/exit_code.ts";
import { FAULTS } from "../core/testing/scenarios/commands/faults.ts";
import {
  effectOf,
  type Outcome,
  prepareCases,
  runCases,
  setUp,
  violation,
} from "../core/testing/scenarios/commands/trial.ts";

const HOW_TO_ADD =
  "add a row to CASES, or a reason to EXEMPT, in core/testing/scenarios/commands/cases.ts";
const SAMPLE_ARGUMENTS: Readonly<Record<string, string>> = {
  TOPIC: "orders",
  GROUP: "billing",
  ID: "3",
};
const CHANGING_VERB =
  /(^| )(abort|add|alter|apply|cancel|compact|create|delete|drain|execute|grow|import|produce|promote|prune|purge|recover|redrive|register|reload|remove(-\w+)?|reset|restore|rotate|secure|seek|set|shrink|undelete|unset)$/;
const LISTING_VERB =
  / (check|describe|dirs|get|health|info|list|ls|stat|status)$/;

const loaded = await Promise.all(
  ALL_COMMANDS.map(async ({ name, load }) => ({
    name,
    ...(await load()).default,
  })),
);

/** A client command without a row gets one from its arguments. */
const derived = loaded.filter(({ name, flags }) =>
  ("command-config" in flags || "zookeeper" in flags) &&
  !CASES.some(({ line }) => commandOf(line).name === name) &&
  !Object.values(EXEMPT).some((pattern) => pattern.test(name))
).map(({ name, args, flags }): CommandCase => ({
  line: [
    name,
    ...args.filter(({ optional }) => !optional).map((row) =>
      SAMPLE_ARGUMENTS[row.name] ?? row.name
    ),
    ..."dry-run" in flags ? ["--dry-run"] : [],
  ].join(" "),
}));
const cases = await prepareCases([...CASES, ...derived]);

let healthyRun: Promise<Map<CommandCase, Outcome>> | undefined;

function healthyOutcomes(): Promise<Map<CommandCase, Outcome>> {
  return healthyRun ??= runCases(cases).then((outcomes) => new Map(outcomes));
}

Deno.test("every client command succeeds on a healthy cluster", async () => {
  const failed = [...await healthyOutcomes()].filter(([, { exitCode }]) =>
    exitCode !== 0
  )
    .map(([{ line }, { stderr, stdout }]) =>
      `kq ${line}: ${stderr || stdout}`.slice(0, 300)
    );
  deepEqual(
    failed,
    [],
    `${failed.join("\n")}\nFor a new command, ${HOW_TO_ADD}.`,
  );
});

for (const fault of FAULTS) {
  Deno.test(`with ${fault.name}, every client command is complete or fails`, async () => {
    const healthy = await healthyOutcomes();
    const found = (await runCases(cases, fault, healthy)).flatMap(
      ([each, outcome]) => {
        const expected = healthy.get(each)!;
        const text = expected.exitCode === 0 &&
          violation(each, fault, outcome, expected);
        return text ? [`kq ${each.line}: ${text.trim()}`] : [];
      },
    );
    deepEqual(found, [], found.join("\n"));
  });
}

Deno.test("--dry-run changes nothing, and no name or pattern is ignored", async () => {
  const healthy = await healthyOutcomes();
  const found: string[] = [];
  await CommandCluster.run(async (cluster) => {
    await setUp(cluster, cases);
    for (const each of cases) {
      const { name, flags, args } = loaded.find(({ name }) =>
        name === commandOf(each.line).name
      )!;
      if (name.startsWith("kafka-")) continue;
      const before = await effectOf(cluster, each);
      const line = "dry-run" in flags
        ? `${each.line.replace(/ --(execute|yes)/, "")} --dry-run`
        : each.line;
      if ("regex" in flags && args[0].many) {
        const { stderr } = await cluster.attempt(
          `${line} --regex no-such-name`,
        );
        if (!stderr.includes("no-such-name")) {
          found.push(`kq ${name} ignores a pattern that matches nothing`);
        }
      }
      if (before === undefined) continue;
      if (before === healthy.get(each)!.effect) {
        found.push(
          `kq ${each.effect} does not show what kq ${each.line} changes`,
        );
      }
      const { exitCode, stderr } = await cluster.attempt(line, {
        stdin: each.stdin,
      });
      if (exitCode !== ExitCode.DONE && exitCode !== ExitCode.DRIFT) {
        found.push(`kq ${line}: ${stderr}`);
      }
      await cluster.sleep(100);
      if (await effectOf(cluster, each) !== before) {
        found.push(`kq ${line} has changed the cluster`);
      }
    }
  });
  deepEqual(found, [], found.join("\n"));
});

Deno.test("every changing command has --dry-run, and every listing has -o", () => {
  const found = loaded.flatMap(({ name, flags }) => [
    ...CHANGING_VERB.test(name) && !("dry-run" in flags)
      ? [`kq ${name} needs dryRunFlags`]
      : [],
    ...LISTING_VERB.test(name) && !("output" in flags)
      ? [`kq ${name} needs outputFlags`]
      : [],
  ]);
  deepEqual(found, [], found.join("\n"));
});
