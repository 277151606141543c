// Validates the numeric ACL bindings and filters of requests and converts them to
// names.
//
// Source: Kafka protocol guide; KIP-140, KIP-290; observed: errors of Apache Kafka
// 3.9.1.

import { parseNetwork } from "../../platform/base/ip_network.ts";
import { rangeField } from "../../platform/security/acl/address.ts";
import type { RuleFilter } from "../../platform/security/acl/filter.ts";
import {
  CLUSTER_NAME,
  operations,
  patternTypes,
  permissions,
  type ResourcePattern,
  resourceTypes,
  type Rule,
  wordOf,
} from "../../platform/security/acl/rule.ts";
import { isZnodeName } from "../../platform/security/acl/znodes.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { CreateAclsRequest } from "../../platform/wire/kafka/messages/create_acls.ts";
import type { DescribeAclsRequest } from "../../platform/wire/kafka/messages/describe_acls.ts";

/** The filter code that matches any value. */
const ANY = 1;
const MATCH = 2;

export interface NewRule {
  readonly pattern: ResourcePattern;
  readonly rule: Rule;
}

/**
 * @param isZooKeeperMode Rejects what Kafka's brokers cannot read from the same znodes.
 * @throws {KafkaError} INVALID_REQUEST if the ACL is not valid.
 */
export function newRule(
  creation: CreateAclsRequest["creations"][number],
  isZooKeeperMode: boolean,
): NewRule {
  const { resourceName: name, principal, host } = creation;
  const resourceType = wordOf(resourceTypes, creation.resourceType) ??
    reject(`There is no resource type ${creation.resourceType}`);
  const patternType = wordOf(patternTypes, creation.resourcePatternType) ??
    reject(`Invalid ACL pattern type ${creation.resourcePatternType}`);
  const operation = wordOf(operations, creation.operation) ??
    reject(`There is no operation ${creation.operation}`);
  const permission = wordOf(permissions, creation.permissionType) ??
    reject(`There is no permission type ${creation.permissionType}`);
  if (resourceType === "Cluster" && name !== CLUSTER_NAME) {
    reject(`The only valid name for the CLUSTER resource is ${CLUSTER_NAME}`);
  }
  if (name === "") reject("Invalid empty resource name");
  if (isZooKeeperMode && !isZnodeName(name)) {
    reject(
      `Invalid ACL resource name ${
        JSON.stringify(name)
      }: with zookeeper.connect it must be a valid znode name`,
    );
  }
  if (isZooKeeperMode && operation === "TwoPhaseCommit") {
    reject(
      "The operation TwoPhaseCommit is not supported with zookeeper.connect",
    );
  }
  if (!principal.includes(":")) {
    reject(`A principal is TYPE:NAME, not ${JSON.stringify(principal)}`);
  }
  const range = isZooKeeperMode ? {} : rangeField(host);
  if (range.isRange && parseNetwork(host) === null) {
    reject(`Invalid CIDR notation ${JSON.stringify(host)}`);
  }
  return {
    pattern: { resourceType, name, patternType },
    rule: { principal, host, operation, permission, ...range },
  };
}

/** @throws {KafkaError} INVALID_REQUEST for an unknown code. */
export function ruleFilter(
  request: Omit<DescribeAclsRequest, "unknownTags">,
): RuleFilter {
  const wordOrAny = <T extends string>(
    words: Readonly<Record<T, number>>,
    code: number,
  ): T | null =>
    code === ANY ? null : wordOf(words, code) ??
      reject(`Invalid code ${code} in an ACL filter`);
  const { patternTypeFilter } = request;
  return {
    resourceType: wordOrAny(resourceTypes, request.resourceTypeFilter),
    name: request.resourceNameFilter,
    patternType: patternTypeFilter === MATCH
      ? "Match"
      : wordOrAny(patternTypes, patternTypeFilter) ?? "Any",
    principal: request.principalFilter,
    host: request.hostFilter,
    operation: wordOrAny(operations, request.operation),
    permission: wordOrAny(permissions, request.permissionType),
  };
}

function reject(text: string): never {
  throw new KafkaError("INVALID_REQUEST", text);
}
