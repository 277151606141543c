// The APIs of a controller listener: those that open a connection, and those of Kafka's
// tools with `--bootstrap-controller`.
//
// Source: KIP-919 (clients that connect to controllers).

import { NO_BYTES } from "../../platform/base/bytes.ts";
import {
  OPERATIONS_NOT_ASKED,
  operationsOnCluster,
} from "../auth/authorized_operations.ts";
import {
  featureFields,
  updateFeatures,
  updateFeaturesFailure,
} from "../common/feature_levels.ts";
import { apiRanges, checkApiVersionsRequest } from "../api/api_negotiation.ts";
import {
  checkEndpointType,
  describeClusterFailure,
  EndpointType,
} from "../handlers/describe_cluster.ts";
import { leaderIdOf, leaderRoleOf } from "../../ensemble/server/server_view.ts";
import type { Connection } from "../../platform/host/host.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  apiVersionsRequest,
  apiVersionsResponse,
} from "../../platform/wire/kafka/messages/api_versions.ts";
import {
  describeClusterRequest,
  describeClusterResponse,
} from "../../platform/wire/kafka/messages/describe_cluster.ts";
import {
  type OpenQuorumChannelRequest,
  openQuorumChannelRequest,
  openQuorumChannelResponse,
} from "../../platform/wire/kafka/messages/open_quorum_channel.ts";
import {
  saslAuthenticateRequest,
  saslAuthenticateResponse,
} from "../../platform/wire/kafka/messages/sasl_authenticate.ts";
import {
  saslHandshakeRequest,
  saslHandshakeResponse,
} from "../../platform/wire/kafka/messages/sasl_handshake.ts";
import {
  updateFeaturesRequest,
  updateFeaturesResponse,
} from "../../platform/wire/kafka/messages/update_features.ts";
import { adminApis } from "./admin_apis.ts";
import { Channel } from "./channels.ts";
import {
  type ControllerApi,
  controllerApi,
  type ControllerState,
} from "./controller_api.ts";
import { isOtherOrigin, twoClustersText } from "./controller_report.ts";
import { describeController } from "./describe_controller.ts";
import {
  rejectLoneSecondCluster,
  rejectSecondCluster,
} from "./quorum_watch.ts";
import { quorumApis } from "./quorum_apis.ts";
import { ANY_NODE } from "./quorum_net.ts";

const apiVersions = controllerApi(apiVersionsRequest, apiVersionsResponse, {
  requires: "nothing",
  handle: (request, { controller, version, client }) => {
    const { config, settings: { nodeId } } = controller.context;
    const { clusterId } = controller.net;
    checkApiVersionsRequest(request, version, { nodeId, clusterId });
    client!.login?.onApiVersionsSent();
    return {
      errorCode: ErrorCode.NONE,
      apiKeys: ranges(request.clientSoftwareName),
      ...featureFields(config, version),
    };
  },
  failure: ({ errorCode }) => ({ errorCode, apiKeys: [] }),
});

/** The response to an ApiVersions request in a version that is too new. */
export function unsupportedApiVersions() {
  return { errorCode: ErrorCode.UNSUPPORTED_VERSION, apiKeys: ranges("") };
}

function ranges(softwareName: string) {
  const apis = [...controllerApis.values()].map(({ request }) => ({
    key: request.key,
    minVersion: request.versions[0],
    maxVersion: request.versions[1],
  }));
  return apiRanges(apis, softwareName);
}

const saslHandshake = controllerApi(
  saslHandshakeRequest,
  saslHandshakeResponse,
  {
    requires: "nothing",
    handle: ({ mechanism }, { client, version }) =>
      client!.login?.handshake(mechanism, version) ??
        { errorCode: ErrorCode.ILLEGAL_SASL_STATE, mechanisms: [] },
    failure: ({ errorCode }) => ({ errorCode, mechanisms: [] }),
  },
);

const saslAuthenticate = controllerApi(
  saslAuthenticateRequest,
  saslAuthenticateResponse,
  {
    requires: "nothing",
    handle: ({ authBytes }, { client }) => {
      if (client!.login !== null) return client!.login.authenticate(authBytes);
      throw new KafkaError(
        "ILLEGAL_SASL_STATE",
        "This listener does not use SASL authentication",
      );
    },
    failure: (failure) => ({ ...failure, authBytes: NO_BYTES }),
  },
);

const openQuorumChannel = controllerApi(
  openQuorumChannelRequest,
  openQuorumChannelResponse,
  {
    requires: "ClusterAction",
    handle: (request, { controller, client }) => {
      const { net, view, context: { host: { clock } } } = controller;
      checkChannelRequest(request, controller);
      if (request.sendDigest && view !== null) leaderRoleOf(view)?.sendDigest();
      if (request.channel !== Channel.none) {
        const expiresMs = client!.login?.expiresMs ?? null;
        client!.connection.handOver((io) => {
          if (expiresMs === null) return net.accept(request.channel, io);
          // A channel cannot reauthenticate. The peer opens a new one.
          const delayMs = expiresMs - clock.monotonicMs();
          const cancel = clock.after(delayMs, () => io.close());
          net.accept(request.channel, onClose(io, cancel));
        });
      }
      return describeController(controller, request.channel === Channel.none);
    },
    failure: (failure) => failure,
  },
);

function checkChannelRequest(
  { clusterId, nodeId, channel, sender, originMs }: OpenQuorumChannelRequest,
  controller: ControllerState,
): void {
  const { net, isReady, context: { settings } } = controller;
  const name = `controller ${settings.nodeId}`;
  // Only a voter is addressed by its id. A second cluster usually has another cluster id.
  if (nodeId === settings.nodeId) {
    try {
      rejectLoneSecondCluster(controller, { nodeId: sender.id, originMs });
    } catch (error) {
      controller.fail(error);
    }
  }
  if (
    clusterId !== null && net.clusterId !== null && clusterId !== net.clusterId
  ) {
    throw new KafkaError(
      "INCONSISTENT_CLUSTER_ID",
      `${name} belongs to cluster ${net.clusterId}, not to ${clusterId} (check the controllers' addresses, and the cluster id in meta.properties)`,
    );
  }
  if (nodeId !== ANY_NODE && nodeId !== settings.nodeId) {
    throw new KafkaError(
      "INVALID_VOTER_KEY",
      `this is ${name}, not ${nodeId}; correct controller.quorum.voters`,
    );
  }
  const isOtherCluster = isOtherOrigin(net.originMs(), originMs);
  if (!isOtherCluster) net.learnAddress(sender);
  if (channel === Channel.none) return;
  if (isOtherCluster) {
    try {
      if (channel === Channel.election) {
        rejectSecondCluster(controller, { nodeId: sender.id, originMs });
      }
    } catch (error) {
      controller.fail(error);
    }
    throw new KafkaError(
      "INCONSISTENT_CLUSTER_ID",
      twoClustersText(
        { name, originMs: net.originMs() },
        { name: `controller ${sender.id}`, originMs },
      ),
    );
  }
  if (channel === Channel.session ? !isReady : !net.accepts(channel)) {
    throw new KafkaError(
      "COORDINATOR_LOAD_IN_PROGRESS",
      `${name} is waiting for the quorum's leader`,
    );
  }
}

function onClose(io: Connection, run: () => void): Connection {
  return {
    peer: io.peer,
    local: io.local,
    certificate: io.certificate,
    read: (target) => io.read(target),
    write: (source) => io.write(source),
    close: () => {
      run();
      io.close();
    },
  };
}

const describeCluster = controllerApi(
  describeClusterRequest,
  describeClusterResponse,
  {
    // As in Kafka, where only a broker listener requires no permission.
    requires: "Alter",
    handle: async (request, { controller, client, version }) => {
      checkEndpointType(
        request.endpointType,
        EndpointType.controllers,
        version,
      );
      const { view, voters, listeners, context } = controller;
      const { listenerName } = client!.connection;
      // The voters' addresses are those of the first controller listener.
      const nodes = listenerName === context.settings.listenerName && voters ||
        [await listeners.self(listenerName)];
      const leaderId = view && leaderIdOf(view);
      return {
        throttleTimeMs: 0,
        errorCode: ErrorCode.NONE,
        endpointType: EndpointType.controllers,
        clusterId: controller.net.clusterId ?? "",
        controllerId: nodes.find(({ id }) => id === leaderId)?.id ?? -1,
        brokers: nodes.map(({ id, host, port }) => ({
          brokerId: id,
          host,
          port,
        })),
        clusterAuthorizedOperations: request.includeClusterAuthorizedOperations
          ? operationsOnCluster(client!.authorizer)
          : OPERATIONS_NOT_ASKED,
      };
    },
    failure: describeClusterFailure,
  },
);

const features = controllerApi(updateFeaturesRequest, updateFeaturesResponse, {
  requires: "Alter",
  handle: (request, { controller }) =>
    updateFeatures(request, controller.context.config),
  failure: updateFeaturesFailure,
});

/** By API key. */
export const controllerApis: ReadonlyMap<number, ControllerApi> = new Map([
  apiVersions,
  saslHandshake,
  saslAuthenticate,
  openQuorumChannel,
  describeCluster,
  features,
  ...quorumApis,
  ...adminApis,
].map((api) => [api.request.key, api]));
