// The APIs of Kafka's quorum, features and cluster tools. A broker authorizes a request
// for the quorum and forwards it to the quorum's leader.

import { exchange } from "../../../platform/rpc/exchange.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  addRaftVoterRequest,
  addRaftVoterResponse,
} from "../../../platform/wire/kafka/messages/add_raft_voter.ts";
import {
  describeQuorumRequest,
  describeQuorumResponse,
} from "../../../platform/wire/kafka/messages/describe_quorum.ts";
import {
  describeVotersRequest,
  describeVotersResponse,
} from "../../../platform/wire/kafka/messages/describe_voters.ts";
import {
  removeRaftVoterRequest,
  removeRaftVoterResponse,
} from "../../../platform/wire/kafka/messages/remove_raft_voter.ts";
import {
  unregisterBrokerRequest,
  unregisterBrokerResponse,
} from "../../../platform/wire/kafka/messages/unregister_broker.ts";
import {
  unregisterControllerRequest,
  unregisterControllerResponse,
} from "../../../platform/wire/kafka/messages/unregister_controller.ts";
import {
  updateFeaturesRequest,
  updateFeaturesResponse,
} from "../../../platform/wire/kafka/messages/update_features.ts";
import type {
  InferInput,
  MessageSchema,
} from "../../../platform/wire/kafka/schema.ts";
import type { BrokerView } from "../../api/broker.ts";
import { brokersFor } from "../../api/broker_endpoints.ts";
import {
  type HandlerContext,
  serve,
  type ServedApi,
} from "../../api/context.ts";
import {
  updateFeatures,
  updateFeaturesFailure,
} from "../../common/feature_levels.ts";
import {
  adminFailure,
  type ControllerQuorum,
  describeQuorumFailure,
  quorumResponse,
} from "../../common/metadata_quorum.ts";

const DESCRIBE_QUORUM = exchange(describeQuorumRequest, describeQuorumResponse);

const describeQuorum = serve(describeQuorumRequest, describeQuorumResponse, {
  requires: [["Describe", "Cluster"]],
  handle: (
    request,
    { broker, apiVersion, connection: { listenerName } }: HandlerContext<
      "quorum"
    >,
  ) => {
    if (broker.quorum?.kind !== "embedded") {
      return controllersOf(broker).forward(
        DESCRIBE_QUORUM,
        apiVersion,
        request,
      );
    }
    const id = broker.brokerId;
    const endOffset = broker.quorum.endOffset();
    const nowMs = broker.host.clock.wallMs();
    return quorumResponse(request, apiVersion, {
      leaderId: id,
      leaderEpoch: broker.cluster.image.controllerEpoch,
      highWatermark: endOffset,
      listenerName,
      voters: brokersFor(broker, listenerName).map((node) => ({ ...node, id })),
      replicas: new Map([
        [id, { id, endOffset, fetchedMs: nowMs, caughtUpMs: nowMs }],
      ]),
    });
  },
  failure: describeQuorumFailure,
});

const describeVoters = serve(describeVotersRequest, describeVotersResponse, {
  versions: [0, 0],
  requires: [["Describe", "Cluster"]],
  handle: async ({ compare }, { broker }: HandlerContext<"quorum">) => {
    const { controllerSettings } = controllersOf(broker);
    return {
      throttleTimeMs: 0,
      errorCode: ErrorCode.NONE,
      ...await controllersOf(broker).describeVoters(compare),
      controllerSettings,
    };
  },
  failure: (failure) => ({ ...adminFailure(failure), voters: [] }),
});

const features = serve(updateFeaturesRequest, updateFeaturesResponse, {
  versions: [0, 2],
  requires: [["Alter", "Cluster"]],
  handle: (request, { broker }: HandlerContext<"quorum">) => {
    if (!broker.cluster.isMixed) return updateFeatures(request, broker.config);
    throw new KafkaError(
      "FEATURE_UPDATE_FAILED",
      "Features are off while the cluster has Apache Kafka brokers.",
    );
  },
  failure: updateFeaturesFailure,
});

/** An API that changes the quorum or its registrations. */
function forwarded(request: MessageSchema, response: MessageSchema): ServedApi {
  const api = exchange(request, response);
  return serve(request, response, {
    versions: request.versions,
    requires: [["Alter", "Cluster"]],
    handle: (body, { broker, apiVersion }: HandlerContext<"quorum">) =>
      controllersOf(broker).forward(api, apiVersion, body),
    failure: (failure) => adminFailure(failure) as InferInput<MessageSchema>,
  });
}

function controllersOf({ quorum }: BrokerView<"quorum">): ControllerQuorum {
  if (quorum?.kind === "controllers") return quorum;
  throw new KafkaError(
    "UNSUPPORTED_VERSION",
    "This cluster has no controller quorum: its metadata is in " +
      (quorum === null
        ? "a coordinator ensemble."
        : "the broker's embedded coordinator."),
  );
}

export const quorumApis: readonly ServedApi[] = [
  describeQuorum,
  describeVoters,
  features,
  forwarded(addRaftVoterRequest, addRaftVoterResponse),
  forwarded(removeRaftVoterRequest, removeRaftVoterResponse),
  forwarded(unregisterBrokerRequest, unregisterBrokerResponse),
  forwarded(unregisterControllerRequest, unregisterControllerResponse),
];
