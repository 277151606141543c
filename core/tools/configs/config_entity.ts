// Parses the entity that a config command applies to: `topic orders`, `broker 1`,
// `broker default`, `group billing`.

import { didYouMean } from "../../platform/config/did_you_mean.ts";
import { checkTopicName } from "../cli/expressions/topic_spec.ts";
import { UsageError } from "../cli/usage_error.ts";
import {
  type ConfigResource,
  ConfigResourceType,
} from "../../client/admin/types.ts";
import type { Completer } from "../cli/args/flags.ts";

const TYPES = ["topic", "group", "broker", "broker-loggers"];

const completeName: Completer = async ({ args: [type], names }) => {
  const kind = type.replace(/s$/, "");
  if (kind === "topic" || kind === "group") return await names(kind);
  return [...await names("broker"), ...kind === "broker" ? ["default"] : []];
};

export const ENTITY_ARGUMENTS = [
  {
    name: "TYPE",
    complete: () => TYPES,
    flag: "entity-type",
    doc: "topic, group, broker or broker-loggers",
  },
  {
    name: "NAME",
    complete: completeName,
    flag: "entity-name",
    doc: "A topic, group or broker id; default means all brokers",
  },
] as const;

const LIMITED = ["client", "user", "ip"];

/** @throws {UsageError} If the type or the name is invalid. */
export function configEntity(type: string, name: string): ConfigResource {
  const kind = type.replace(/s$/, "");
  if (kind === "topic") {
    checkTopicName(name);
    return { type: ConfigResourceType.topic, name };
  }
  if (kind === "group") {
    if (name === "") throw new UsageError("the group's name is empty");
    return { type: ConfigResourceType.group, name };
  }
  if (kind === "broker") {
    if (name === "default" || name === "") {
      return { type: ConfigResourceType.broker, name: "" };
    }
    if (!/^\d{1,9}$/.test(name)) {
      throw new UsageError(
        `expected a broker id or default, got ${JSON.stringify(name)}`,
      );
    }
    return { type: ConfigResourceType.broker, name };
  }
  if (kind === "broker-logger") {
    if (/^\d{1,9}$/.test(name)) {
      return { type: ConfigResourceType.brokerLogger, name };
    }
    throw new UsageError(`expected a broker id, got ${JSON.stringify(name)}`);
  }
  if (LIMITED.includes(kind)) {
    throw new UsageError(`use kq quota set for the quotas of a ${kind}`);
  }
  throw new UsageError(
    `expected topic, group or broker, got ${JSON.stringify(type)}${
      didYouMean(type, TYPES)
    }`,
  );
}

/** The entity as it was typed. */
export function entityName(resource: ConfigResource): string {
  return entityWords(resource).join(" ");
}

/** The arguments that name an entity. */
export function entityWords(
  { type, name }: ConfigResource,
): [type: string, name: string] {
  if (type === ConfigResourceType.brokerLogger) return ["broker-loggers", name];
  if (type === ConfigResourceType.group) return ["group", name];
  return type === ConfigResourceType.topic
    ? ["topic", name]
    : ["broker", name || "default"];
}
