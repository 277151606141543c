// DescribeClientQuotas (key 48): the quotas of the entities that match a filter.
//
// Source: Kafka protocol guide; KIP-546.

import type { ClientEntity } from "../../../replication/metadata/entity_admin.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  type DescribeClientQuotasRequest,
  describeClientQuotasRequest,
  describeClientQuotasResponse,
} from "../../../platform/wire/kafka/messages/describe_client_quotas.ts";
import {
  entityField,
  entityPartsOf,
  isQuotaKey,
} from "../../quotas/client_quotas.ts";
import { serve } from "../../api/context.ts";

/** `matchType` of a part of the filter. */
const EXACT = 0;
const DEFAULT = 1;
const ANY = 2;

type Component = DescribeClientQuotasRequest["components"][number];

export const describeClientQuotas = serve(
  describeClientQuotasRequest,
  describeClientQuotasResponse,
  {
    requires: [["DescribeConfigs", "Cluster"]],
    handle: async ({ components, strict }, { broker }) => {
      checkFilter(components);
      const all = await broker.cluster.clientEntities();
      return {
        throttleTimeMs: 0,
        errorCode: ErrorCode.NONE,
        errorMessage: null,
        entries: all.filter(({ entity }) =>
          components.every((each) => matches(each, entity)) &&
          !(strict && Object.keys(entity).length !== components.length)
        ).map(({ entity, config }) => ({
          entity: entityPartsOf(entity),
          values: [...config].filter(([key]) => isQuotaKey(key)).map((
            [key, value],
          ) => ({ key, value: Number(value) })),
        })).filter(({ values }) => values.length > 0),
      };
    },
    failure: (failure) => ({ throttleTimeMs: 0, ...failure, entries: null }),
  },
);

function checkFilter(components: readonly Component[]): void {
  const fields = components.map(({ entityType }) =>
    entityField(
      entityType,
      entityType === "" ? "INVALID_REQUEST" : "UNSUPPORTED_VERSION",
    )
  );
  const reject = (text: string) => {
    throw new KafkaError("INVALID_REQUEST", text);
  };
  if (new Set(fields).size < fields.length) {
    reject("Duplicate filter component entity type");
  }
  if (fields.includes("ip") && fields.length > 1) {
    reject(
      "Invalid entity filter component combination: an IP cannot be combined " +
        "with other entity types",
    );
  }
  for (const { matchType, match } of components) {
    if (![EXACT, DEFAULT, ANY].includes(matchType)) {
      reject(`Unexpected match type: ${matchType}`);
    }
    if ((matchType === EXACT) !== (match !== null)) {
      reject(
        "An exact match requires a name, and other match types must not have " +
          "one",
      );
    }
  }
}

function matches(
  { entityType, matchType, match }: Component,
  entity: ClientEntity,
): boolean {
  const name = entity[entityField(entityType)];
  if (name === undefined) return false;
  if (matchType === ANY) return true;
  return name === (matchType === EXACT ? match : null);
}
