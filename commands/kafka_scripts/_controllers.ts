// Requests that Kafka's tools send to brokers or, with --bootstrap-controller, to controllers.

import type { FlagValues } from "../../core/tools/cli/args/flags.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import type { Admin } from "../../core/client/admin.ts";
import type { Cluster } from "../../core/client/cluster.ts";
import { exchange } from "../../core/platform/rpc/exchange.ts";
import { KafkaError } from "../../core/platform/wire/kafka/errors.ts";
import {
  describeClusterRequest,
  type DescribeClusterResponse,
  describeClusterResponse,
} from "../../core/platform/wire/kafka/messages/describe_cluster.ts";
import { connected, serverFlags, text } from "./_script.ts";
import { warnIgnored } from "../../core/tools/cli/args/ignored_flags.ts";

const DESCRIBE_CLUSTER = exchange(
  describeClusterRequest,
  describeClusterResponse,
);

export const nodeFlags = {
  ...serverFlags,
  "bootstrap-controller": {
    ...text("Controllers to ask instead of brokers"),
    value: "HOST:PORT,…",
  },
} as const;

/** Connects, and passes the cluster as the node that was reached describes it. */
export function withNodes<T>(
  context: CommandContext,
  flags: FlagValues<typeof nodeFlags> & {
    readonly "include-fenced-brokers"?: boolean;
  },
  use: (admin: Admin, cluster: DescribeClusterResponse) => Promise<T>,
): Promise<T> {
  const controllers = flags["bootstrap-controller"];
  if (controllers !== undefined) {
    warnIgnored(
      context,
      flags,
      ["bootstrap-server"],
      "with --bootstrap-controller",
    );
  }
  return connected(context, {
    ...flags,
    "bootstrap-server": controllers ?? flags["bootstrap-server"],
  }, async (admin) => {
    const response = await admin.cluster.callAny(DESCRIBE_CLUSTER, {
      includeClusterAuthorizedOperations: false,
      endpointType: controllers === undefined ? 1 : 2,
      includeFencedBrokers: flags["include-fenced-brokers"] ?? false,
    }, { deadlineMs: admin.cluster.deadline() });
    expectSuccess(response);
    return await use(admin, response);
  });
}

/** Connects to a broker, which forwards requests for the quorum, or else to the quorum's leader. */
export function withQuorum<T>(
  context: CommandContext,
  flags: FlagValues<typeof nodeFlags>,
  use: (cluster: Cluster, clusterId: string) => Promise<T>,
): Promise<T> {
  return withNodes(context, flags, (admin, described) => {
    const { clusterId, controllerId, brokers } = described;
    const leader = brokers.find(({ brokerId }) => brokerId === controllerId);
    if (flags["bootstrap-controller"] === undefined || leader === undefined) {
      return use(admin.cluster, clusterId);
    }
    const host = leader.host.includes(":") ? `[${leader.host}]` : leader.host;
    return connected(
      context,
      { ...flags, "bootstrap-server": `${host}:${leader.port}` },
      ({ cluster }) => use(cluster, clusterId),
    );
  });
}

/** @throws {KafkaError} If the response has an error. */
export function expectSuccess(
  response: {
    readonly errorCode: number;
    readonly errorMessage: string | null;
  },
): void {
  if (response.errorCode === 0) return;
  throw KafkaError.ofCode(response.errorCode, response.errorMessage);
}
