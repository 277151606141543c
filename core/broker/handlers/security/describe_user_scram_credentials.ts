// DescribeUserScramCredentials (key 50): which users have SCRAM credentials, and their
// iteration counts. Keys and salts are never returned.
//
// Source: Kafka protocol guide; KIP-554; observed: responses of Apache Kafka 3.9.1.

import type { ConfigOverrides } from "../../../replication/metadata/cluster_image.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import {
  describeUserScramCredentialsRequest,
  describeUserScramCredentialsResponse,
} from "../../../platform/wire/kafka/messages/describe_user_scram_credentials.ts";
import type { BrokerView } from "../../api/broker.ts";
import { repeated } from "../configs/config_changes.ts";
import { serve } from "../../api/context.ts";
import {
  SCRAM_MECHANISMS,
  scramIterations,
} from "../../../platform/security/sasl/scram_credential.ts";

export const describeUserScramCredentials = serve(
  describeUserScramCredentialsRequest,
  describeUserScramCredentialsResponse,
  {
    requires: [["Describe", "Cluster"]],
    handle: async ({ users }, { broker }) => {
      const names = users?.map(({ name }) => name) ?? [];
      const twice = repeated(names);
      return {
        throttleTimeMs: 0,
        errorCode: ErrorCode.NONE,
        errorMessage: null,
        results: names.length === 0
          ? await describeAll(broker)
          : await Promise.all(
            [...new Set(names)].map((name) =>
              describeOne(broker, name, twice.has(name))
            ),
          ),
      };
    },
    failure: (failure, request) => ({
      throttleTimeMs: 0,
      ...failure,
      results: (request?.users ?? []).map(() => ({
        user: "",
        ...failure,
        credentialInfos: [],
      })),
    }),
  },
);

async function describeAll({ cluster }: BrokerView) {
  const all = await cluster.clientEntities();
  return all.flatMap(({ entity: { user, clientId }, config }) => {
    if (typeof user !== "string" || clientId !== undefined) return [];
    const credentialInfos = infosOf(config);
    return credentialInfos.length === 0 ? [] : [resultOf(user, config)];
  });
}

async function describeOne(
  { cluster }: BrokerView,
  user: string,
  isRepeated: boolean,
) {
  if (isRepeated) {
    return rejection(
      user,
      ErrorCode.DUPLICATE_RESOURCE,
      `Cannot describe SCRAM credentials for the same user twice in a single request: ${user}`,
    );
  }
  const config = await cluster.clientEntity({ user });
  if (infosOf(config).length > 0) return resultOf(user, config);
  return rejection(
    user,
    ErrorCode.RESOURCE_NOT_FOUND,
    `Attempt to describe a user credential that does not exist: ${user}`,
  );
}

function resultOf(user: string, config: ConfigOverrides) {
  return {
    user,
    errorCode: ErrorCode.NONE,
    errorMessage: null,
    credentialInfos: infosOf(config),
  };
}

function rejection(user: string, errorCode: number, errorMessage: string) {
  return { user, errorCode, errorMessage, credentialInfos: [] };
}

function infosOf(config: ConfigOverrides) {
  return SCRAM_MECHANISMS.flatMap(({ type, name }) => {
    const value = config.get(name);
    return value === undefined
      ? []
      : [{ mechanism: type, iterations: scramIterations(value) }];
  });
}
