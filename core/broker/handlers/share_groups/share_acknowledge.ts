// ShareAcknowledge (key 79): acknowledges records without fetching more.
//
// Source: KIP-932, KIP-1222.

import { FINAL_EPOCH } from "../../../coordinators/share/share_sessions.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import {
  shareAcknowledgeRequest,
  shareAcknowledgeResponse,
} from "../../../platform/wire/kafka/messages/share_acknowledge.ts";
import { type HandlerContext, serve } from "../../api/context.ts";
import { shareFailure, ShareRequest, type ShareUses } from "./share_request.ts";

export const shareAcknowledge = serve(
  shareAcknowledgeRequest,
  shareAcknowledgeResponse,
  {
    versions: [1, 2],
    requires: "each",
    handle: (request, context: HandlerContext<ShareUses>) => {
      const { shares } = context.broker;
      const share = new ShareRequest(request, context);
      const session = shares.sessions.resume(
        share.caller,
        request.shareSessionEpoch,
      );
      shares.watch(context.connection);
      share.acknowledge();
      if (request.shareSessionEpoch === FINAL_EPOCH) {
        share.waitFor(
          shares.closeSession(session, { hasFailed: false }),
        );
      }
      return share.respond(({ partitionIndex, acknowledgeFailure }) => ({
        partitionIndex,
        errorCode: acknowledgeFailure?.errorCode ?? ErrorCode.NONE,
        errorMessage: acknowledgeFailure?.errorMessage ?? null,
      }));
    },
    failure: shareFailure,
  },
);
