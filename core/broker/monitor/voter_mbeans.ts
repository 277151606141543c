// The MBean of the controller in a combined node: whether its metadata equals the leader's.

import { type MbeanRow, Rows, subjects } from "../../platform/monitor/mbean.ts";
import type { Broker } from "../api/broker.ts";

export function voterRows({ quorum }: Broker): MbeanRow[] {
  if (quorum?.kind !== "controllers") return [];
  const local = subjects(() => {
    const view = quorum.localController();
    return view === null ? [] : [view];
  }, {});
  return [...new Rows("kq:type=Voter", local).plain({
    long: {
      ComparisonCount: ({ peer }) => peer!.guard.comparisonCount,
      MismatchCount: ({ peer }) => peer!.guard.mismatchCount,
      SetAsideHistoryCount: ({ store }) => store.setAsideHistories().length,
    },
  })];
}
