// The safeguards that scripts/checks/node-safeguards removes, and what must notice each removal.

import type { BadNodesShape } from "../../core/testing/scenarios/nodes/bad_nodes.ts";

/** A run of the bad-nodes scenario. */
export interface SimulationCheck {
  readonly seed: number;
  readonly shape: BadNodesShape;
}

/** The tests of a file in core/ whose names contain `test`. */
export interface TestCheck {
  readonly testFile: string;
  readonly test: string;
}

interface Safeguard {
  /** In core/. */
  readonly file: string;
  /** Occurs once in the file. */
  readonly expression: string;
  /** What stands for the expression without the safeguard. */
  readonly without: string;
  readonly caughtBy: SimulationCheck | TestCheck;
}

const ONE_HISTORY_TEST = "broker/kraft/one_history_test.ts";
const HALF_BROKEN_TEST = "broker/lifecycle/half_broken_test.ts";
const REPLICA_CHECKS_TEST =
  "broker/features/replica_checks/replica_checks_test.ts";
const SELF_REPAIR_TEST = "broker/features/self_repair/self_repair_test.ts";

function simulation(seed: number, shape: BadNodesShape): SimulationCheck {
  return { seed, shape: { nodeCount: 3, hasFastFailover: true, ...shape } };
}

export const SAFEGUARDS: Readonly<Record<string, Safeguard>> = {
  // One history of the metadata
  "lineage": {
    file: "ensemble/quorum/history_guard.ts",
    expression: 'verdict === "diverged"',
    without: "false",
    caughtBy: simulation(1, { faults: ["reused epochs"] }),
  },
  "committed-zxid": {
    file: "ensemble/quorum/history_guard.ts",
    expression: "writing !== null",
    without: "true",
    caughtBy: simulation(8, { faults: ["reused epochs"] }),
  },
  "set-aside": {
    file: "ensemble/quorum/learner_role.ts",
    expression: "!guard.isDiverged",
    without: "true",
    caughtBy: simulation(1, { faults: ["reused epochs"] }),
  },
  "digest": {
    file: "ensemble/quorum/history_guard.ts",
    expression: "tree.digest !== digest",
    without: "false",
    caughtBy: simulation(1, { faults: ["corrupt tree"] }),
  },
  "reload": {
    file: "ensemble/quorum/history_guard.ts",
    expression: "await this.#store.reloadIfCorrupt()",
    without: "false",
    caughtBy: { testFile: ONE_HISTORY_TEST, test: "reloads it before it wins" },
  },
  "outvoted-leader": {
    file: "ensemble/quorum/leader_role.ts",
    expression: "configs.isQuorum(disputing)",
    without: "false",
    caughtBy: {
      testFile: "broker/kraft/corrupt_voter_test.ts",
      test: "corrupt files concedes",
    },
  },
  "outvoted-abstains": {
    file: "ensemble/quorum/elector.ts",
    expression: "this.#options.abstains()",
    without: "false",
    caughtBy: {
      testFile: "broker/kraft/corrupt_voter_test.ts",
      test: "corrupt files concedes",
    },
  },
  "found-with-all-voters": {
    file: "ensemble/quorum/peer.ts",
    expression: "foundsWithAllVoters === true",
    without: "false",
    caughtBy: { testFile: ONE_HISTORY_TEST, test: "two empty voters wait" },
  },
  "endorsement": {
    file: "ensemble/quorum/elector.ts",
    expression: "hasSay() || !configs.isVoter(selfId)",
    without: "true",
    caughtBy: { testFile: ONE_HISTORY_TEST, test: "two empty voters wait" },
  },
  "no-vote-loop": {
    file: "ensemble/quorum/elector.ts",
    expression: "this.#replied.has(key)",
    without: "false",
    caughtBy: {
      testFile: "ensemble/quorum/elector_test.ts",
      test: "without end",
    },
  },
  "stale-leader-yields": {
    file: "ensemble/quorum/peer.ts",
    expression: "theirs.version > configs.lastSeen.version",
    without: "false",
    caughtBy: {
      testFile: ONE_HISTORY_TEST,
      test: "yields to the newer voters",
    },
  },
  "leader-survey": {
    file: "broker/kraft/kraft_controller.ts",
    expression: "[...role.links()].length + 1 >= knownCount",
    without: "true",
    caughtBy: {
      testFile: ONE_HISTORY_TEST,
      test: "yields to the newer voters",
    },
  },
  "epoch-above-voters": {
    file: "ensemble/quorum/founding.ts",
    expression: "(lastSeen.version >> 32n) + 1n",
    without: "0n",
    caughtBy: { testFile: ONE_HISTORY_TEST, test: "an old history that wins" },
  },
  "epoch-above-non-voter": {
    file: "ensemble/quorum/founding.ts",
    expression: "!this.#isSkipping",
    without: "false",
    caughtBy: {
      testFile: ONE_HISTORY_TEST,
      test: "has promised a later epoch",
    },
  },
  "await-recovery": {
    file: "broker/kraft/node.ts",
    expression: "await isRecoveryDue(znodes)",
    without: "false",
    caughtBy: {
      testFile: ONE_HISTORY_TEST,
      test: "waits for the broker of a node without a vote",
    },
  },
  "digest-match": {
    file: "ensemble/quorum/leader_role.ts",
    expression: "each.matchCount > count",
    without: "true",
    caughtBy: {
      testFile: "broker/kraft/corrupt_voter_test.ts",
      test: "confirms no digest",
    },
  },
  "running-brokers-recover": {
    file: "broker/metadata_copy/metadata_keeper.ts",
    expression: "this.#options.hasControllers",
    without: "false",
    caughtBy: {
      testFile: ONE_HISTORY_TEST,
      test: "the running brokers rebuild",
    },
  },
  "older-leader-epoch": {
    file: "broker/metadata_copy/metadata_keeper.ts",
    expression: "parseState(path, state.data).leaderEpoch < leaderEpoch",
    without: "false",
    caughtBy: { testFile: ONE_HISTORY_TEST, test: "has not counted yet" },
  },
  "restored-registration": {
    file: "replication/controller/metadata_recovery/metadata_recovery.ts",
    expression:
      "await deleteTreeOperations(znodes, brokerPath(broker.brokerId))",
    without: "[]",
    caughtBy: { testFile: ONE_HISTORY_TEST, test: "old registrations" },
  },
  "registration-watch": {
    file: "replication/metadata/registration.ts",
    expression: 'state !== "disconnected"',
    without: "false",
    caughtBy: {
      testFile: "replication/metadata/registration_test.ts",
      test: "own session expires",
    },
  },
  // One history of each partition
  "compare-on-join": {
    file: "replication/replicas/roles/follower.ts",
    expression: "log.logStartOffset === log.logEndOffset",
    without: "true",
    caughtBy: {
      testFile: REPLICA_CHECKS_TEST,
      test: "under the same epoch, sets them aside",
    },
  },
  "keep-losing-records": {
    file: "replication/replicas/truncate_replica.ts",
    expression: "this.mustKeep(partition, log, truncation)",
    without: "false",
    caughtBy: simulation(7, { faults: ["reused epochs"] }),
  },
  "rebuild": {
    file: "broker/features/replica_checks/bad_replicas.ts",
    expression: "replicas.rebuild(partition)",
    without: "null",
    caughtBy: simulation(1, { faults: ["corrupt batch"] }),
  },
  "rebuild-keeps-min-isr": {
    file: "broker/features/replica_checks/bad_replicas.ts",
    expression: "others.length < minIsrInForce(log.config, { replicas })",
    without: "false",
    caughtBy: {
      testFile: REPLICA_CHECKS_TEST,
      test: "never takes the ISR below",
    },
  },
  "rebuild-from-good-replica": {
    file: "broker/features/replica_checks/bad_replicas.ts",
    expression: "!sources.every((id) => goodReplicas.includes(id))",
    without: "false",
    caughtBy: { testFile: REPLICA_CHECKS_TEST, test: "without a good replica" },
  },
  "unused-folder": {
    file: "log/directories/log_directory.ts",
    expression: "!isUsed",
    without: "true",
    caughtBy: {
      testFile: "log/directories/log_directory_test.ts",
      test: "never reuses a folder",
    },
  },
  "stream-state-case": {
    file: "processing/streams/state/instance_state.ts",
    expression: "!isOfNamesake(own, applicationId)",
    without: "true",
    caughtBy: {
      testFile: "processing/streams/state/instance_state_test.ts",
      test: "differ only in case",
    },
  },
  // Progress and health
  "rejoin-by-fetching": {
    file: "replication/replicas/leader/standing.ts",
    expression: "!isFetching(brokerId)",
    without: "false",
    caughtBy: simulation(1, {
      faults: ["blocked port"],
      hasFastFailover: false,
    }),
  },
  "stalled-follower-health": {
    file: "broker/monitor/availability_mbeans.ts",
    expression: "heardMs < limitMs",
    without: "false",
    caughtBy: { testFile: HALF_BROKEN_TEST, test: "only by fetching" },
  },
  "stopped-voter-health": {
    file: "tools/health/quorum_health.ts",
    expression: "absent.includes(voter.id)",
    without: "false",
    caughtBy: {
      testFile: "tools/health/cluster_health_test.ts",
      test: "as soon as it has stopped",
    },
  },
  "unreachable-leader": {
    file: "replication/controller/election/election_facts.ts",
    expression: "replicas.some((id) => isLinkCut(id, leader))",
    without: "false",
    caughtBy: {
      testFile: HALF_BROKEN_TEST,
      test: "its followers cannot reach is replaced",
    },
  },
  "leader-cannot-reach": {
    file: "replication/replicas/peer_heartbeats.ts",
    expression: "this.#cannotReach(leaderId, followerId)",
    without: "false",
    caughtBy: {
      testFile: HALF_BROKEN_TEST,
      test: "cannot reach its followers",
    },
  },
  "offline-followers": {
    file: "replication/replicas/peer_heartbeats.ts",
    expression: "isResponding(follower)",
    without: "true",
    caughtBy: { testFile: HALF_BROKEN_TEST, test: "followers are offline" },
  },
  "blocked-follower": {
    file: "replication/replicas/peer_heartbeats.ts",
    expression: "peer.blockedTicks > TICKS_PER_TIMEOUT",
    without: "false",
    caughtBy: simulation(2, { faults: ["blocked port"] }),
  },
  "isolated-follower": {
    file: "replication/replicas/peer_heartbeats.ts",
    expression: "peer.missedTicks >= TICKS_PER_TIMEOUT * timeoutFactor(peer)",
    without: "false",
    caughtBy: { testFile: HALF_BROKEN_TEST, test: "can reach no broker" },
  },
  "reachable-controller": {
    file: "replication/replicas/controller_placement.ts",
    expression: "isReported(controllerId)",
    without: "false",
    caughtBy: {
      testFile: HALF_BROKEN_TEST,
      test: "a third one is the controller",
    },
  },
  "controller-cannot-reach": {
    file: "replication/replicas/controller_placement.ts",
    expression: "this.#controllerCutTicks > REPORT_DELAY_TICKS",
    without: "false",
    caughtBy: { testFile: HALF_BROKEN_TEST, test: "cannot reach two brokers" },
  },
  "unreachable-voter": {
    file: "ensemble/quorum/elector.ts",
    expression: "this.#candidacyCount < FAILED_CANDIDACIES_MAX",
    without: "true",
    caughtBy: {
      testFile: "broker/kraft/node_test.ts",
      test: "too few can reach",
    },
  },
  "removed-follower": {
    file: "replication/replicas/leader/standing.ts",
    expression: 'state !== "removed"',
    without: "true",
    caughtBy: {
      testFile: "replication/replicas/leader/leader_state_test.ts",
      test: "has left the ISR",
    },
  },
  "step-aside": {
    file: "replication/replicas/replica_disk.ts",
    expression: "this.isOutOfSpace && hasAnnouncedFullDisk()",
    without: "false",
    caughtBy: simulation(1, { faults: ["filling disk"] }),
  },
  "reserved-space": {
    file: "log/directories/free_space.ts",
    expression: "this.#appendedBytes + sizeBytes <= this.#replicaBytes",
    without: "true",
    caughtBy: {
      testFile: HALF_BROKEN_TEST,
      test: "batch that would not leave",
    },
  },
  "voter-waits-for-space": {
    file: "broker/kraft/ensemble_member.ts",
    expression: "this.#suspend(error, onFailure)",
    without: "onFailure(error)",
    caughtBy: {
      testFile: "broker/kraft/node_test.ts",
      test: "completely full disk",
    },
  },
  "metadata-reserve": {
    file: "ensemble/storage/znode_store.ts",
    expression: "options.reservesSpace",
    without: "false",
    caughtBy: {
      testFile: "broker/kraft/full_disk_test.ts",
      test: "deletes a topic",
    },
  },
  "election-reserve": {
    file: "ensemble/storage/znode_store.ts",
    expression: "this.#opened.reserve?.writeFile(write)",
    without: "null",
    caughtBy: {
      testFile: "broker/kraft/full_disk_test.ts",
      test: "deletes a topic",
    },
  },
  "waiting-fetch": {
    file: "log/directories/free_space.ts",
    expression: "this.#waitingBytes > 0",
    without: "false",
    caughtBy: {
      testFile: HALF_BROKEN_TEST,
      test: "batch that would not leave",
    },
  },
  // Self-repair
  "repair-needs-quorum": {
    file: "broker/features/self_repair/decide_repair.ts",
    expression: "quorumProblem !== null",
    without: "false",
    caughtBy: { testFile: SELF_REPAIR_TEST, test: "in doubt" },
  },
  "repair-one-domain-down": {
    file: "broker/features/self_repair/decide_repair.ts",
    expression: "offlineDomainCount(input) > 1",
    without: "false",
    caughtBy: { testFile: SELF_REPAIR_TEST, test: "in doubt" },
  },
  "repair-grace": {
    file: "broker/features/self_repair/decide_repair.ts",
    expression: "offlineMs < graceMs",
    without: "false",
    caughtBy: { testFile: SELF_REPAIR_TEST, test: "in doubt" },
  },
};

/**
 * A file's text in which the global `removed` can switch a safeguard off.
 *
 * @throws {Error} Unless the text has the safeguard's expression once.
 */
export function withSwitch(text: string, name: string): string {
  const { file, expression, without } = SAFEGUARDS[name];
  const parts = text.split(expression);
  if (parts.length !== 2 || /\w\.?$/.test(parts[0].slice(-2))) {
    throw new Error(
      `core/${file} must have "${expression}" once, as a whole expression; update ${name} in scripts/safeguards/table.ts`,
    );
  }
  return parts.join(
    `(globalThis.removed === "${name}" ? ${without} : ${expression})`,
  );
}
