// Finds what kq cannot adopt of a cluster's metadata, and what has no effect in kq. Pure.

import { brokerKeyEffect } from "../../platform/config/broker/broker_checks.ts";
import {
  type BrokerConfig,
  brokerConfig,
} from "../../platform/config/broker/broker_config.ts";
import {
  baseKey,
  isChangeableForListener,
  isPassword,
} from "../../platform/config/broker/listener_keys.ts";
import { ConfigError } from "../../platform/config/config_error.ts";
import {
  groupConfig,
  parseGroupValue,
} from "../../platform/config/group/group_config.ts";
import { topicConfig } from "../../platform/config/topic/topic_config.ts";
import { parseValue } from "../../platform/config/value.ts";
import { pathProblem } from "../../platform/wire/zookeeper/znode_path.ts";
import {
  FIRST_LEVEL_WITH,
  MAX_FEATURE_LEVELS,
  METADATA_VERSION,
} from "../../log/metadata_log/feature_levels.ts";
import type { KraftConfig, KraftImage } from "../../log/metadata_log/image.ts";
import { ConfigResource } from "../../log/metadata_log/records.ts";
import { SCRAM_MECHANISMS } from "../../platform/security/sasl/scram_credential.ts";
import { hasSecret } from "../../platform/security/stored_passwords.ts";
import { aclOf, adoptionOperations, ENTITY_FIELDS } from "./adopted_znodes.ts";

/** The largest znode that fits a request, with the default `jute.maxbuffer`. */
const ZNODE_MAX_BYTES = 1_000_000;

/** Dynamic settings that protect a listener; ignoring one could leave it open. */
const SECURITY_SETTING = /^(listener|ssl\.|sasl\.|principal\.)/;

export interface Problem {
  readonly what: string;
  /** What the operator can do. */
  readonly fix: string;
}

export interface ImageReport {
  /** Each one prevents the adoption. */
  readonly problems: Problem[];
  readonly warnings: string[];
}

export function checkImage(
  image: KraftImage,
  config: BrokerConfig,
): ImageReport {
  const problems = featureProblems(image);
  if (problems.length > 0) return { problems, warnings: [] };
  const report = checkSettings(image.configs.values(), config);
  report.problems.push(...topicProblems(image), ...securityProblems(image));
  if (report.problems.length > 0) return report;
  for (const operation of adoptionOperations(image, (text) => text)) {
    const { path } = operation;
    const sizeBytes = "data" in operation ? operation.data?.length ?? 0 : 0;
    const reason = sizeBytes > ZNODE_MAX_BYTES
      ? `it has ${sizeBytes} bytes, and the limit is ${ZNODE_MAX_BYTES}`
      : pathProblem(path);
    if (reason === null) continue;
    report.problems.push({
      what: `kq cannot store ${JSON.stringify(path)}: ${reason}`,
      fix: "remove or replace it in Kafka",
    });
  }
  return report;
}

/** Checks the dynamic settings of topics, brokers and groups. */
export function checkSettings(
  resources: Iterable<KraftConfig>,
  config: BrokerConfig,
): ImageReport {
  const report: ImageReport = { problems: [], warnings: [] };
  for (const each of resources) {
    for (const [key, text] of each.values) {
      checkSetting(report, each, { key, text }, config);
    }
  }
  return report;
}

/**
 * @param subject What is adopted, for the message.
 * @throws {ConfigError} If there is a problem.
 */
export function rejectProblems(
  subject: string,
  problems: readonly Problem[],
): void {
  if (problems.length === 0) return;
  const [{ what, fix }, ...others] = problems;
  const more = others.length === 0
    ? ""
    : ` (and ${others.length} more, which kq doctor FILE lists)`;
  throw new ConfigError(
    `Cannot adopt ${subject}: ${what}${more}. Nothing was changed; ${fix}`,
  );
}

function featureProblems(image: KraftImage): Problem[] {
  const problems: Problem[] = [];
  for (const [name, level] of image.features) {
    const maxLevel = MAX_FEATURE_LEVELS.get(name) ?? 0;
    if (level <= maxLevel) continue;
    problems.push({
      what:
        `${name} is ${level}, and kq supports up to ${maxLevel} (Kafka 4.4)`,
      fix: "use a newer kq, or copy the topics with kq mirror",
    });
  }
  if ([1, 2].includes(image.zkMigrationState)) {
    problems.push({
      what: "the migration from ZooKeeper to KRaft is not finished",
      fix: "finalize it or roll it back in Kafka",
    });
  }
  return problems;
}

function checkSetting(
  report: ImageReport,
  { resourceType, resourceName: name }: KraftConfig,
  { key, text }: { key: string; text: string },
  config: BrokerConfig,
): void {
  const reject = (what: string, fix: string) =>
    void report.problems.push({ what, fix });
  const ignore = (owner: string) =>
    void report.warnings.push(`${key} of ${owner} has no effect in kq`);
  const parse = (owner: string, run: () => unknown) => {
    try {
      run();
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      reject(`${owner}: ${error.reason}`, "change the setting in Kafka");
    }
  };
  switch (resourceType) {
    case ConfigResource.TOPIC: {
      if (key === "remote.storage.enable" && /^\s*true\s*$/i.test(text)) {
        return reject(
          `topic ${name} uses tiered storage, whose remote segments kq cannot read`,
          "copy it with kq mirror, or turn off remote.storage.enable in Kafka",
        );
      }
      const row = topicConfig.row(key);
      if (row === undefined || row.effect === "none") {
        return ignore(`topic ${name}`);
      }
      return parse(`topic ${name}`, () => parseValue(row, key, text));
    }
    case ConfigResource.BROKER: {
      const owner = name === "" ? "all brokers" : `broker ${name}`;
      if (isPassword(key) && !hasSecret(config)) {
        reject(
          `${owner} has the dynamic password ${key}, which kq adopts only encrypted`,
          "set password.encoder.secret, to the same value on every node",
        );
      }
      const row = brokerConfig.row(baseKey(key));
      if (row !== undefined && isAppliedDynamically(key)) {
        return parse(owner, () => parseValue(row, key, text));
      }
      if (!SECURITY_SETTING.test(key)) return ignore(owner);
      return reject(
        `${owner} has the dynamic setting ${key}, which kq reads only from its file`,
        "move it to server.properties, and delete the dynamic one in Kafka",
      );
    }
    case ConfigResource.GROUP: {
      const owner = `group ${JSON.stringify(name)}`;
      const row = groupConfig.row(key);
      if (row === undefined || row.effect === "none") return ignore(owner);
      return parse(owner, () => parseGroupValue(key, text));
    }
    case ConfigResource.CLIENT_METRICS:
      return ignore(`client metrics subscription ${JSON.stringify(name)}`);
    default:
      reject(
        `the setting ${key} belongs to the unknown resource type ${resourceType}`,
        "use a newer kq",
      );
  }
}

function isAppliedDynamically(key: string): boolean {
  if (isChangeableForListener(key)) return true;
  return !SECURITY_SETTING.test(key) && brokerKeyEffect(key) === "used" &&
    (brokerConfig.row(key)?.dynamic ?? "no") !== "no";
}

function* topicProblems(image: KraftImage): Generator<Problem> {
  for (const { name, partitions } of image.topics.values()) {
    const missing = partitions.findIndex((each) => each === undefined);
    if (missing === -1 && partitions.length > 0) continue;
    yield {
      what: `topic ${name} has no partition ${Math.max(0, missing)}`,
      fix: "delete the topic in Kafka",
    };
  }
}

function* securityProblems(image: KraftImage): Generator<Problem> {
  const level = image.features.get(METADATA_VERSION) ?? 0;
  for (const record of image.acls.values()) {
    const { resourceName, principal, host } = record;
    const reason = aclOf(record) === null
      ? `has an operation or type that kq does not know (operation ${record.operation}, resource type ${record.resourceType})`
      : host.includes("/") && level < FIRST_LEVEL_WITH.cidrAcls
      ? `has the address range ${host}, which matches no client before Kafka 4.4, but would in kq`
      : null;
    if (reason === null) continue;
    yield {
      what: `the ACL of ${JSON.stringify(principal)} on ${
        JSON.stringify(resourceName)
      } ${reason}`,
      fix: "remove or replace it in Kafka",
    };
  }
  for (const { name, mechanism } of image.credentials.values()) {
    if (SCRAM_MECHANISMS.some(({ type }) => type === mechanism)) continue;
    yield {
      what: `user ${
        JSON.stringify(name)
      } has the unknown SCRAM mechanism ${mechanism}`,
      fix: "delete that credential in Kafka",
    };
  }
  for (const { entity, key } of image.quotas.values()) {
    for (const { entityType } of entity) {
      if (ENTITY_FIELDS.has(entityType)) continue;
      yield {
        what: `the quota ${key} has the unknown entity type ${entityType}`,
        fix: "delete it in Kafka",
      };
    }
  }
}
