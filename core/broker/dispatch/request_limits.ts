// Limits on the size of a request. They apply while it is decoded, before any of it is
// handled, so that a tenant cannot hold the event loop or fill the memory with one request.
// `scripts/bench limits` measures the widest requests that they allow.

import { MIB } from "../../platform/base/units.ts";
import { FrameError } from "../../platform/rpc/frame_reader.ts";
import { CLUSTER_NAME } from "../../platform/security/acl/rule.ts";
import { apiByKey, apiKeys } from "../../platform/wire/kafka/api_keys.ts";
import { Reader } from "../../platform/wire/reader.ts";
import type { ClusterImage } from "../../replication/metadata/cluster_image.ts";
import type { Authorizer } from "../auth/authorizer.ts";

/** The list elements that a tenant's request may have beyond the cluster's topics and partitions. */
export const TENANT_ELEMENTS = 4000;
/** The size of a tenant's request without records, for each element that it may have. */
export const BYTES_PER_ELEMENT = 500;

/** Share requests are small in every legitimate use, but costly per element. */
const SHARE_LIMITS = { sizeBytes: MIB, elementCountMax: 6000 };

interface Limits {
  readonly sizeBytes: number;
  readonly elementCountMax?: number;
  readonly numberCountMax?: number;
}

const imageSizes = new WeakMap<ClusterImage, number>();

/** @throws {FrameError} If the request is too large. */
export function requestReader(
  apiKey: number,
  frame: Uint8Array,
  authorizer: Authorizer,
  image: ClusterImage,
): Reader {
  // Every element takes at least one byte.
  if (frame.length <= TENANT_ELEMENTS) return new Reader(frame);
  const limits = limitsOf(apiKey, authorizer, image);
  if (frame.length <= limits.sizeBytes) return new Reader(frame, limits);
  const { name } = apiByKey(apiKey)!;
  throw new FrameError(
    `a ${name} request of ${frame.length} bytes exceeds the limit of ${limits.sizeBytes}`,
  );
}

const UNLIMITED: Limits = { sizeBytes: Infinity };

function limitsOf(
  apiKey: number,
  authorizer: Authorizer,
  image: ClusterImage,
): Limits {
  if (apiKey === apiKeys.ShareFetch || apiKey === apiKeys.ShareAcknowledge) {
    return SHARE_LIMITS;
  }
  // Brokers and administrators have only the limits of the listener and of the decoder.
  if (
    authorizer.sees("ClusterAction", "Cluster", CLUSTER_NAME) ||
    authorizer.sees("Alter", "Cluster", CLUSTER_NAME)
  ) return UNLIMITED;
  const count = TENANT_ELEMENTS + sizeOf(image);
  const hasRecords = apiKey === apiKeys.Produce ||
    apiKey === apiKeys.MirrorPartitions;
  return {
    sizeBytes: hasRecords ? Infinity : count * BYTES_PER_ELEMENT,
    elementCountMax: count,
    numberCountMax: count,
  };
}

/** The count of topics and partitions. */
function sizeOf(image: ClusterImage): number {
  let size = imageSizes.get(image);
  if (size === undefined) {
    size = image.topics.values().reduce(
      (sum, { partitions }) => sum + 1 + partitions.length,
      0,
    );
    imageSizes.set(image, size);
  }
  return size;
}
