// No error code is dropped. Each command runs once for each error field of the responses that it
// receives, with a permanent error in that field, and must report it. It may exit with 0 only
// if its result is unchanged.
//
// `KQ_CASES=PATTERN` runs only the command lines that match.

import { equal, match } from "node:assert/strict";
import {
  CASES,
  type CommandCase,
} from "../core/testing/scenarios/commands/cases.ts";
import {
  ErrorPlanter,
  PLANTED_TEXT,
} from "../core/testing/scenarios/commands/planted_errors.ts";
import {
  attemptCase,
  comparable,
  isChanging,
  onBrokers,
  prepareCases,
} from "../core/testing/scenarios/commands/trial.ts";
import type { Terminal } from "../core/testing/scenarios/commands/terminal.ts";
import { caseStride } from "../core/testing/thoroughness.ts";

const SELECTED = Deno.env.get("KQ_CASES");
/** Every connection starts with these, so core/client/error_codes_test.ts covers them. */
const HANDSHAKE = /^(ApiVersions|Sasl)/;
/** These warn, and leave out a detail: the mirror's processes, and the voters. */
const LACKS_DETAIL =
  /^\w*(Group|Coordinator).*: kq mirror status|^DescribeQuorum.*failure-domains/;

Deno.test("every command reports a permanent error at each level of each response", async () => {
  const cases = (await prepareCases(CASES)).filter((
    { line, alongside, later },
    index,
  ) =>
    // The error would also strike the second command.
    (alongside ?? later) === undefined &&
    (SELECTED ? new RegExp(SELECTED).test(line) : index % caseStride(12) === 0)
  );
  const untried = new Map<CommandCase, string[]>();
  await onBrokers(cases, async (cluster) => {
    for (const each of cases) {
      using planter = new ErrorPlanter(null);
      await attemptCase(cluster, each, {});
      untried.set(
        each,
        [...planter.seen].filter((site) => !HANDSHAKE.test(site)),
      );
    }
  });
  const dropped: string[] = [];
  // A command may change the cluster, so each round has a new one.
  for (
    let open;
    (open = cases.filter((each) => untried.get(each)!.length > 0)).length > 0;
  ) {
    const round = open;
    await onBrokers(round, async (cluster) => {
      for (const each of round) {
        const problem = await problemAt(
          cluster,
          each,
          untried.get(each)!.pop()!,
        );
        if (problem !== null) dropped.push(problem);
      }
    });
  }
  equal(dropped.length, 0, `\n${dropped.sort().join("\n")}`);
});

async function problemAt(
  cluster: Terminal,
  each: CommandCase,
  site: string,
): Promise<string | null> {
  using planter = new ErrorPlanter(site);
  const { exitCode, stdout, stderr } = await attemptCase(cluster, each, {});
  const label = `${site}: kq ${each.line}`;
  if (!planter.hasStruck || PLANTED_TEXT.test(stdout)) return null;
  if (!PLANTED_TEXT.test(stderr)) {
    return `${label}: exit code ${exitCode} ${JSON.stringify(stderr)}`;
  }
  if (exitCode !== 0 || isChanging(each) || LACKS_DETAIL.test(label)) {
    return null;
  }
  planter.site = null;
  const healthy = await attemptCase(cluster, each, {});
  return comparable(healthy.stdout, each.varies) ===
      comparable(stdout, each.varies)
    ? null
    : `${label}: exited with 0, but printed another result`;
}

Deno.test("an error in the count of all replicas does not fail a topic's creation", async () => {
  const cases = (await prepareCases(CASES)).filter(({ line }) =>
    line.startsWith("topic create")
  ).slice(0, 1);
  await onBrokers(cases, async (cluster) => {
    using _planter = new ErrorPlanter("Metadata.topics.partitions.errorCode");
    const { exitCode, stderr } = await attemptCase(cluster, cases[0], {});
    match(stderr, /warning: Metadata failed/);
    equal(exitCode, 0, stderr);
  });
});
