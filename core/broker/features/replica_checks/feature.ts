// Comparing replicas: the APIs that followers and `kq cluster verify` use, the background
// check, and the rebuild of a bad replica.

import {
  type MbeanRow,
  only,
  Rows,
  subjects,
} from "../../../platform/monitor/mbean.ts";
import { PeerBrokers } from "../../../replication/replicas/peer_brokers.ts";
import type { BrokerFeature } from "../../api/feature.ts";
import { PARTITION_TAGS } from "../../monitor/replica_mbeans.ts";
import { readBatchChecksums, reportBadReplica } from "./apis.ts";
import { BackgroundCheck } from "./background_check.ts";
import { BadReplicas } from "./bad_replicas.ts";
import { watchForDeletedSegments } from "./deleted_segments.ts";
import { SuspectLogs } from "./suspect_logs.ts";

export const replicaChecksFeature: BrokerFeature = {
  apis: [readBatchChecksums, reportBadReplica],
  start: ({ broker, links }) => {
    const { host, cluster } = broker;
    // On the shared connections, a read from a slow disk would delay transaction markers.
    const peers = new PeerBrokers({
      host,
      cluster,
      config: () => broker.config,
      security: links,
    });
    const bad = new BadReplicas(broker, peers);
    const check = new BackgroundCheck(broker, peers);
    const suspects = new SuspectLogs(broker, bad, check);
    const stopWatching = watchForDeletedSegments(
      broker,
      (log, deleted) => bad.noteDeleted(log, deleted),
    );
    return {
      service: bad,
      mbeans: () => checkRows(check, bad),
      stop: () => {
        stopWatching();
        suspects.stop();
        check.stop();
        peers.close();
      },
    };
  },
};

function checkRows(check: BackgroundCheck, bad: BadReplicas): MbeanRow[] {
  return [
    ...new Rows("kq:type=ReplicaCheck", only(null)).plain({
      long: {
        CheckedBytes: () => check.checkedBytes,
        CheckedPartitionCount: () => check.checkedPartitionCount,
        FaultCount: () => bad.faultCount,
        RebuildCount: () => bad.rebuildCount,
        BadReplicaCount: () => bad.all().length,
      },
    }),
    ...new Rows("kq:type=BadReplica", subjects(() => bad.all(), PARTITION_TAGS))
      .plain({
        long: { Offset: ({ offset }) => offset },
        string: { Message: ({ message }) => message },
      }),
  ];
}
