import { strictEqual } from "node:assert/strict";
import { BadReplicas } from "../../../broker/features/replica_checks/bad_replicas.ts";
import { FreeSpace } from "../../../log/directories/free_space.ts";
import { FollowerReads } from "../../../replication/replicas/leader/follower_reads.ts";
import { ReplicaDisk } from "../../../replication/replicas/replica_disk.ts";
import { Partition } from "../../../replication/replicas/partition.ts";
import { PeerHeartbeats } from "../../../replication/replicas/peer_heartbeats.ts";
import { ReplicaTruncator } from "../../../replication/replicas/truncate_replica.ts";
import { caseCount } from "../../thoroughness.ts";
import { runScenario } from "../scenario.ts";
import {
  badNodesScenario,
  type BadNodesShape,
  runBadNodes,
} from "./bad_nodes.ts";
import { expectCaught, fixGetter, replace } from "./safeguards.ts";

const SEED_COUNT = caseCount(4, 3000);

Deno.test(`half-broken and old nodes end with equal replicas (${SEED_COUNT} seeds)`, async () => {
  const failures: string[] = [];
  for (let seed = 1; seed <= SEED_COUNT; seed++) {
    const { failure } = await runScenario(badNodesScenario, seed);
    if (failure !== null) {
      failures.push(`deno task sim ${seed} bad-nodes: ${String(failure)}`);
    }
  }
  strictEqual(failures.length, 0, failures.join("\n"));
});

function catches(
  name: string,
  shape: BadNodesShape,
  reason: RegExp,
  remove: () => () => void,
): void {
  const fixed = { nodeCount: 3, hasFastFailover: true, ...shape };
  Deno.test(`the bad nodes catch it if ${name}`, () =>
    expectCaught(
      { ...badNodesScenario, run: (run) => runBadNodes(run, fixed) },
      reason,
      remove,
    ));
}

const NOT_RESUMED = /Writes have not resumed/;

catches(
  "a follower joins without comparing its batches",
  { faults: ["old snapshots"] },
  /replicas .* differ/,
  () => fixGetter(Partition, "isCompared", true),
);

catches(
  "the losing side is not set aside",
  { faults: ["old snapshots"] },
  /last copy was destroyed/,
  () => replace(ReplicaTruncator, "mustKeep", () => () => false),
);

catches(
  "a corrupt replica is not rebuilt",
  { faults: ["corrupt batch"] },
  /replicas .* differ/,
  () => replace(BadReplicas, "report", () => () => null),
);

catches(
  "a follower rejoins the ISR without fetching",
  { faults: ["blocked port"], hasFastFailover: false },
  /without a fetch/,
  () => replace(FollowerReads, "isFollowing", () => () => true),
);

catches(
  "health ignores followers that do not fetch",
  { faults: ["blocked port"], hasFastFailover: false },
  /Health finds no problem/,
  () => replace(FollowerReads, "heardMs", () => () => Infinity),
);

catches(
  "the controller ignores what other brokers cannot reach",
  { faults: ["blocked port"], nodeCount: 5 },
  NOT_RESUMED,
  () => replace(PeerHeartbeats, "cannotReach", () => () => false),
);

catches(
  "a leader waits for a follower that cannot reach it",
  { faults: ["blocked port"] },
  NOT_RESUMED,
  () =>
    replace(PeerHeartbeats, "isCut", () => PeerHeartbeats.prototype.isSilent),
);

catches(
  "a replica on a full disk does not step aside",
  { faults: ["filling disk"] },
  NOT_RESUMED,
  () => fixGetter(ReplicaDisk, "isSteppingAside", false),
);

catches(
  "followers ignore the reserved space",
  { faults: ["filling disk"] },
  /Replication has left only/,
  () => {
    const undos = [
      fixGetter(ReplicaDisk, "isOutOfSpace", false),
      replace(FreeSpace, "hasRoomToReplicate", () => () => true),
    ];
    return () => undos.forEach((undo) => undo());
  },
);
