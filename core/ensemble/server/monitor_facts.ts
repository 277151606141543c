// A server's metrics under ZooKeeper's names: with the prefix `zk_` for `mntr`, and
// without it for the admin server's `monitor`.
//
// Source: ZooKeeper documentation, "ZooKeeper Monitor Guide"; names and order as
// ZooKeeper 3.8 prints them. What kq has no such thing of is left out.

import type { Durations } from "../durations.ts";
import { formatAverage } from "./format_average.ts";
import {
  approximateDataBytes,
  leaderRoleOf,
  modeOf,
  outstandingCount,
  type ServerView,
  versionLine,
} from "./server_view.ts";

/** A name with a number or a string; fractions are formatted as in Java. */
type Fact = readonly [string, number | string];

/** Counts the writes that hard quotas have rejected. */
export const QUOTA_ERRORS = "quota_exceeded_error_per_namespace";

/** The values of `QUOTA_ERRORS`, by top-level znode. */
export function quotaErrorCounts({ service }: ServerView): [string, number][] {
  return [...service.replica()?.quotaErrorCounts?.() ?? []];
}

/** Names and values, in ZooKeeper's order. */
export function monitorFacts(view: ServerView): Fact[] {
  return [
    ...serverFacts(view),
    ...quotaErrorCounts(view).map((
      [namespace, count],
    ): Fact => [`${namespace}_${QUOTA_ERRORS}`, count]),
  ];
}

/** The metrics whose names are fixed. */
export function serverFacts(view: ServerView): Fact[] {
  return [
    ["version", versionLine(view)],
    ["server_state", modeOf(view) ?? "leaderelection"],
    ...peerState(view),
    ...gauges(view),
    ...leaderFacts(view),
    ...counters(view),
    ...comparisons(view),
    ...durations("fsynctime", view.store.fsyncs),
    ...durations("snapshottime", view.store.snapshots),
  ];
}

const STATES: { readonly [mode: string]: string } = {
  leader: "leading - broadcast",
  follower: "following - broadcast",
  observer: "observing - broadcast",
};

function peerState(view: ServerView): Fact[] {
  if (view.peer === null) return [];
  return [["peer_state", STATES[modeOf(view) ?? ""] ?? "looking - election"]];
}

function gauges(view: ServerView): Fact[] {
  const { service, store: { tree }, host } = view;
  const { counts, watches } = service;
  let ephemeralCount = 0;
  for (const paths of tree.allEphemerals().values()) {
    ephemeralCount += paths.size;
  }
  return [
    ["ephemerals_count", ephemeralCount],
    ["num_alive_connections", service.connectionCount],
    ["avg_latency", formatAverage(counts.latencyAvgMs)],
    ["outstanding_requests", outstandingCount(view)],
    ["znode_count", tree.nodeCount + 1],
    ["global_sessions", tree.sessions.size],
    ["packets_sent", counts.sentCount],
    ["packets_received", counts.receivedCount],
    ["watch_count", watches.count],
    ["min_latency", Math.round(counts.latencyMinMs)],
    ["approximate_data_size", approximateDataBytes(view)],
    ...fileDescriptors(view),
    ["local_sessions", 0],
    ["uptime", Math.round(host.clock.monotonicMs() - view.startedMs)],
    ["max_latency", Math.round(counts.latencyMaxMs)],
    ...quorumSize(view),
  ];
}

/** Only on systems that expose a process's file descriptors as files. */
function fileDescriptors({ host: { disk } }: ServerView): Fact[] {
  try {
    return [["open_file_descriptor_count", disk.list("/proc/self/fd").length]];
  } catch (error) {
    if (error instanceof Error && error.name === "HostError") return [];
    throw error;
  }
}

function quorumSize({ members }: ServerView): Fact[] {
  const config = members();
  return config === null ? [] : [["quorum_size", config.voterCount]];
}

function leaderFacts(view: ServerView): Fact[] {
  const role = leaderRoleOf(view);
  const members = view.members();
  if (role === null || members === null) return [];
  const stats = role.stats();
  const [last, least, most] = view.store.proposalSizes;
  return [
    ["synced_followers", stats.followerCount],
    ["synced_observers", stats.observerCount],
    ["synced_non_voting_followers", stats.nonVoterCount],
    ["learners", stats.learnerCount],
    ["pending_syncs", 0],
    ["last_proposal_size", last],
    ["min_proposal_size", least],
    ["max_proposal_size", most],
  ];
}

function counters({ service: { counts }, store }: ServerView): Fact[] {
  return [
    ["connection_rejected", counts.rejectedCount],
    ["snap_count", store.snapshots.count],
    ["commit_count", store.appliedCount],
  ];
}

function comparisons({ peer, store }: ServerView): Fact[] {
  return peer === null ? [] : [
    ["digest_mismatches_count", peer.guard.mismatchCount],
    // Specific to kq.
    ["set_aside_histories", store.setAsideHistories().length],
  ];
}

function durations(name: string, measured: Durations): Fact[] {
  return [
    [`avg_${name}`, formatAverage(measured.avgMs)],
    [`min_${name}`, Math.round(measured.minMs)],
    [`max_${name}`, Math.round(measured.maxMs)],
    [`cnt_${name}`, measured.count],
    [`sum_${name}`, Math.round(measured.sumMs)],
  ];
}
