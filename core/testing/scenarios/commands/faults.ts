// The faults under which commands/exit_codes_test.ts runs each command.

import type { QuorumCluster } from "./quorum_world.ts";
import type { RunOptions, Terminal } from "./terminal.ts";
import type { CommandCluster } from "./world.ts";
import { FakeProcess } from "../../fakes/fake_process.ts";

export interface CommandFault<C = Terminal> {
  readonly name: string;
  /** A command that fails must print this, on standard error or in its report. */
  readonly cause: RegExp;
  readonly user?: RunOptions["user"];
  /** Runs once before all commands, and `end` after them. */
  readonly begin?: (cluster: C) => Promise<void>;
  readonly end?: (cluster: C) => Promise<void>;
  /** Runs while a command waits to send a request. `topic` is the one that it works on. */
  readonly meanwhile?: (
    cluster: C,
    topic: string,
    process: FakeProcess,
  ) => Promise<void>;
  /** Undoes `meanwhile`. Such a fault runs only with commands that change nothing. */
  readonly undo?: (cluster: C) => Promise<void>;
  /** Every write to standard output fails in this way. */
  readonly stdoutError?: "closed" | "noSpace";
  /** It strikes the command's own process, which a call of the console does not have. */
  readonly needsProcess?: true;
  /** Turns the healthy result into another one that is right under this fault. */
  readonly changeResult?: (healthy: string) => string;
}

const UNAVAILABLE =
  /leader|offline|coordinator|not available|not running|timed? ?out|in time|initTransactions|replica|broker \d|unreachable|connect|quorum|voter/i;
export const DENIED = /authoriz|permission/i;

function down(
  name: string,
  ...ids: number[]
): CommandFault<CommandCluster | QuorumCluster> {
  return {
    name,
    cause: UNAVAILABLE,
    begin: (cluster) => cluster.kill(ids),
    end: (cluster) => cluster.restart(ids),
  };
}

/** The data that all cases share. */
export async function fillOrders(
  cluster: Pick<CommandCluster, "fill" | "kq">,
  values?: readonly string[],
): Promise<void> {
  await cluster.fill("orders", values, " -c cleanup.policy=compact");
  await cluster.kq("offset seek billing orders 1 --execute");
}

async function recreateOrders(
  cluster: CommandCluster,
  values?: readonly string[],
): Promise<void> {
  await cluster.kq("topic delete orders --yes --purge");
  await cluster.sleep(200);
  await fillOrders(cluster, values);
}

const COMMON_FAULTS: readonly CommandFault[] = [
  { name: "no permission", cause: DENIED, user: "stranger" },
  {
    name: "a closed standard output",
    cause: /standard output/,
    stdoutError: "closed",
    needsProcess: true,
  },
  {
    name: "a full standard output",
    cause: /standard output/,
    stdoutError: "noSpace",
    needsProcess: true,
  },
  {
    name: "an interrupt",
    // The exit code 130 names it.
    cause: /^130 /,
    needsProcess: true,
    meanwhile: (_cluster, _topic, process) =>
      Promise.resolve(process.signal("SIGINT")),
  },
];

export const FAULTS: readonly CommandFault<CommandCluster>[] = [
  down("an offline partition", 3, 5),
  down("a broker down", 2),
  down("the group and transaction coordinator down", 4),
  {
    name: "the coordinator ensemble down",
    // A client sees only that a broker does not respond, or no longer acts as leader.
    cause:
      /coordinator|controller|ensemble|zk:2181|timed? ?out|in time|did not (answer|respond|finish)|not the leader|has no members|fault rebalance: Group \S+ does not exist/i,
    // The ensemble now limits the failures that the cluster survives.
    changeResult: (healthy) =>
      healthy.replaceAll(
        /(?<= 0 [a-z ]+ \(limit: )[^)]+/g,
        "the metadata quorum",
      ),
    begin: (cluster) => {
      cluster.brokers.zk.crash("kill");
      cluster.brokers.zk.restart();
      return cluster.sleep(8000);
    },
    end: async (cluster) => {
      await cluster.startEnsemble();
      await cluster.sleep(20_000);
    },
  },
  {
    name: "permission for some topics and groups",
    cause: DENIED,
    user: "tenant",
  },
  {
    name: "permission for the cluster and some topics",
    cause: DENIED,
    user: "operator",
  },
  { name: "a deny ACL on one topic", cause: DENIED, user: "auditor" },
  {
    name: "a topic recreated meanwhile",
    cause: /recreated|deleted|truncated|does not exist|offset/i,
    meanwhile: (cluster) => recreateOrders(cluster, ["x", "y", "z"]),
    undo: (cluster) => recreateOrders(cluster),
  },
  {
    name: "a leader change meanwhile",
    cause: /leader|reassign/i,
    meanwhile: (cluster, topic) => cluster.changeLeader(topic),
  },
  ...COMMON_FAULTS,
];

export const QUORUM_FAULTS: readonly CommandFault<QuorumCluster>[] = [
  down("a voter down", 1),
  down("most voters down", 1, 2),
  {
    name: "a new quorum leader meanwhile",
    cause: UNAVAILABLE,
    meanwhile: (cluster) => cluster.changeLeader(),
  },
  ...COMMON_FAULTS,
];
