// The table of a coordinator's MBeans, under ZooKeeper's names:
//
//   name0=StandaloneServer_port2181 [,name1=InMemoryDataTree]
//   name0=ReplicatedServer_id1 [,name1=replica.1 [,name2=Leader [,name3=InMemoryDataTree]]]
//
// Source: ZooKeeper documentation, "ZooKeeper JMX".

import { sessionTimeouts } from "../../platform/config/coordinator/coordinator_config_load.ts";
import {
  type MbeanRow,
  only,
  Rows,
  subjects,
  type TypedReads,
} from "../../platform/monitor/mbean.ts";
import { MbeanTable } from "../../platform/monitor/mbean_table.ts";
import { processRows } from "../../platform/monitor/process_mbeans.ts";
import {
  directorySizes,
  hex,
  outstandingCount,
  roleOf,
  type ServerView,
  versionLine,
} from "./server_view.ts";

export const DOMAIN = "org.apache.ZooKeeperService";
export const TREE = "InMemoryDataTree";

const ROLES = {
  leader: "Leader",
  follower: "Follower",
  observer: "Observer",
  readOnly: "ReadOnlyServer",
};
const STATES: Readonly<Record<string, string>> = {
  leader: "leading",
  follower: "following",
  observer: "observing",
};

export function serverMbeans(view: ServerView): MbeanTable {
  const { program, host, peer } = view;
  return new MbeanTable([
    ...peer === null ? aloneRows(view) : memberRows(view),
    ...program === null ? [] : processRows(program, host.clock),
  ]);
}

function aloneRows(view: ServerView): MbeanRow[] {
  const name = `${DOMAIN}:name0=StandaloneServer_port${
    view.clientAddress?.port ?? -1
  }`;
  return [
    ...new Rows(name, only(view)).plain(SERVING),
    ...new Rows(`${name},name1=${TREE}`, only(view)).plain(OF_TREE),
  ];
}

function memberRows(view: ServerView): MbeanRow[] {
  const { selfId } = view;
  const ensemble = `${DOMAIN}:name0=ReplicatedServer_id${selfId}`;
  const member = `${ensemble},name1=replica.${selfId}`;
  const roles = Object.entries(ROLES).flatMap(([role, name]) => {
    const inRole = subjects(() => roleOf(view) === role ? [view] : [], {});
    return [
      ...new Rows(`${member},name2=${name}`, inRole).plain(SERVING),
      ...new Rows(`${member},name2=${name},name3=${TREE}`, inRole).plain(
        OF_TREE,
      ),
    ];
  });
  return [
    ...new Rows(ensemble, only(view)).plain({
      string: { Name: () => `ReplicatedServer_id${selfId}` },
      int: { QuorumSize: ({ members }) => members()?.voterCount ?? 0 },
    }),
    ...new Rows(member, only(view)).plain({
      string: {
        Name: () => `replica.${selfId}`,
        State: () => STATES[roleOf(view) ?? ""] ?? "leaderelection",
      },
      int: {
        InitLimit: ({ config }) => config.initLimit,
        SyncLimit: ({ config }) => config.syncLimit,
      },
    }),
    ...roles,
  ];
}

const SERVING: TypedReads<ServerView> = {
  string: {
    Version: versionLine,
    ClientPort: ({ clientAddress }) => `${clientAddress?.port ?? -1}`,
  },
  int: {
    TickTime: ({ config }) => config.tickTime,
    MaxClientCnxnsPerHost: ({ config }) => config.maxClientCnxns,
    MinSessionTimeout: ({ config }) => sessionTimeouts(config).minMs,
    MaxSessionTimeout: ({ config }) => sessionTimeouts(config).maxMs,
  },
  long: {
    NumAliveConnections: ({ service }) => service.connectionCount,
    OutstandingRequests: outstandingCount,
    PacketsReceived: ({ service }) => service.counts.receivedCount,
    PacketsSent: ({ service }) => service.counts.sentCount,
    MinRequestLatency: ({ service }) => Math.round(service.counts.latencyMinMs),
    MaxRequestLatency: ({ service }) => Math.round(service.counts.latencyMaxMs),
    DataDirSize: (view) => directorySizes(view).snapshots,
    LogDirSize: (view) => directorySizes(view).logs,
  },
  double: { AvgRequestLatency: ({ service }) => service.counts.latencyAvgMs },
};

const OF_TREE: TypedReads<ServerView> = {
  int: {
    NodeCount: ({ store }) => store.tree.nodeCount + 1,
    WatchCount: ({ service }) => service.watches.count,
  },
  string: { LastZxid: ({ store }) => hex(store.tree.lastZxid) },
};
