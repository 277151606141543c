// The trash as operators see it: listing, undeleting and purging deleted topics, and its
// metrics. `DeletedTopics` owns the tombstones and the logs.

import { isInTrash } from "../../../log/directories/retired_logs.ts";
import {
  type MbeanRow,
  only,
  Rows,
  sumOf,
} from "../../../platform/monitor/mbean.ts";
import type { BrokerFeature, Served } from "../../api/feature.ts";
import {
  listDeletedTopics,
  purgeDeletedTopics,
  purgeSetAsideLogs,
  undeleteTopic,
} from "./apis.ts";
import { TrashAdmin } from "./trash_admin.ts";

export const trashFeature: BrokerFeature = {
  apis: [
    listDeletedTopics,
    undeleteTopic,
    purgeDeletedTopics,
    purgeSetAsideLogs,
  ],
  start: (served) => {
    const { host, cluster, logDirs, partitions } = served.broker;
    const { session: znodes, keeper, peers, deleted: trash } = served;
    return {
      service: new TrashAdmin({
        host,
        znodes,
        cluster,
        logDirs,
        partitions,
        keeper,
        peers,
        trash,
      }),
      mbeans: () => retiredLogRows(served),
    };
  },
};

function retiredLogRows({ deleted, broker: { logDirs } }: Served): MbeanRow[] {
  const rows = (name: string, logs: () => { sizeBytes: number }[]) =>
    new Rows(name, only(null)).plain({
      long: {
        LogCount: () => logs().length,
        SizeBytes: () => sumOf(logs(), ({ sizeBytes }) => sizeBytes),
      },
    });
  return [
    ...rows("kq:type=SetAsideLogs", () => deleted.setAsideLogs),
    ...rows("kq:type=Trash", () => logDirs.retired().filter(isInTrash)),
  ];
}
