// Limits on the size of a request. They apply while it is decoded, before any of it is
// handled, so that a tenant cannot hold the event loop or fill the memory with one request.
// `scripts/bench limits` measures the widest requests that they allow.

import { MIB } from "../../platform/base/units.ts";
import { FrameError } from "../../platform/rpc/frame_reader.ts";
import { CLUSTER_NAME } from "../../platform/security/acl/rule.ts";
import { apiByKey, apiKeys } from "../../platform/wire/kafka/api_keys.ts";
import { type AllowMore, Reader } from "../../platform/wire/reader.ts";
import type { BrokerView } from "../api/broker.ts";
import type { Authorizer } from "../auth/authorizer.ts";

type Broker = BrokerView<"groups" | "transactions">;

/** The list elements that a tenant's request may have, besides those of `ownCount`. */
export const TENANT_ELEMENTS = 4000;
/** The size of a tenant's request, for each element that it may have. */
export const BYTES_PER_ELEMENT = 500;
/** A mirror sets all settings of all its topics in one request. */
const SETTINGS_PER_TOPIC = 40;

interface Limits {
  readonly elementCountMax: number;
  readonly bytesPerElement?: number;
  /** For records and other bytes that are not decoded. */
  readonly opaqueBytes?: number;
}

/** The APIs whose limits differ. */
export const API_LIMITS: ReadonlyMap<number, Limits> = new Map([
  [apiKeys.Produce, {
    elementCountMax: TENANT_ELEMENTS,
    opaqueBytes: Infinity,
  }],
  [apiKeys.MirrorPartitions, {
    elementCountMax: TENANT_ELEMENTS,
    opaqueBytes: Infinity,
  }],
  // Kafka Streams and Connect repeat much of the group's assignment for each member.
  [apiKeys.SyncGroup, {
    elementCountMax: TENANT_ELEMENTS,
    opaqueBytes: 16 * MIB,
  }],
  // Kafka's controller has the same limit.
  [apiKeys.CreateTopics, { elementCountMax: 10_000 }],
  // The broker that gets it may coordinate none of the groups.
  [apiKeys.FindCoordinator, { elementCountMax: 20_000, bytesPerElement: 125 }],
]);

/** Share requests are small in every legitimate use, so these apply to all principals. */
export const SHARE_LIMITS = {
  sizeBytes: MIB,
  elementCountMax: 6000,
  /** Acknowledgement types: the default limit on records in flight, for 100 partitions. */
  numberCountMax: 200_000,
};

const SETTINGS_APIS: ReadonlySet<number> = new Set([
  apiKeys.DescribeConfigs,
  apiKeys.AlterConfigs,
  apiKeys.IncrementalAlterConfigs,
]);

/** @throws {FrameError} If the request is too large. */
export function requestReader(
  apiKey: number,
  frame: Uint8Array,
  authorizer: Authorizer,
  broker: Broker,
): Reader {
  // Every element takes at least one byte.
  if (frame.length <= TENANT_ELEMENTS) return new Reader(frame);
  return limitedReader(
    apiKey,
    frame,
    authorizer,
    () => ownCount(apiKey, authorizer, broker),
  );
}

/**
 * The same limits on a controller listener, which knows the topics only by name.
 *
 * @throws {FrameError} If the request is too large.
 */
export function controllerRequestReader(
  apiKey: number,
  frame: Uint8Array,
  authorizer: Pick<Authorizer, "sees">,
  topicNames: Iterable<string>,
): Reader {
  if (frame.length <= TENANT_ELEMENTS) return new Reader(frame);
  return limitedReader(apiKey, frame, authorizer, () => {
    const count = [...topicNames].filter((name) =>
      authorizer.sees("Describe", "Topic", name)
    ).length;
    return count * (SETTINGS_APIS.has(apiKey) ? 1 + SETTINGS_PER_TOPIC : 1);
  });
}

function limitedReader(
  apiKey: number,
  frame: Uint8Array,
  authorizer: Pick<Authorizer, "sees">,
  countOwn: () => number,
): Reader {
  // Counting takes time, so only a request that needs it does.
  let counted: number | undefined;
  const own = () => counted ??= countOwn();
  const notRaised = new Set(["elements", "numbers"]);
  const allowMore: AllowMore = (count) => notRaised.delete(count) ? own() : 0;
  if (apiKey === apiKeys.ShareFetch || apiKey === apiKeys.ShareAcknowledge) {
    const { sizeBytes, ...counts } = SHARE_LIMITS;
    checkSize(apiKey, frame, sizeBytes);
    return new Reader(frame, { ...counts, allowMore });
  }
  // Brokers and administrators have only the limits of the listener and of the decoder.
  if (
    authorizer.sees("ClusterAction", "Cluster", CLUSTER_NAME) ||
    authorizer.sees("Alter", "Cluster", CLUSTER_NAME)
  ) return new Reader(frame);
  const {
    elementCountMax = TENANT_ELEMENTS,
    bytesPerElement = BYTES_PER_ELEMENT,
    opaqueBytes = 0,
  } = API_LIMITS.get(apiKey) ?? {};
  const sizeBytes = opaqueBytes + elementCountMax * bytesPerElement;
  if (frame.length > sizeBytes) {
    checkSize(apiKey, frame, sizeBytes + own() * BYTES_PER_ELEMENT);
  }
  const numberCountMax = elementCountMax;
  return new Reader(frame, { elementCountMax, numberCountMax, allowMore });
}

function checkSize(apiKey: number, frame: Uint8Array, sizeBytes: number): void {
  if (frame.length <= sizeBytes) return;
  const { name } = apiByKey(apiKey)!;
  throw new FrameError(
    `a ${name} request of ${frame.length} bytes exceeds the limit of ${sizeBytes}`,
  );
}

/**
 * The elements that name all that a principal may describe: topics with their partitions or
 * settings, and the groups and transactional ids. Those of other tenants give it nothing.
 */
function ownCount(
  apiKey: number,
  authorizer: Authorizer,
  { cluster: { image }, groups, transactions }: Broker,
): number {
  let count = 0;
  for (const [name, { partitions }] of image.topics) {
    if (!authorizer.sees("Describe", "Topic", name)) continue;
    count += 1 +
      (SETTINGS_APIS.has(apiKey) ? SETTINGS_PER_TOPIC : partitions.length);
  }
  // The broker knows only those that it coordinates.
  const weight = apiKey === apiKeys.FindCoordinator
    ? 2 * image.brokers.size
    : 1;
  for (const shard of groups.shards()) {
    for (const groupId of shard.isActive ? shard.state.groups.keys() : []) {
      if (authorizer.sees("Describe", "Group", groupId)) count += weight;
    }
  }
  for (const shard of transactions.shards()) {
    for (const id of shard.isActive ? shard.state.keys() : []) {
      if (authorizer.sees("Describe", "TransactionalId", id)) count += weight;
    }
  }
  return count;
}
