// Runs the cases on a new cluster, and compares a run under a fault with a healthy one.

import { HostError } from "../../../platform/host/host.ts";
import { FakeProcess } from "../../fakes/fake_process.ts";
import type { CommandResult } from "../../fixtures/command_world.ts";
import { type CommandCase, FILES } from "./cases.ts";
import { commandOf, type RunOptions, type Terminal } from "./terminal.ts";
import { type CaseCluster, CommandCluster } from "./world.ts";
import { type CommandFault, fillOrders } from "./faults.ts";
import { ALLOWED_CALLS } from "../../../broker/features/console/allowed_calls.ts";
import { consoleCall } from "./console.ts";

export interface Outcome extends CommandResult {
  /** The output, without what may differ between runs. */
  readonly result: string;
  /** Under a fault that changes the data: the result of a run after it. */
  readonly resultAfter?: string;
  readonly writeCount: number;
  /** The output of the case's `effect`, once the fault has ended. */
  effect?: string;
  committedCount?: number;
}

/** Runs a test on a new cluster that has what the cases need. */
export type Stage<C> = <T>(
  cases: readonly CommandCase[],
  test: (cluster: C) => Promise<T>,
) => Promise<T>;

/** Fields that depend on time, on chance, or on which replica leads. */
const VOLATILE =
  /^(topicId|leaderEpoch|isr|producerId|clusterId|checksum|.*(Ms|Seconds|PerSecond))$/;

const WHOLE_CLUSTER =
  /^(backup|broker (add|drain)|cluster|doctor|export|mirror|txn find-hanging)/;

/** How long a command in the background needs to catch up. */
const SETTLE_MS = 3000;
const STUCK_MS = 400_000;

/** The cases that the console can run, with their calls; only one for each kind of change. */
export async function consoleCases(
  cases: readonly CommandCase[],
): Promise<CommandCase[]> {
  const found: CommandCase[] = [];
  for (const each of cases) {
    const entry = commandOf(each.line);
    if (!ALLOWED_CALLS.has(entry.name)) continue;
    const call = await consoleCall(entry, each.line, each.stdin);
    const isRepeat = found.some((other) =>
      other.effect !== undefined && other.call!.command === entry.name
    );
    if (call !== null && !isRepeat) found.push({ ...each, call });
  }
  return found;
}

/** How messages show a case. */
export function labelOf({ line, call }: CommandCase): string {
  return `${call === undefined ? "kq" : "the console's"} ${line}`;
}

/** The cases with their own names filled in, and `-o json` where a command has it. */
export async function prepareCases(
  cases: readonly CommandCase[],
): Promise<CommandCase[]> {
  const prepared: CommandCase[] = [];
  for (const [index, each] of cases.entries()) {
    const { line, effect, ...rest }: CommandCase = JSON.parse(
      withNames(JSON.stringify(each), index),
    );
    prepared.push({
      ...rest,
      line: await asJson(line),
      effect: effect && await asJson(effect),
    });
  }
  // Commands that change nothing come first, so that they see the same cluster in every run.
  return prepared.sort((a, b) => Number(isChanging(a)) - Number(isChanging(b)));
}

export function isChanging({ line, effect }: CommandCase): boolean {
  return effect !== undefined || ownTopic(line) !== undefined ||
    /own-g/.test(line);
}

function ownTopic(text: string): string | undefined {
  return /own-t\d+/.exec(text)?.[0];
}

function withNames(text: string, index: number): string {
  const files = new RegExp(Object.keys(FILES).join("|"), "g");
  return text.replaceAll(
    files,
    (name) => `/${FILES[name].includes("$T") ? "$T" : "all"}-${name}`,
  )
    .replaceAll("$T", `own-t${index}`).replaceAll("$G", `own-g${index}`);
}

async function asJson(line: string): Promise<string> {
  const { flags } = (await commandOf(line).load()).default;
  return "output" in flags && !/ -[fo] /.test(line) ? `${line} -o json` : line;
}

export const onBrokers: Stage<CommandCluster> = (cases, test) =>
  CommandCluster.run(async (cluster) => {
    await setUp(cluster, cases);
    return await test(cluster);
  });

/** Creates the data that the cases need. */
export async function setUp(
  cluster: CaseCluster & Partial<Pick<CommandCluster, "leaveHanging">>,
  cases: readonly CommandCase[],
): Promise<void> {
  await fillOrders(cluster);
  await cluster.fill("payroll");
  cluster.writeFile("/all-order.avsc", FILES["order.avsc"]);
  await cluster.kq("produce payroll -p 0 --transactional-id payroll", "d\n");
  for (
    const line of [
      "offset seek payroll orders 2 --execute",
      "offset seek billing payroll 1 --execute",
      "schema register orders-value /all-order.avsc",
      "acl add operator all --cluster",
      ...["tenant", "operator"].flatMap((user) => [
        `acl add ${user} all --topic orders --group billing`,
        `acl add ${user} all --topic own- --group own- --transactional-id own- --prefix`,
      ]),
      "acl add auditor all --cluster --topic * --group * --transactional-id *",
      "acl add auditor all --topic payroll --transactional-id payroll --deny",
      ...["viewer", "reader"].flatMap((user) => [
        `acl add ${user} describe describe-configs --cluster --topic * --group *`,
        `acl add ${user} describe --transactional-id *`,
      ]),
      "acl add reader read --topic * --group *",
      "acl add reader write --topic own- --prefix",
      "quota set --user tenant produce=1GB/s",
      "user create someone",
    ]
  ) await cluster.kq(line);
  if (cases.some(({ line }) => line.startsWith("mirror"))) {
    await cluster.startMirrorTarget();
  }
  for (const each of cases) {
    const text = JSON.stringify(each);
    const index = /own-[tg](\d+)/.exec(text)?.[1];
    const topic = `own-t${index}`;
    // Only `compact` needs a compacted topic, and `topic purge` rejects one.
    const policy = each.line.startsWith("compact") ? "compact" : "delete";
    const needsGroup = index !== undefined &&
      /^(group|offset|wait|streams (status|reset)|kafka-consumer-groups)/.test(
        each.line,
      );
    if (needsGroup || text.includes(topic)) {
      await cluster.fill(topic, undefined, ` -c cleanup.policy=${policy}`);
    }
    if (needsGroup) {
      await cluster.kq(`offset seek own-g${index} ${topic} 1 --execute`);
    }
    for (const [name, content] of Object.entries(FILES)) {
      if (text.includes(name)) {
        cluster.writeFile(`/${topic}-${name}`, content.replaceAll("$T", topic));
      }
    }
    if (each.line.startsWith("txn abort")) await cluster.leaveHanging?.(topic);
    for (const line of each.setup ?? []) await runSetupLine(cluster, line);
  }
  await cluster.sleep(1000);
}

async function runSetupLine(cluster: Terminal, line: string): Promise<void> {
  const [command, stdin] = line.split(" <<< ");
  if (!line.endsWith(" &")) return void await cluster.kq(command, stdin);
  const stop = cluster.startInBackground(line.slice(0, -2));
  await cluster.sleep(SETTLE_MS);
  await stop();
}

/** @param healthy The outcomes without a fault; they tell when a fault strikes in the middle of a command. */
export function runCases<C extends Terminal>(
  stage: Stage<C>,
  all: readonly CommandCase[],
  fault?: CommandFault<C>,
  healthy?: ReadonlyMap<CommandCase, Outcome>,
): Promise<[CommandCase, Outcome][]> {
  const cases = all.filter((each) =>
    !fault?.undo || (!isChanging(each) && /orders|billing/.test(each.line))
  );
  return stage(cases, async (cluster) => {
    await fault?.begin?.(cluster);
    const outcomes: [CommandCase, Outcome][] = [];
    for (const each of cases) {
      if (each.call && fault?.needsProcess) continue;
      const writeCount = healthy?.get(each)?.writeCount ?? 0;
      // A command that changes nothing can be struck at several of its requests.
      const strikes = fault?.meanwhile && !isChanging(each)
        ? [writeCount, writeCount - 2]
        : [writeCount];
      for (const strikeAt of strikes) {
        outcomes.push([each, await runCase(cluster, each, fault, strikeAt)]);
      }
    }
    await fault?.end?.(cluster);
    await cluster.sleep(1000);
    for (const [each, outcome] of outcomes) {
      if (outcome.exitCode === 0) {
        outcome.effect = await effectOf(cluster, each);
      }
      if (each.commitsTo === undefined) continue;
      const { stdout } = await cluster.attempt(
        `offset list ${each.commitsTo} -o json`,
      );
      const rows: { offset?: number }[] = JSON.parse(stdout);
      outcome.committedCount = rows.reduce(
        (sum, { offset = 0 }) => sum + offset,
        0,
      );
    }
    return outcomes;
  });
}

async function runCase<C extends Terminal>(
  cluster: C,
  each: CommandCase,
  fault: CommandFault<C> | undefined,
  strikeAt: number,
): Promise<Outcome> {
  const { line, stdin, varies } = each;
  const { user, stdoutError, meanwhile, undo } = fault ?? {};
  const process = new FakeProcess({ stdin });
  if (stdoutError !== undefined) {
    process.writeStdout = () =>
      Promise.reject(
        new HostError(stdoutError, "Cannot write to standard output"),
      );
  }
  let writeCount = 0;
  let striking: Promise<void> | undefined;
  const beforeWrite = async () => {
    if (++writeCount === strikeAt) {
      striking = meanwhile?.(cluster, ownTopic(line) ?? "orders", process);
    }
    await striking;
  };
  const ended = await attemptCase(cluster, each, {
    user,
    process,
    beforeWrite,
  });
  await striking;
  const outcome = {
    ...ended,
    writeCount,
    result: comparable(ended.stdout, varies),
  };
  if (undo === undefined || striking === undefined) return outcome;
  const resultAfter = comparable(
    (await cluster.attempt(line, { stdin, call: each.call })).stdout,
    varies,
  );
  await undo(cluster);
  return { ...outcome, resultAfter };
}

/** Runs a case's command line, and what the case runs beside it. */
export async function attemptCase(
  cluster: Terminal,
  { line, stdin, call, alongside, later }: CommandCase,
  options: RunOptions = {},
): Promise<CommandResult> {
  const stop = alongside === undefined
    ? null
    : cluster.startInBackground(alongside);
  if (stop !== null) await cluster.sleep(SETTLE_MS);
  const stuck = Promise.withResolvers<never>();
  const cancel = cluster.terminal.host.clock.after(
    STUCK_MS,
    () => stuck.reject(new Error(`kq ${line} does not end`)),
  );
  const [result] = await Promise.all([
    Promise.race([
      cluster.attempt(line, { stdin, call, ...options }),
      stuck.promise,
    ]),
    later && cluster.sleep(SETTLE_MS).then(() => cluster.attempt(later)),
  ]);
  cancel();
  await stop?.();
  return result;
}

export async function effectOf(
  cluster: Terminal,
  { effect, effectText, line }: CommandCase,
): Promise<string | undefined> {
  if (effect === undefined) return undefined;
  const { stdout, exitCode } = await cluster.attempt(effect);
  if (effectText !== undefined) {
    return `${exitCode} ${stdout.includes(effectText)}`;
  }
  if (effect.startsWith("user list")) {
    return JSON.stringify(
      JSON.parse(stdout).filter(({ user }: { user: string }) =>
        line.includes(` ${user} `)
      ),
    );
  }
  return `${exitCode} ${comparable(stdout)}`;
}

/** The output, without what may differ between runs. */
export function comparable(
  stdout: string,
  varies: readonly string[] = [],
): string {
  if (varies.includes("*")) return "";
  try {
    return JSON.stringify(
      JSON.parse(stdout),
      (key, value) =>
        // commands/not_checked_test.ts covers the checks that could not run.
        key === "notChecked" || VOLATILE.test(key) || varies.includes(key)
          ? undefined
          : value,
    );
  } catch {
    // Partitions are read in any order.
    const lines = stdout.trimEnd().split("\n");
    return (lines.length > 1
      ? lines.map((line) => comparable(line, varies))
      : lines)
      .sort().join("\n");
  }
}

/** What is wrong with an outcome under a fault; `null` if it keeps the rule. */
export function violation(
  each: CommandCase,
  fault: CommandFault<never>,
  outcome: Outcome,
  healthy: Outcome,
): string | null {
  const { exitCode, stdout, stderr, result, committedCount = 0 } = outcome;
  const printedCount = stdout.split("\n").length - 1;
  if (committedCount > printedCount) {
    return `committed ${committedCount} records, but printed ${printedCount}`;
  }
  if (
    /the brokers hide/.test(stderr) && /^\[?\s*\{/.test(stdout) &&
    !each.isUnmarked &&
    !/"isPartial"|"reason": ?".*the brokers hide/.test(stdout)
  ) {
    return "printed JSON without the mark of an incomplete result";
  }
  // A finding is the cause of the exit code.
  const report = fault.stdoutError === undefined ? stdout : healthy.stdout;
  if (each.mayFind && exitCode === 1 && report.includes('"found"')) return null;
  if (exitCode !== 0) {
    return fault.cause.test(`${exitCode} ${stderr}${stdout}`)
      ? null
      : `exited with ${exitCode} without naming the cause: ${stderr}`;
  }
  if (outcome.effect !== healthy.effect) {
    return `exited with 0, but ${each.effect} shows ${
      difference(outcome.effect!, healthy.effect!)
    }`;
  }
  // A reader that closes the pipe does not want the rest, but a password cannot be printed again.
  if (
    fault.stdoutError === "closed" && !healthy.stdout.includes('"password"')
  ) return null;
  if (fault.stdoutError !== undefined) {
    return healthy.stdout === "" || stdout !== ""
      ? null
      : "exited with 0, but its output was lost";
  }
  if (result === healthy.result || result === outcome.resultAfter) return null;
  if (result === fault.changeResult?.(healthy.result)) return null;
  // Only a claim about the whole cluster fails for what ACLs hide.
  if (
    !WHOLE_CLUSTER.test(each.line) && /^note: .*the brokers hide/m.test(stderr)
  ) return null;
  // A group's description covers the topics that the user may see, and has only the mark.
  if (
    each.line.startsWith("group describe") && stdout.includes('"isPartial"')
  ) return null;
  // Kafka's scripts exit with 0 for a restricted user, and a page shows the warning.
  if (
    (each.line.startsWith("kafka-") || each.call) &&
    /warning: .*the brokers hide/.test(stderr)
  ) return null;
  return `exited with 0, but printed ${difference(result, healthy.result)}`;
}

function difference(actual: string, expected: string): string {
  let at = 0;
  while (at < actual.length && actual[at] === expected[at]) at++;
  const part = (text: string) =>
    text.slice(Math.max(at - 30, 0), at + 60).replaceAll("\n", " ");
  return `«${part(actual)}» instead of «${part(expected)}»`;
}
