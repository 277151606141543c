// ShareFetch (key 78): acknowledges records, then acquires more from the partitions of
// the member's share session.
//
// Source: KIP-932, KIP-1206 (acquire modes), KIP-1222 (renewal).

import { NO_BYTES } from "../../../platform/base/bytes.ts";
import { sleep } from "../../../platform/host/host.ts";
import {
  FINAL_EPOCH,
  INITIAL_EPOCH,
  type ShareSession,
} from "../../../coordinators/share/share_sessions.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  type ShareFetchRequest,
  shareFetchRequest,
  shareFetchResponse,
} from "../../../platform/wire/kafka/messages/share_fetch.ts";
import { type HandlerContext, serve } from "../../api/context.ts";
import { SessionFetch } from "./session_fetch.ts";
import {
  type PartitionResult,
  shareFailure,
  ShareRequest,
  type ShareUses,
} from "./share_request.ts";

/** Bounds the memory of a session, whose partitions need not exist. */
const SESSION_PARTITIONS_MAX = 100_000;
/** How long a client is kept from retrying when the broker has no free slot for its session. */
const FULL_WAIT_MAX_MS = 1000;

export const shareFetch = serve(shareFetchRequest, shareFetchResponse, {
  versions: [1, 2],
  requires: "each",
  handle: (request, context: HandlerContext<ShareUses>) => {
    const { broker: { shares, config, host, metrics }, connection } = context;
    const share = new ShareRequest(request, context);
    checkRequest(request);
    const epoch = request.shareSessionEpoch;
    let session: ShareSession;
    try {
      session = epoch === INITIAL_EPOCH
        ? shares.sessions.open(
          share.caller,
          config["group.share.max.share.sessions"],
        )
        : shares.sessions.resume(share.caller, epoch);
    } catch (error) {
      if (epoch !== INITIAL_EPOCH) throw error;
      return sleep(host.clock, Math.min(request.maxWaitMs, FULL_WAIT_MAX_MS))
        .then(() => Promise.reject(error));
    }
    shares.watch(connection);
    metrics.share.fetchRequests.count++;
    const hasNewPartitions = updateSession(session, request);
    if (session.partitions.size > SESSION_PARTITIONS_MAX) {
      void shares.closeSession(session, { hasFailed: false });
      throw new KafkaError(
        "INVALID_REQUEST",
        `A share session may have at most ${SESSION_PARTITIONS_MAX} partitions.`,
      );
    }
    share.acknowledge();
    if (epoch === FINAL_EPOCH) {
      share.waitFor(shares.closeSession(session, { hasFailed: false }));
    }
    const isFetch = epoch !== FINAL_EPOCH && request.maxRecords > 0 &&
      request.maxBytes > 0;
    const fetched = isFetch
      ? new SessionFetch(request, share, session).run(hasNewPartitions)
      : null;
    return fetched === null
      ? share.respond(fieldsOf)
      : fetched.then(() => share.respond(fieldsOf));
  },
  failure: shareFailure,
});

function checkRequest(request: ShareFetchRequest): void {
  const {
    shareSessionEpoch,
    shareAcquireMode,
    isRenewAck,
    maxBytes,
    minBytes,
    maxRecords,
    maxWaitMs,
    topics,
  } = request;
  const problem =
    isRenewAck && (maxBytes || minBytes || maxRecords || maxWaitMs)
      ? "A request that renews locks must have 0 for MaxBytes, MinBytes, MaxRecords and MaxWaitMs."
      : shareAcquireMode !== 0 && shareAcquireMode !== 1
      ? `There is no acquire mode ${shareAcquireMode}.`
      : shareSessionEpoch === INITIAL_EPOCH &&
          topics.some(({ partitions }) =>
            partitions.some((each) => each.acknowledgementBatches.length > 0)
          )
      ? "A request that opens a share session cannot acknowledge records."
      : null;
  if (problem !== null) throw new KafkaError("INVALID_REQUEST", problem);
}

/** Returns whether partitions were added. */
function updateSession(
  session: ShareSession,
  { topics, forgottenTopicsData }: ShareFetchRequest,
): boolean {
  let hasAdded = false;
  for (const { topicId, partitions } of topics) {
    for (const { partitionIndex } of partitions) {
      hasAdded = session.add(topicId, partitionIndex) || hasAdded;
    }
  }
  for (const { topicId, partitions } of forgottenTopicsData) {
    for (const partition of partitions) session.forget(topicId, partition);
  }
  return hasAdded;
}

function fieldsOf(
  { partitionIndex, fetchFailure, acknowledgeFailure, delivery }:
    PartitionResult,
) {
  return {
    partitionIndex,
    errorCode: fetchFailure?.errorCode ?? ErrorCode.NONE,
    errorMessage: fetchFailure?.errorMessage ?? null,
    acknowledgeErrorCode: acknowledgeFailure?.errorCode ?? ErrorCode.NONE,
    acknowledgeErrorMessage: acknowledgeFailure?.errorMessage ?? null,
    records: delivery?.records ?? NO_BYTES,
    acquiredRecords: delivery?.acquired ?? [],
  };
}
