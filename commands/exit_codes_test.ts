// Exit code 0 means done. Every client command runs in the simulator under each fault, and
// must give the result of a healthy cluster, or a non-zero exit code that names the cause.
//
// `KQ_CASES=PATTERN` runs only the command lines that match.

import { deepEqual, equal } from "node:assert/strict";
import { ALLOWED_CALLS } from "../core/broker/features/console/allowed_calls.ts";
import {
  CASES,
  type CommandCase,
  EXEMPT,
  QUORUM_CASES,
  SLIPS,
} from "../core/testing/scenarios/commands/cases.ts";
import {
  type CommandFault,
  DENIED,
  FAULTS,
  QUORUM_FAULTS,
} from "../core/testing/scenarios/commands/faults.ts";
import { QuorumCluster } from "../core/testing/scenarios/commands/quorum_world.ts";
import {
  ALL_COMMANDS,
  commandOf,
  type Terminal,
} from "../core/testing/scenarios/commands/terminal.ts";
import {
  attemptCase,
  consoleCases,
  effectOf,
  labelOf,
  onBrokers,
  type Outcome,
  prepareCases,
  runCases,
  type Stage,
  violation,
} from "../core/testing/scenarios/commands/trial.ts";
import { FakeProcess } from "../core/testing/fakes/fake_process.ts";
import { gateSample } from "../core/testing/thoroughness.ts";
import { ExitCode } from "../core/tools/cli/exit_code.ts";
import { type CommandResult } from "../core/testing/fixtures/command_world.ts";

const SELECTED = new RegExp(Deno.env.get("KQ_CASES") ?? "");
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

/** A command without a row gets one from its arguments. */
const derived = loaded.filter(({ name }) =>
  ![...CASES, ...QUORUM_CASES].some(({ line }) =>
    commandOf(line).name === name
  ) && !isExempt(name)
).map(({ name, args, flags }): CommandCase => ({
  line: [
    name,
    ...args.filter(({ optional }) => !optional).map((row) =>
      SAMPLE_ARGUMENTS[row.name] ?? row.name
    ),
    ..."dry-run" in flags ? ["--dry-run"] : [],
  ].join(" "),
}));

const inConsole = await consoleCases(CASES);
const clientCases = await selected([...CASES, ...derived, ...inConsole]);

defineTests("client command", onBrokers, clientCases, FAULTS);
defineTests<QuorumCluster>(
  "quorum command",
  (_cases, test) => QuorumCluster.run(test),
  await selected(QUORUM_CASES),
  QUORUM_FAULTS,
);

function isExempt(name: string): boolean {
  return Object.values(EXEMPT).some((pattern) => pattern.test(name));
}

function expectNone(found: readonly string[], advice = ""): void {
  equal(found.length, 0, [...found, advice].join("\n"));
}

async function selected(rows: readonly CommandCase[]): Promise<CommandCase[]> {
  return (await prepareCases(rows)).filter((each) =>
    SELECTED.test(labelOf(each))
  );
}

function asDryRun(line: string): string {
  return `${line.replace(/ --(execute|yes|dry-run)/, "")} --dry-run`;
}

function defineTests<C extends Terminal>(
  noun: string,
  stage: Stage<C>,
  cases: readonly CommandCase[],
  faults: readonly CommandFault<C>[],
): void {
  if (cases.length === 0) return;
  let healthyRun: Promise<Map<CommandCase, Outcome>> | undefined;
  const healthyOutcomes = () =>
    healthyRun ??= runCases(stage, cases).then((outcomes) => new Map(outcomes));

  Deno.test(`every ${noun} succeeds on a healthy cluster`, async () => {
    const failed = [...await healthyOutcomes()].filter((
      [{ mayFind }, { exitCode, stdout }],
    ) => exitCode !== 0 && !(mayFind && stdout.includes('"found"')))
      .map(([each, { stderr, stdout }]) =>
        `${labelOf(each)}: ${(stderr || stdout).slice(-1000)}`
      );
    expectNone(failed, `For a new command, ${HOW_TO_ADD}.`);
  });

  for (const fault of gateSample(faults)) {
    Deno.test(`with ${fault.name}, every ${noun} is complete or fails`, async () => {
      const healthy = await healthyOutcomes();
      const outcomes = await runCases(stage, cases, fault, healthy);
      expectNone(outcomes.flatMap(([each, outcome]) => {
        const expected = healthy.get(each)!;
        const text = (expected.exitCode === 0 || each.mayFind) &&
          violation(each, fault, outcome, expected);
        return text ? [`${labelOf(each)}: ${text.trim()}`] : [];
      }));
    });
  }

  Deno.test(`no ${noun} changes anything in a dry run, or ignores an argument`, async () => {
    const healthy = await healthyOutcomes();
    const found: string[] = [];
    await stage(cases, async (cluster) => {
      for (
        const each of cases.filter(({ line, call }) =>
          !line.startsWith("kafka-") && !call
        )
      ) {
        for await (
          const text of previewMistakes(cluster, each, healthy.get(each)!)
        ) {
          found.push(`kq ${each.line}: ${text}`);
        }
      }
    });
    expectNone(found);
  });
}

async function* previewMistakes(
  cluster: Terminal,
  each: CommandCase,
  healthy: Outcome,
): AsyncGenerator<string> {
  const { flags, args } = (await commandOf(each.line).load()).default;
  const before = await effectOf(cluster, each);
  const line = "dry-run" in flags ? asDryRun(each.line) : each.line;
  if ("regex" in flags && args[0].many && !line.includes("--share")) {
    const { stderr } = await cluster.attempt(`${line} --regex no-such-name`);
    if (!stderr.includes("no-such-name")) {
      yield "ignores a pattern that matches nothing";
    }
  }
  if (before === undefined) return;
  if (before === healthy.effect) {
    yield `kq ${each.effect} does not show what it changes`;
  }
  const { exitCode, stdout, stderr } = await attemptCase(cluster, {
    ...each,
    line,
  });
  if (exitCode !== ExitCode.DONE && exitCode !== ExitCode.DRIFT) {
    yield `the dry run fails: ${stderr}`;
  }
  if (stdout + stderr.replace("dry run: nothing was changed\n", "") === "") {
    yield "the dry run shows nothing";
  }
  if (!line.startsWith("kafka-") && !stderr.includes("dry run:")) {
    yield "the dry run does not say that it is one";
  }
  await cluster.sleep(100);
  if (await effectOf(cluster, each) !== before) {
    yield "the dry run has changed the cluster";
  }
}

// A viewer may only describe. A reader may also consume, and produce to its own topics.
Deno.test("a dry run is denied exactly if the change is, and a restricted user changes all or nothing", async () => {
  const withDryRun = loaded.filter(({ flags }) => "dry-run" in flags);
  const cases = clientCases.filter(({ line, call }) =>
    !call && !line.startsWith("kafka-") &&
    withDryRun.some(({ name }) => name === commandOf(line).name)
  );
  const found: string[] = [];
  await onBrokers(cases, async (cluster) => {
    for (const each of cases) {
      const before = await effectOf(cluster, each);
      const isDenied = ({ exitCode, stderr }: CommandResult) =>
        exitCode !== 0 && DENIED.test(stderr);
      const dryRuns = [];
      for (const user of ["viewer", "reader", "tenant"] as const) {
        const line = asDryRun(each.line);
        const result = await attemptCase(cluster, { ...each, line }, { user });
        dryRuns.push({ user, result });
      }
      // The first user who succeeds changes the cluster, and so comes last.
      dryRuns.sort((a, b) => +isDenied(b.result) - +isDenied(a.result));
      for (const { user, result } of dryRuns) {
        const real = await attemptCase(cluster, each, { user });
        const report = (text: string) =>
          found.push(`kq ${each.line} as ${user}: ${text}`.trim());
        if (isDenied(result) !== isDenied(real)) {
          report(
            isDenied(real) ? real.stderr : `the dry run: ${result.stderr}`,
          );
        }
        if (!isDenied(real)) break;
        // A backup is a result: it has what the user could read.
        if (each.line.startsWith("backup create")) continue;
        if (await effectOf(cluster, each) !== before) report("changed a part");
      }
    }
  });
  expectNone(found);
});

Deno.test("with an application's client file, no reading command changes the cluster", () => {
  // Kafka's scripts use the file as Kafka's do. The others here are told to write or to consume.
  const acts = /^(kafka-|mirror |zk |fault |queue work)| --group /;
  const cases = clientCases.filter(({ line, call }) =>
    !call && !acts.test(line)
  );
  const settings = [
    "group.id=billing",
    "group.instance.id=billing-1",
    "transactional.id=payroll",
  ];
  return onBrokers(cases, async (cluster) => {
    // Each join, commit and fencing appends to a coordinator's log.
    const state = () =>
      ["__consumer_offsets", "__transaction_state", "__share_group_state"].map((
        topic,
      ) =>
        cluster.brokers.broker(4).broker.partitions.get(topic, 0).log!
          .logEndOffset
      ).join();
    const found: string[] = [];
    for (const each of cases) {
      const { flags } = (await commandOf(each.line).load()).default;
      const isChange = "dry-run" in flags &&
        !each.line.startsWith("backup create");
      const line = isChange ? asDryRun(each.line) : each.line;
      const before = state();
      const { exitCode, stderr } = await attemptCase(
        cluster,
        { ...each, line },
        // A piped `consume` would need --commit or --no-commit.
        {
          settings,
          process: new FakeProcess({
            stdin: each.stdin,
            stdoutIsTerminal: line.startsWith("consume "),
          }),
        },
      );
      if (exitCode === ExitCode.USAGE) found.push(`kq ${line}: ${stderr}`);
      if (state() !== before) found.push(`kq ${line}: changed the cluster`);
    }
    expectNone(found);
  });
});

Deno.test("every likely mistake fails or warns", () =>
  onBrokers([], async (cluster) => {
    await cluster.fill("hanging");
    await cluster.leaveHanging("hanging");
    const found: string[] = [];
    for (const slip of SLIPS.filter(({ line }) => SELECTED.test(line))) {
      for (const line of slip.setup ?? []) await cluster.kq(line);
      const { exitCode, stderr } = await cluster.attempt(slip.line, {
        stdin: slip.stdin,
      });
      if (exitCode === slip.exitCode && slip.stderr.test(stderr)) continue;
      found.push(`kq ${slip.line}: exited with ${exitCode}: ${stderr}`);
    }
    expectNone(found);
  }));

Deno.test("a tenant's command succeeds within its own names, or with --allow-hidden", () =>
  onBrokers([], async (cluster) => {
    await cluster.fill("own-a");
    const asTenant = (line: string) =>
      cluster.attempt(line, { user: "tenant" });
    for (
      const line of [
        "topic list",
        "topic describe --under-replicated",
        "topic list -r o.*",
        "group list --lag",
        "group describe billing",
        "offset export billing",
        "wait group billing --lag 99",
        "topic list orders",
        "topic list -r own-.*|orders",
        "group list billing",
        "offset export billing --topic orders",
        "backup create --to /a --topic own-.*",
        "backup create --to /b --allow-hidden",
      ]
    ) {
      const { exitCode, stderr } = await asTenant(line);
      equal(exitCode, 0, `kq ${line}: ${stderr}`);
    }
    for (
      const line of [
        "topic list payroll",
        "export --only topics",
        "cluster health",
        "backup create --to /c --topic own-?.*",
        "backup create --to /c",
      ]
    ) {
      equal((await asTenant(line)).exitCode, 1, line);
    }
    const line = "group describe billing --allow-hidden -o json";
    const { exitCode, stdout } = await asTenant(line);
    deepEqual([exitCode, JSON.parse(stdout)[0].isPartial], [0, true]);
    await cluster.kill([3, 5]);
    equal((await asTenant(line)).exitCode, 1);
  }));

Deno.test("every command that the console runs has a case", () =>
  expectNone(
    [...ALLOWED_CALLS.keys()].filter((name) =>
      !inConsole.some(({ call }) => call?.command === name)
    ),
  ));

Deno.test("every changing command has --dry-run, and every listing has -o", () => {
  const found = loaded.flatMap(({ name, flags }) => [
    ...CHANGING_VERB.test(name) && !("dry-run" in flags)
      ? [`kq ${name} needs dryRunFlags`]
      : [],
    ...LISTING_VERB.test(name) && !("output" in flags)
      ? [`kq ${name} needs outputFlags`]
      : [],
  ]);
  expectNone(found);
});
