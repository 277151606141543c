// Client quotas as they appear in requests: entity types, quota keys, and the stored
// form of the values. Enforcement is elsewhere.
//
// Source: KIP-13, KIP-124, KIP-546, KIP-599, KIP-612; observed in a ZooKeeper that
// Apache Kafka 3.9.1 uses.

import type { ClientEntity } from "../../replication/metadata/entity_admin.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";

/** One component of a quota entity. */
interface EntityPart {
  readonly entityType: string;
  /** Null for the default entity. */
  readonly entityName: string | null;
}

const FIELDS: Readonly<Record<string, keyof ClientEntity>> = {
  "user": "user",
  "client-id": "clientId",
  "ip": "ip",
};

type ValueKind = "whole" | "any";

const CLIENT_KEYS: ReadonlyMap<string, ValueKind> = new Map([
  ["producer_byte_rate", "whole"],
  ["consumer_byte_rate", "whole"],
  ["request_percentage", "any"],
  ["controller_mutation_rate", "any"],
]);
const IP_KEYS: ReadonlyMap<string, ValueKind> = new Map([
  ["connection_creation_rate", "whole"],
]);
/** The tolerance for an integer that was sent as a double. */
const EPSILON = 1e-6;

export function isQuotaKey(key: string): boolean {
  return CLIENT_KEYS.has(key) || IP_KEYS.has(key);
}

/** @throws {KafkaError} INVALID_REQUEST if the entity is invalid. */
export function clientEntityOf(parts: readonly EntityPart[]): ClientEntity {
  if (parts.length === 0) reject("Invalid empty client quota entity");
  const entity: { -readonly [K in keyof ClientEntity]: ClientEntity[K] } = {};
  for (const { entityType, entityName } of parts) {
    const field = entityField(entityType);
    if (field in entity) reject(`Duplicate entity type: ${entityType}`);
    if (entityName === "") reject(`Empty ${entityType} not supported`);
    entity[field] = entityName;
  }
  if ("ip" in entity && parts.length > 1) {
    reject(
      "Invalid quota entity combination: an IP cannot be combined with other " +
        "entity types",
    );
  }
  if (typeof entity.ip === "string" && !isAddress(entity.ip)) {
    reject(`${entity.ip} is not a valid IP address`);
  }
  return entity;
}

/** The inverse of `clientEntityOf`. */
export function entityPartsOf(entity: ClientEntity): EntityPart[] {
  return Object.entries(FIELDS).flatMap(([entityType, field]) => {
    const entityName = entity[field];
    return entityName === undefined ? [] : [{ entityType, entityName }];
  });
}

/** @throws {KafkaError} `errorName` for an unknown type. */
export function entityField(
  entityType: string,
  errorName: "INVALID_REQUEST" | "UNSUPPORTED_VERSION" = "INVALID_REQUEST",
): keyof ClientEntity {
  const field = Object.hasOwn(FIELDS, entityType) ? FIELDS[entityType] : null;
  if (field !== null) return field;
  throw new KafkaError(
    errorName,
    `Unhandled client quota entity type: ${entityType}`,
  );
}

/**
 * Formats a quota for storage.
 *
 * @throws {KafkaError} INVALID_REQUEST if the entity has no such quota, or the value is
 * invalid.
 */
export function formatQuota(
  entity: ClientEntity,
  key: string,
  value: number,
): string {
  const kind = keysOf(entity).get(key) ??
    reject(`Invalid configuration key ${key}`);
  if (!Number.isFinite(value) || value <= 0) {
    reject(`Quota ${key} must be greater than 0`);
  }
  if (kind === "any") {
    return Number.isInteger(value) ? value.toFixed(1) : String(value);
  }
  const whole = Math.floor(value + EPSILON);
  if (Math.abs(whole - value) > EPSILON) {
    reject(`Configuration ${key} must be a whole number`);
  }
  return String(whole);
}

/** @throws {KafkaError} INVALID_REQUEST if the entity has no such quota. */
export function checkQuotaKey(entity: ClientEntity, key: string): void {
  if (!keysOf(entity).has(key)) reject(`Invalid configuration key ${key}`);
}

function keysOf(entity: ClientEntity): ReadonlyMap<string, ValueKind> {
  return "ip" in entity ? IP_KEYS : CLIENT_KEYS;
}

function isAddress(text: string): boolean {
  return /^\d{1,3}(\.\d{1,3}){3}$/.test(text) ||
    /^[0-9a-fA-F:.]*:[0-9a-fA-F:.]*$/.test(text);
}

function reject(text: string): never {
  throw new KafkaError("INVALID_REQUEST", text);
}
