// Limits for requests that are small in every legitimate use, but costly per element. They
// apply while the request is decoded, before any of it is handled.

import { MIB } from "../../platform/base/units.ts";
import { FrameError } from "../../platform/rpc/frame_reader.ts";
import { apiKeys } from "../../platform/wire/kafka/api_keys.ts";
import { Reader } from "../../platform/wire/reader.ts";

const SHARE_LIMITS = { sizeBytes: MIB, elementCountMax: 10_000 };

/** @throws {FrameError} If the request is too large. */
export function requestReader(apiKey: number, frame: Uint8Array): Reader {
  if (apiKey !== apiKeys.ShareFetch && apiKey !== apiKeys.ShareAcknowledge) {
    return new Reader(frame);
  }
  if (frame.length <= SHARE_LIMITS.sizeBytes) {
    return new Reader(frame, SHARE_LIMITS);
  }
  throw new FrameError(
    `a share request of ${frame.length} bytes exceeds the limit of ${SHARE_LIMITS.sizeBytes}`,
  );
}
