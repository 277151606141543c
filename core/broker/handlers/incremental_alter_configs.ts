// IncrementalAlterConfigs (key 44): sets and deletes individual settings, and appends
// to or subtracts from list settings. Other settings are unchanged.
//
// Source: Kafka protocol guide; KIP-339; observed: unsetting a key that is not
// set, or that is unknown, is fine.

import { brokerConfig } from "../../platform/config/broker/broker_config.ts";
import { groupConfig } from "../../platform/config/group/group_config.ts";
import { defaultValue } from "../../platform/config/table.ts";
import { topicConfig } from "../../platform/config/topic/topic_config.ts";
import { formatValue } from "../../platform/config/value.ts";
import type { ConfigOverrides } from "../../replication/metadata/cluster_image.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  type IncrementalAlterConfigsRequest,
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
} from "../../platform/wire/kafka/messages/incremental_alter_configs.ts";
import {
  alterFailure,
  alterResources,
  valueOf,
} from "./configs/alter_resources.ts";
import { ResourceType } from "./configs/config_changes.ts";
import { type HandlerContext, serve } from "../api/context.ts";

type Uses =
  | "configLayers"
  | "groups"
  | "listenerTls"
  | "log"
  | "producer"
  | "tiered";

type ResourceRequest = IncrementalAlterConfigsRequest["resources"][number];
type Operation = ResourceRequest["configs"][number];

const SET = 0;
const DELETE = 1;
const APPEND = 2;
const SUBTRACT = 3;

export const incrementalAlterConfigs = serve(
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
  {
    requires: "each",
    handle: (request, context: HandlerContext<Uses>) =>
      alterResources(request, context, applyOperations),
    failure: alterFailure,
  },
);

/** @throws {KafkaError} INVALID_REQUEST, INVALID_CONFIG. */
export function applyOperations(
  { resourceType, configs }: ResourceRequest,
  current: ConfigOverrides,
): ConfigOverrides {
  const wanted = new Map(current);
  for (const operation of configs) {
    const { name, configOperation } = operation;
    switch (configOperation) {
      case DELETE:
        wanted.delete(name);
        break;
      case SET:
        wanted.set(name, valueOf(operation));
        break;
      case APPEND:
      case SUBTRACT:
        wanted.set(name, changedList(resourceType, operation, wanted));
        break;
      default:
        throw new KafkaError(
          "INVALID_REQUEST",
          `Unknown operation ${configOperation} on ${name}: 0 sets, 1 deletes, 2 appends, 3 subtracts.`,
        );
    }
  }
  return wanted;
}

function changedList(
  resourceType: number,
  operation: Operation,
  current: ReadonlyMap<string, string>,
): string {
  const { name, configOperation } = operation;
  if (resourceType === ResourceType.BROKER_LOGGER) {
    throw new KafkaError(
      "INVALID_REQUEST",
      `Cannot append to or subtract from logger ${name}: set or delete its level.`,
    );
  }
  const table = resourceType === ResourceType.TOPIC
    ? topicConfig
    : resourceType === ResourceType.GROUP
    ? groupConfig
    : brokerConfig;
  const row = table.row(name);
  const items = itemsOf(valueOf(operation));
  if (row?.type !== "list") {
    throw new KafkaError(
      "INVALID_CONFIG",
      row === undefined
        ? `Unknown config name: ${name}`
        : `Cannot append to or subtract from ${name}: it is not a list.`,
    );
  }
  const before = itemsOf(
    current.get(name) ?? formatValue(row, defaultValue(row)) ?? "",
  );
  const after = configOperation === APPEND
    ? [...before, ...items.filter((item) => !before.includes(item))]
    : before.filter((item) => !items.includes(item));
  return after.join(",");
}

function itemsOf(list: string): string[] {
  return list.split(",").map((item) => item.trim()).filter((item) =>
    item !== ""
  );
}
