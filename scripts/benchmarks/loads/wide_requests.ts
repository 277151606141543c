// The widest Kafka requests that a tenant may send: each list of each API, filled to the limit.

import {
  API_LIMITS,
  BYTES_PER_ELEMENT,
  TENANT_ELEMENTS,
} from "../../../core/broker/dispatch/request_limits.ts";
import { servedApis } from "../../../core/broker/features/mod.ts";
import { apiByKey } from "../../../core/platform/wire/kafka/api_keys.ts";
import { encodeRequestFrame } from "../../../core/platform/wire/kafka/frames.ts";
import { API_ROWS } from "../../permissions/api_rows.ts";
import { sampleRequest } from "../../permissions/sample_request.ts";

/** For the other lists of a request. */
const SPARE_ELEMENTS = 20;

export interface WideRequest {
  readonly title: string;
  readonly frame: Uint8Array;
}

/** The tenant owns the prefix `a-`, and `topicId` is that of its topic `a-t`. */
export function* wideRequests(
  topicId: string,
  only: RegExp,
): Iterable<WideRequest> {
  for (const api of servedApis) {
    const { name } = apiByKey(api.key)!;
    const { version = api.maxVersion, fields } = API_ROWS[name] ?? {};
    const {
      elementCountMax = TENANT_ELEMENTS,
      bytesPerElement = BYTES_PER_ELEMENT,
    } = API_LIMITS.get(api.key) ?? {};
    const prefixes = {
      "own names": "a-",
      "long, denied names": "b".repeat(0.8 * bytesPerElement),
    };
    const paths = new Set<string>();
    const onArray = (path: string) => paths.add(path);
    sampleRequest(api.request, { version, topicId, prefix: "", onArray });
    for (const path of paths) {
      for (const [names, prefix] of Object.entries(prefixes)) {
        // Only the outer lists have names.
        if (prefix !== "a-" && path.lastIndexOf(".") > 0) continue;
        const title = `${name}${path}, ${names}`;
        if (!only.test(title)) continue;
        const wide = { path, count: elementCountMax - SPARE_ELEMENTS };
        const body = sampleRequest(api.request, {
          version,
          topicId,
          prefix,
          wide,
        });
        yield {
          title,
          frame: encodeRequestFrame({ ...api.request, key: api.key }, {
            version,
            correlationId: 1,
            clientId: "tenant",
            body: { ...body, ...fields } as never,
          }),
        };
      }
    }
  }
}
