// The check of kq doctor for brokers that belong to the cluster but take no replicas.

import { readFencedIds, readStatuses } from "../reassignment/broker_status.ts";
import type { Check, Finding } from "./check.ts";

export const idleBrokersCheck: Check = {
  name: "idle-brokers",
  isAdvisory: true,
  ofCluster: async (cluster) => {
    const { admin } = cluster;
    const { statuses, marks } = await readStatuses(
      admin,
      await cluster.logDirs(),
    );
    const holders = new Set(
      cluster.partitions.flatMap(({ replicas }) => replicas),
    );
    const gone = (await readFencedIds(admin) ?? []).filter((id) =>
      !holders.has(id)
    );
    return [
      ...gone.map((id): Finding => ({
        what: `broker ${id} is registered, but is offline and has no replicas`,
        why:
          "unless it returns, it should not count as a broker of the cluster",
        mend: `kq broker remove ${id} --dry-run`,
      })),
      ...marks.removed.ids.filter((id) => holders.has(id)).map((
        id,
      ): Finding => ({
        what: `the removal of broker ${id} is not complete`,
        why: "it still has replicas",
        mend:
          `kq broker remove ${id} --dry-run; or, to undo the removal, kq broker add ${id}`,
      })),
      ...statuses.filter(({ id, isOnline, isDrained, isRemoved }) =>
        isOnline && (isRemoved ? !holders.has(id) : isDrained)
      ).map(({ id, isRemoved }): Finding => ({
        what: `broker ${id} is ${
          isRemoved ? "removed, but still running" : "drained"
        }`,
        why: "it gets no new replicas",
        mend: `${
          isRemoved
            ? "stop the node and disable its service"
            : `kq broker remove ${id} --dry-run`
        }; or, to use it again, kq broker add ${id}`,
      })),
    ];
  },
};
