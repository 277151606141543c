// A script that repeats its creations and deletions keeps working while the metadata cannot change.

import { doesNotMatch, equal, match } from "node:assert/strict";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";

const TIMED_OUT = 5;

/** Runs each line on a topic that is in the wanted state, and on one that is not. */
function expectWithoutQuorum(
  [unchanged, changed]: readonly string[],
  warning: RegExp,
  exitCodes: { readonly [line: string]: number },
): Promise<void> {
  return CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t");
    cluster.brokers.zk.crash("kill");
    for (const [line, exitCode] of Object.entries(exitCodes)) {
      const repeated = await cluster.attempt(`${line} ${unchanged}`);
      equal(repeated.exitCode, exitCode, `${line}: ${repeated.stderr}`);
      match(repeated.stderr, warning);
      const failed = await cluster.attempt(`${line} ${changed}`);
      equal(failed.exitCode, TIMED_OUT, `${line}: ${failed.stderr}`);
      doesNotMatch(failed.stderr, /warning: a broker/);
    }
  });
}

Deno.test("without a quorum, the creation of an existing topic warns and keeps its exit code", () =>
  expectWithoutQuorum(["t", "missing"], /warning: a broker already lists t,/, {
    "topic create": 3,
    "topic create --if-not-exists": 0,
    "topic create --timeout=10s --if-not-exists": 0,
    "kafka-topics.sh --create --topic": 3,
    "kafka-topics.sh --create --if-not-exists --topic": 0,
  }));

Deno.test("without a quorum, the deletion of a missing topic warns and keeps its exit code", () =>
  expectWithoutQuorum(
    ["missing", "t"],
    /warning: a broker does not list missing,/,
    {
      "topic delete --yes": 4,
      "topic delete --yes --if-exists": 0,
      "topic delete --yes --if-exists --purge": 0,
    },
  ));
