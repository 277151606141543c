// ReconcileLogs (key 15022, kq's own): what this broker's transaction and group
// coordinators know about logs that may have lost their ends.

import {
  reconcileLogsRequest,
  reconcileLogsResponse,
} from "../../../platform/wire/kafka/messages/reconcile_logs.ts";
import { type HandlerContext, serve } from "../../api/context.ts";
import { searchCoordinators } from "../../transactions/search_coordinators.ts";

export const reconcileLogs = serve(
  reconcileLogsRequest,
  reconcileLogsResponse,
  {
    versions: [0, 0],
    requires: [["ClusterAction", "Cluster"]],
    handle: (request, { broker }: HandlerContext<"groups" | "transactions">) =>
      searchCoordinators(broker, request),
    failure: ({ errorCode }) => ({
      errorCode,
      transactionPartitions: [],
      offsetsPartitions: [],
      outcomes: [],
      offsetsBeyondEnd: [],
    }),
  },
);
