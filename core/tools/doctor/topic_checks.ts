// kq doctor checks that partitions are available and will survive the loss of a broker.

import type { TopicMetadata } from "../../client/metadata.ts";
import { nodesOf } from "../../replication/metadata/failure_domains.ts";
import { type Check, commandOn, type Findings, ofEach } from "./check.ts";
import type { ClusterHealth } from "../health/cluster_health.ts";
import { nameList } from "../cli/item_errors.ts";
import {
  expectedReplicationFactor,
} from "../../platform/config/broker/replication_defaults.ts";

const MIN_IN_SYNC = "min.insync.replicas";
const UNCLEAN = "unclean.leader.election.enable";
const UNCLEAN_HURTS =
  "an out-of-sync replica may become leader, which loses acknowledged records";

export const topicChecks: readonly Check[] = [{
  name: "health",
  ofCluster: async (cluster) => {
    const health = await cluster.health();
    return [
      ...health.problems.map((what) =>
        what === health.hiddenTopics
          ? {
            what,
            why: "the health of the hidden topics is unknown",
            mend: "run this as a user with Describe on all topics",
          }
          : {
            what,
            why: impactOf(health),
            mend: `${firstStepOf(health)}, then kq wait cluster --healthy`,
          }
      ),
      ...health.notChecked,
    ];
  },
}, {
  name: "replication",
  ofCluster: ({ topics, brokers }) => {
    // A second replica on the same node would share its disks.
    const nodeCount = nodesOf(brokers).length;
    const alter = `kq topic alter --replication-factor ${
      Math.min(nodeCount, 3)
    }`;
    const single = topics.filter((topic) => factorOf(topic) === 1);
    if (nodeCount === 1 && single.length > 0) {
      const names = nameList(single.map(({ name }) => name));
      return Promise.resolve([{
        note: `with one ${
          brokers.length === 1 ? "broker" : "node"
        }, a disk failure loses these topics: ${names}`,
      }]);
    }
    return Promise.resolve(single.map(({ name }) => ({
      what: `topic ${name} has one replica`,
      why: "it is offline while its broker is down, and lost if the disk fails",
      mend: commandOn(alter, name),
    })));
  },
}, {
  name: "min-insync",
  ofCluster: (cluster) =>
    // An internal topic needs no more in-sync replicas than it has, and grows with the
    // cluster. For a single replica, `replication` has the fix: a lower setting would outlast it.
    ofEach(
      cluster.topics.filter((topic) =>
        factorOf(topic) > 1 || nodesOf(cluster.brokers).length === 1
      ),
      async (topic) =>
        topic.isInternal && cluster.brokers.length < 3 ? [] : tooFewSpare(
          `topic ${topic.name}`,
          factorOf(topic),
          Number((await cluster.topicTexts(topic.name)).get(MIN_IN_SYNC) ?? 1),
          commandOn("kq config set topic", topic.name),
        ),
    ),
  ofFile: ({ config, path }) =>
    tooFewSpare(
      "a new topic",
      expectedReplicationFactor(config),
      config[MIN_IN_SYNC],
      `in ${path}, a higher default.replication.factor or`,
    ),
}, {
  name: "unclean-election",
  ofCluster: (cluster) =>
    ofEach(
      cluster.topics,
      async ({ name }) =>
        (await cluster.topicTexts(name)).get(UNCLEAN) !== "true" ? [] : [{
          what: `topic ${name} allows unclean elections`,
          why: UNCLEAN_HURTS,
          mend: `${commandOn("kq config set topic", name)} ${UNCLEAN}=false`,
        }],
    ),
  ofFile: ({ config, path }) =>
    !config[UNCLEAN] ? [] : [{
      what: `${path} allows unclean elections`,
      why: UNCLEAN_HURTS,
      mend: `set ${UNCLEAN}=false`,
    }],
}];

/** Agrees with the tolerance that the check `failure-domains` prints. */
function impactOf({ tolerance: { nodes } }: ClusterHealth): string {
  return nodes?.failureCount
    ? "the cluster is degraded, although it survives another node failure"
    : "clients fail now, or will after the next broker failure";
}

function firstStepOf(
  { isNodeDown, isNodeUnresponsive }: ClusterHealth,
): string {
  if (isNodeDown) {
    return "start offline brokers (for a lost machine, see kq broker replace --help) and read their logs";
  }
  return isNodeUnresponsive
    ? "check the process and the machine's load, or raise --timeout"
    : "correct this problem, using the brokers' logs";
}

function factorOf({ partitions }: TopicMetadata): number {
  return partitions.reduce(
    (least, { replicas }) => Math.min(least, replicas.length),
    Infinity,
  );
}

function tooFewSpare(
  who: string,
  factor: number,
  needed: number,
  howToSet: string,
): Findings {
  return needed === 1 || needed < factor ? [] : [{
    what:
      `${who} needs ${needed} in-sync replicas and has only ${factor} in total`,
    why: needed > factor
      ? `a write with acks=all reaches only ${factor}, and fails during each restart; older Apache Kafka brokers reject it always`
      : "writes with acks=all are rejected during each restart",
    mend: `${howToSet} ${MIN_IN_SYNC}=${Math.max(factor - 1, 1)}`,
  }];
}
