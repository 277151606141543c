// Every command that changes something loses the responses to its changes. It must succeed with
// its effect, or report that the outcome is unknown. `KQ_CASES=PATTERN` selects command lines.

import { doesNotMatch, equal, match, ok } from "node:assert/strict";
import { FakeProcess } from "../core/testing/fakes/fake_process.ts";
import {
  CASES,
  type CommandCase,
  QUORUM_CASES,
} from "../core/testing/scenarios/commands/cases.ts";
import { QuorumCluster } from "../core/testing/scenarios/commands/quorum_world.ts";
import type { Terminal } from "../core/testing/scenarios/commands/terminal.ts";
import {
  attemptCase,
  effectOf,
  onBrokers,
  prepareCases,
} from "../core/testing/scenarios/commands/trial.ts";
import { CommandCluster } from "../core/testing/scenarios/commands/world.ts";
import { apiKeys } from "../core/platform/wire/kafka/api_keys.ts";
import {
  type Loss,
  LossyLink,
} from "../core/testing/scenarios/lost_responses/lossy_link.ts";

const SELECTED = new RegExp(Deno.env.get("KQ_CASES") ?? "");
/** It writes only to an object store or to files. */
const EXEMPT = /^backup create /;
/** After one lost response, their retry shows that the change is complete. */
const RECOVERING = /^(acl remove|topic delete) /;
/** It first commits its unchanged progress as a trial. Losing that response leaves no outcome open. */
const STARTS_WITH_TRIAL = /^queue redrive /;

async function changingCases(
  all: readonly CommandCase[],
): Promise<CommandCase[]> {
  return (await prepareCases(all)).filter(({ line, effect }) =>
    effect !== undefined && !EXEMPT.test(line) && SELECTED.test(line)
  );
}

const cases = await changingCases(CASES);
const quorumCases = await changingCases(QUORUM_CASES);

/** @returns What is wrong with the command's report; `null` if nothing is. */
async function violation(
  cluster: Terminal,
  each: CommandCase,
  loss: Loss,
  isInterrupted: boolean,
): Promise<string | null> {
  const before = await effectOf(cluster, each);
  const link = new LossyLink(cluster.terminal.host);
  const process = new FakeProcess({ stdin: each.stdin });
  link.arm(
    loss,
    STARTS_WITH_TRIAL.test(each.line) ? [apiKeys.Produce] : undefined,
  );
  if (isInterrupted) void link.struck.then(() => process.signal("SIGINT"));
  const { exitCode, stdout, stderr } = await attemptCase(cluster, each, {
    host: link.host,
    process,
  });
  await cluster.sleep(500);
  const hasChanged = await effectOf(cluster, each) !== before;
  const report = `exit code ${exitCode}: ${stderr}`;
  if (!link.hasStruck) return `nothing was lost; ${report}`;
  if (exitCode === 0) {
    return hasChanged || each.effectText ? null : `no effect, but ${report}`;
  }
  if (loss === "one response" && RECOVERING.test(each.line)) {
    return `its retry succeeded, but ${report}`;
  }
  if (hasChanged && /nothing was changed/.test(stderr)) {
    return `it took effect, but ${report}`;
  }
  // A transaction that was never committed has a known outcome.
  if (!hasChanged && /, \d+ aborted/.test(stderr)) return null;
  return /outcome is unknown/.test(stderr + stdout)
    ? null
    : `no response, but ${report}`;
}

for (
  const [loss, isInterrupted] of [
    ["one response", false],
    ["the response and the cluster", false],
    ["every response", true],
  ] as const
) {
  const title = `loses ${loss}${
    isInterrupted ? " and is interrupted" : ""
  } reports a true outcome`;
  const check = async (
    cluster: Terminal,
    all: readonly CommandCase[],
  ): Promise<void> => {
    const found: string[] = [];
    for (const each of all) {
      const problem = await violation(cluster, each, loss, isInterrupted);
      if (problem !== null) found.push(`kq ${each.line}: ${problem}`);
    }
    ok(found.length === 0, found.join("\n"));
  };
  Deno.test(`a command that ${title}`, () =>
    onBrokers(cases, (cluster) => check(cluster, cases)));
  Deno.test(`a quorum command that ${title}`, () =>
    QuorumCluster.run((cluster) => check(cluster, quorumCases)));
}

Deno.test("a deletion whose retry finds nothing left succeeds, and lists what it deleted", () =>
  CommandCluster.run(async (cluster) => {
    const losing = async (apiKey: number, line: string) => {
      const link = new LossyLink(cluster.terminal.host);
      link.arm("one response", [apiKey]);
      const result = await cluster.attempt(line, { host: link.host });
      ok(link.hasStruck, line);
      equal(result.exitCode, 0, result.stderr);
      return result;
    };
    await cluster.fill("live");
    await cluster.fill("trashed");
    await cluster.kq("topic delete trashed --yes");
    for (const topic of ["live", "trashed"]) {
      const { stdout } = await losing(
        apiKeys.PurgeDeletedTopics,
        `topic delete ${topic} --purge --yes -o json`,
      );
      equal(JSON.parse(stdout)[0].deleted, true);
    }

    await cluster.kq("acl add ann read write --topic a --topic b");
    const { stdout } = await losing(
      apiKeys.DeleteAcls,
      "acl remove ann read write --topic a --yes --force -o json",
    );
    equal(JSON.parse(stdout).length, 2);
    const { stderr } = await losing(
      apiKeys.DeleteAcls,
      "kafka-acls.sh --remove --topic b --force",
    );
    doesNotMatch(stderr, /no ACL was removed/);
    doesNotMatch((await cluster.attempt("acl list")).stdout, /ann/);
  }));

for (const api of ["OffsetCommit", "Produce"] as const) {
  const redrives = cases.filter(({ line }) => STARTS_WITH_TRIAL.test(line));
  Deno.test(`a redrive that loses the cluster at its first ${api} suggests no other group`, () =>
    onBrokers(redrives, async (cluster) => {
      for (const each of redrives) {
        const link = new LossyLink(cluster.terminal.host);
        link.arm("the response and the cluster", [apiKeys[api]]);
        const { stderr } = await attemptCase(cluster, each, {
          host: link.host,
        });
        match(stderr, /cannot record the progress/);
        doesNotMatch(stderr, /--progress-group|--untracked/);
        equal(stderr.includes("may repeat the last batch"), api === "Produce");
      }
    }));
}
