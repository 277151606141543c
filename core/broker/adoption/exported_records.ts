// Translates kq's metadata into the records of a KRaft snapshot. Pure: every voter must
// arrive at the same bytes.

import { encodeBase64Url, encodeUtf8 } from "../../platform/base/bytes.ts";
import { hash } from "../../platform/base/hash.ts";
import { isPassword } from "../../platform/config/broker/listener_keys.ts";
import { KQ_GROUP_SETTINGS } from "../../platform/config/group/group_config.ts";
import type { MetadataSnapshot } from "../../replication/controller/metadata_recovery/snapshot.ts";
import { NO_LEADER } from "../../replication/metadata/cluster_image.ts";
import { decodeName } from "../../replication/metadata/entity_admin.ts";
import { newReplicasOf } from "../../replication/metadata/reassigning_replicas.ts";
import type { SavedTopic } from "../../replication/metadata/saved_topic.ts";
import {
  decodeToken,
  TOKENS,
} from "../../replication/metadata/token_znodes.ts";
import { ZERO_UUID } from "../../replication/metadata/uuid.ts";
import { parseConfig } from "../../replication/metadata/znode_layout.ts";
import {
  ELR_VERSION,
  FIRST_LEVEL_WITH,
  METADATA_VERSION,
  releaseOf,
} from "../../log/metadata_log/feature_levels.ts";
import {
  ConfigResource,
  type MetadataRecordInput,
} from "../../log/metadata_log/records.ts";
import {
  operations,
  patternTypes,
  permissions,
  resourceTypes,
} from "../../platform/security/acl/rule.ts";
import { parseRules, patternAt } from "../../platform/security/acl/znodes.ts";
import {
  parseScramCredential,
  scramMechanism,
} from "../../platform/security/sasl/scram_credential.ts";
import type { Problem } from "./check_image.ts";
import { KAFKA_TOPIC_SETTINGS } from "./kafka_topic_settings.ts";

const ENTITY_TYPES: Readonly<Record<string, string>> = {
  users: "user",
  clients: "client-id",
  ips: "ip",
};

/** The features without which clients that worked with kq fail. */
const CLIENT_FEATURES: Readonly<Record<string, string>> = {
  "group.version": "KIP-848 consumer groups",
  "share.version": "share groups",
  "streams.version": "streams groups",
};

interface ExportInput {
  /** Each partition's `isr` holds only the ISR, without eligible leader replicas. */
  readonly metadata: MetadataSnapshot;
  /** With a `metadata.version`. */
  readonly features: Readonly<Record<string, number>>;
  /** Decrypts a dynamic broker setting; `null` if it cannot. */
  readonly openPassword: (stored: string) => string | null;
}

export class ExportedRecords {
  readonly records: MetadataRecordInput[] = [];
  /** Each one prevents the export. */
  readonly problems: Problem[] = [];
  readonly warnings: string[] = [];
  readonly #input: ExportInput;
  readonly #level: number;

  constructor(input: ExportInput) {
    const { metadata, features } = input;
    this.#input = input;
    this.#level = features[METADATA_VERSION];
    this.#addFeatures();
    for (const name of [...metadata.topics.keys()].sort()) {
      this.#addTopic(metadata.topics.get(name)!);
    }
    for (const path of [...metadata.znodes.keys()].sort()) {
      this.#addZnode(path, encodeUtf8(metadata.znodes.get(path)!));
    }
    const nextProducerId = metadata.lastProducerId + 1;
    if (nextProducerId === 0) return;
    const data = { brokerId: -1, brokerEpoch: -1, nextProducerId };
    this.records.push({ kind: "producerIds", data });
  }

  #addFeatures(): void {
    const { [METADATA_VERSION]: level, [ELR_VERSION]: elr, ...others } =
      this.#input.features;
    const levels = Object.entries({ [METADATA_VERSION]: level, ...others });
    for (const [name, featureLevel] of levels) {
      this.records.push({ kind: "feature", data: { name, featureLevel } });
    }
    const lost = Object.entries(CLIENT_FEATURES).filter(([name]) =>
      !others[name]
    );
    if (lost.length > 0) {
      this.warnings.push(
        `kq supports ${
          lost.map(([, what]) => what).join(", ").replace(/, (?!.*,)/, " and ")
        }, which Kafka will reject; on Kafka 4, enable them with kafka-features.sh upgrade --release-version RELEASE`,
      );
    }
    // With ELR, Kafka distrusts brokers that register for the first time, and elects no leader.
    if (elr === undefined) return;
    this.warnings.push(
      `eligible leader replicas are off; once Kafka runs, turn them on again with kafka-features.sh upgrade --feature ${ELR_VERSION}=${elr}`,
    );
  }

  #addTopic({ name, topicId, config, partitions }: SavedTopic): void {
    if (topicId === ZERO_UUID || partitions.length === 0) {
      this.problems.push({
        what: `topic ${name} has no topic id or no partitions`,
        fix: "start kq once more, or delete the topic",
      });
    }
    if (/^\s*true\s*$/i.test(config.get("remote.storage.enable") ?? "")) {
      this.problems.push({
        what:
          `topic ${name} uses tiered storage, whose remote segments Kafka cannot read`,
        fix: "copy it with kq mirror, or turn off remote.storage.enable",
      });
    }
    this.records.push({ kind: "topic", data: { name, topicId } });
    for (const [partitionId, partition] of partitions.entries()) {
      const { replicas, isr } = partition;
      if (replicas.length === 0) {
        this.problems.push({
          what: `${name}-${partitionId} has no replica`,
          fix: "start the broker that has its log, or delete the topic",
        });
      }
      // KRaft never completes a reassignment that adds and removes the same replica.
      const addingReplicas = newReplicasOf({
        addingReplicas: partition.adding,
        removingReplicas: partition.removing,
      });
      if (addingReplicas.length < partition.adding.length) {
        this.warnings.push(
          `${name}-${partitionId} still has replicas of a canceled or replaced reassignment; on Kafka, let its reassignment complete, because canceling it would keep them`,
        );
      }
      this.records.push({
        kind: "partition",
        version: this.#level >= FIRST_LEVEL_WITH.directories ? 1 : 0,
        data: {
          partitionId,
          topicId,
          replicas,
          isr: isr.length > 0 ? isr : replicas,
          removingReplicas: partition.removing,
          addingReplicas,
          leader: NO_LEADER,
          leaderEpoch: Math.max(0, partition.leaderEpoch),
          partitionEpoch: 0,
          // Each broker reports its directories to the controller.
          directories: replicas.map(() => ZERO_UUID),
        },
      });
    }
    for (const [key, text] of config) {
      if (KAFKA_TOPIC_SETTINGS.has(key)) {
        this.#addConfig(ConfigResource.TOPIC, name, key, text);
      } else this.#drop(key, `topic ${name}`);
    }
  }

  #addZnode(path: string, data: Uint8Array): void {
    if (data.length === 0) return;
    const [root, ...parts] = path.slice(1).split("/");
    if (root === "config") {
      for (const [key, text] of parseConfig(path, data)) {
        this.#addSetting(parts, key, text);
      }
    } else if (path.startsWith(`${TOKENS}/`)) this.#addToken(data);
    else this.#addAcls(path, data);
  }

  /** @param parts The znode's path below /config. */
  #addSetting(parts: readonly string[], key: string, text: string): void {
    const [kind] = parts;
    const name = decodeName(parts[1]) ?? "";
    if (kind === "brokers") {
      const value = isPassword(key) ? this.#input.openPassword(text) : text;
      if (value !== null) {
        return this.#addConfig(ConfigResource.BROKER, name, key, value);
      }
      this.problems.push({
        what: `password.encoder.secret cannot decrypt ${key} of broker ${name}`,
        fix: "set the secret that the broker used",
      });
    } else if (kind === "groups") {
      const isKnown = this.#level >= FIRST_LEVEL_WITH.groupConfigs &&
        !KQ_GROUP_SETTINGS.includes(key);
      if (isKnown) this.#addConfig(ConfigResource.GROUP, name, key, text);
      else this.#drop(key, `group ${JSON.stringify(name)}`);
    } else if (kind === "client-metrics") {
      this.#addConfig(ConfigResource.CLIENT_METRICS, name, key, text);
    } else if (scramMechanism(key) !== undefined) {
      this.#addCredential(name, key, text);
    } else if (kind in ENTITY_TYPES) this.#addQuota(parts, key, text);
  }

  #addConfig(
    resourceType: number,
    resourceName: string,
    name: string,
    value: string,
  ): void {
    const data = { resourceType, resourceName, name, value };
    this.records.push({ kind: "config", data });
  }

  #addCredential(name: string, key: string, text: string): void {
    const what = `the ${key} credential of user ${JSON.stringify(name)}`;
    const credential = parseScramCredential(text);
    if (credential === null) {
      this.warnings.push(`${what} is corrupt, and is not exported`);
    } else if (this.#requireLevel(FIRST_LEVEL_WITH.scram, what)) {
      const data = {
        name,
        mechanism: scramMechanism(key)!.type,
        ...credential,
      };
      this.records.push({ kind: "scram", data });
    }
  }

  #addQuota(parts: readonly string[], key: string, text: string): void {
    const entity = [parts.slice(0, 2), parts.slice(2)]
      .filter((pair) => pair.length === 2)
      .map(([kind, name]) => ({
        entityType: ENTITY_TYPES[kind],
        entityName: decodeName(name),
      }));
    const value = Number(text);
    if (!Number.isFinite(value)) return this.#drop(key, parts.join("/"));
    const data = { entity, key, value, remove: false };
    this.records.push({ kind: "quota", data });
  }

  #addAcls(path: string, data: Uint8Array): void {
    const pattern = patternAt(path);
    if (pattern === null) return;
    const { resourceType, name: resourceName, patternType } = pattern;
    // Kafka fails to load two ACLs that are equal.
    const rules = new Map(
      parseRules(path, data).map((rule) => [JSON.stringify(rule), rule]),
    );
    for (const [text, rule] of rules) {
      const { principal, host, operation, permission } = rule;
      const what = `the ACL of ${JSON.stringify(principal)} on ${
        JSON.stringify(resourceName)
      }`;
      if (rule.isRange) {
        this.#requireLevel(FIRST_LEVEL_WITH.cidrAcls, `${what} from ${host}`);
      }
      if (operation === "TwoPhaseCommit") {
        this.#requireLevel(
          FIRST_LEVEL_WITH.twoPhaseCommitAcls,
          `${what} for ${operation}`,
        );
      }
      const digest = hash("SHA-256", encodeUtf8(path + text));
      this.records.push({
        kind: "acl",
        data: {
          id: encodeBase64Url(digest.subarray(0, 16)),
          resourceType: resourceTypes[resourceType],
          resourceName,
          patternType: patternTypes[patternType],
          principal,
          host,
          operation: operations[operation],
          permissionType: permissions[permission],
        },
      });
    }
  }

  #addToken(data: Uint8Array): void {
    const token = decodeToken(data);
    if (token === null) return;
    const what = `delegation token ${token.id}`;
    if (!this.#requireLevel(FIRST_LEVEL_WITH.tokens, what)) return;
    this.records.push({
      kind: "token",
      data: {
        owner: token.owner,
        requester: token.requester,
        renewers: token.renewers,
        issueTimestamp: token.issuedMs,
        maxTimestamp: token.endsMs,
        expirationTimestamp: token.expiresMs,
        tokenId: token.id,
      },
    });
  }

  #requireLevel(level: number, what: string): boolean {
    if (this.#level >= level) return true;
    const release = releaseOf(level);
    this.problems.push({
      what: `${what} needs Kafka ${release} or later`,
      fix: `delete it, or use --release-version ${release}`,
    });
    return false;
  }

  #drop(key: string, owner: string): void {
    this.warnings.push(
      `${key} of ${owner} is not exported: Kafka ${
        releaseOf(this.#level)
      } has no such setting`,
    );
  }
}
