// API version negotiation: the first request that a client sends to a broker.
//
// ApiVersions is the one request whose version has to be guessed. A broker that does
// not know the version responds with error 35 in version 0, and since 2.4 with its
// ranges, so that the second guess is right; older ones know version 0.
//
// Source: KIP-35, KIP-511.

import { VERSION } from "../base/version.ts";
import { errorByCode, KafkaError } from "../wire/kafka/errors.ts";
import {
  apiVersionsRequest,
  apiVersionsResponse,
} from "../wire/kafka/messages/api_versions.ts";
import type { Infer } from "../wire/kafka/schema.ts";
import { exchange } from "./exchange.ts";

/** Versions that a broker serves, both inclusive. */
export interface ApiRange {
  readonly minVersion: number;
  readonly maxVersion: number;
}

/** The versions and features that a broker reports. */
export interface Negotiated {
  /** By API key. */
  readonly ranges: ReadonlyMap<number, ApiRange>;
  /** The cluster's finalized feature levels, by feature name. */
  readonly features: ReadonlyMap<string, number>;
  /** Empty unless a kq broker is at a connection limit. */
  readonly exceededLimit: string;
}

export const API_VERSIONS = exchange(apiVersionsRequest, apiVersionsResponse);

export const SOFTWARE = {
  clientSoftwareName: "kq",
  clientSoftwareVersion: VERSION,
};
const UNSUPPORTED_VERSION_CODE = 35;
/** Version 4 has the same content as 3, and would need two round trips with brokers before 3.9. */
const FIRST_GUESS = 3;

/**
 * Requests the version ranges of all APIs, and the cluster's features.
 *
 * @throws {KafkaError} If the broker does not report them.
 */
export async function negotiate(
  connection: {
    readonly address: string;
    sendAs(
      api: typeof API_VERSIONS,
      version: number,
      request: typeof SOFTWARE,
      options: { readonly timeoutMs: number },
    ): Promise<Infer<typeof apiVersionsResponse>>;
  },
  options: { readonly timeoutMs: number },
): Promise<Negotiated> {
  let response = await connection.sendAs(
    API_VERSIONS,
    FIRST_GUESS,
    SOFTWARE,
    options,
  );
  if (response.errorCode === UNSUPPORTED_VERSION_CODE) {
    const own = response.apiKeys.find((api) => api.apiKey === API_VERSIONS.key);
    const version = Math.min(own?.maxVersion ?? 0, FIRST_GUESS);
    response = await connection.sendAs(
      API_VERSIONS,
      version,
      SOFTWARE,
      options,
    );
  }
  if (response.errorCode !== 0) {
    throw KafkaError.ofCode(
      response.errorCode,
      `${connection.address} rejected ApiVersions with ${
        errorByCode(response.errorCode).name
      }`,
    );
  }
  const ranges = new Map<number, ApiRange>();
  for (const { apiKey, minVersion, maxVersion } of response.apiKeys) {
    ranges.set(apiKey, { minVersion, maxVersion });
  }
  const features = new Map(
    response.finalizedFeatures.map(({ name, maxVersionLevel }) => [
      name,
      maxVersionLevel,
    ]),
  );
  return { ranges, features, exceededLimit: response.exceededLimit };
}
