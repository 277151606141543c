// Resolves `s3://BUCKET/PREFIX?endpoint=URL&region=NAME&profile=NAME&addressing=path|virtual`
// with the usual AWS variables and files.

import {
  type AwsContext,
  AwsFiles,
  isEnabled,
  settingOf,
} from "./aws_profile.ts";
import { isKey, ObjectStoreError } from "./object_store.ts";

export interface S3Location {
  /** `s3://BUCKET/PREFIX`, for messages. */
  readonly url: string;
  /** The HTTP address of the bucket, without a trailing `/`. */
  readonly bucketUrl: string;
  /** Empty, or with a trailing `/`. */
  readonly prefix: string;
  readonly region: string;
  /** `null` for Amazon S3. */
  readonly customEndpoint: URL | null;
  /** `null` unless the URL names one. */
  readonly profile: string | null;
  /** The PEM file of trusted CAs; `null` for the well-known ones. */
  readonly caFile: string | null;
  /** Per operation; `null` for the default. */
  readonly attempts: number | null;
}

const PARAMETERS = ["endpoint", "region", "profile", "addressing"];

/** @throws {ObjectStoreError} `misconfigured`. It does not repeat a URL that may hold a secret. */
export function resolveS3Location(
  text: string,
  context: AwsContext,
): S3Location {
  const [, bucket, path = "", query] =
    /^s3:\/\/([^/?]*)(?:\/([^?]*))?(?:\?(.*))?$/.exec(text) ?? [];
  if (/^[^?]*:[^?]*@/.test(text.slice("s3://".length))) {
    throw invalid(
      "An S3 URL must not contain credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
    );
  }
  if (!/^[a-z\d][\w.-]{1,253}[a-z\d]$/i.test(bucket ?? "")) {
    throw invalid(
      "The S3 URL has no valid bucket name; use s3://BUCKET/PREFIX",
    );
  }
  const folder = path.replace(/\/+$/, "");
  if (folder !== "" && !isKey(folder)) {
    throw invalid(
      "The prefix of an S3 URL may contain only letters, digits, single slashes and _.=+@-",
    );
  }
  const parameters = new URLSearchParams(query);
  for (const name of parameters.keys()) {
    if (PARAMETERS.includes(name)) continue;
    throw invalid(
      `The S3 URL has the unknown parameter ${JSON.stringify(name)}; use ${
        PARAMETERS.join(", ")
      }`,
    );
  }
  const { env } = context;
  const profile = parameters.get("profile");
  const files = new AwsFiles(context), settings = files.profile(profile);
  const region = parameters.get("region") || env("AWS_REGION") ||
    env("AWS_DEFAULT_REGION") || settings.get("region") || "us-east-1";
  if (!/^[\w-]+$/.test(region)) {
    throw invalid(`${JSON.stringify(region)} is not a valid region`);
  }
  const custom = parameters.get("endpoint") ?? files.endpointOf("s3", settings);
  const customEndpoint = custom === undefined
    ? null
    : parseEndpoint(custom, "The S3 endpoint");
  const service = [
    isEnabled(context, settings, "use_fips_endpoint") ? "s3-fips" : "s3",
    ...isEnabled(context, settings, "use_dualstack_endpoint") ||
        settings.get("s3.use_dualstack_endpoint") === "true"
      ? ["dualstack"]
      : [],
  ].join(".");
  const style = settings.get("s3.addressing_style");
  const { protocol, host, pathname } = customEndpoint ??
    new URL(`https://${service}.${region}.${awsDomain(region)}`);
  // Amazon's wildcard certificate does not match a bucket name with dots.
  const addressing = parameters.get("addressing") ??
    (style === "auto" ? null : style) ??
    (customEndpoint === null && /^[a-z\d-]+$/.test(bucket)
      ? "virtual"
      : "path");
  if (addressing !== "path" && addressing !== "virtual") {
    throw invalid('The addressing of an S3 URL must be "path" or "virtual"');
  }
  const base = pathname.replace(/\/+$/, "");
  return {
    url: `s3://${bucket}${folder && "/"}${folder}`,
    bucketUrl: addressing === "path"
      ? `${protocol}//${host}${base}/${bucket}`
      : `${protocol}//${bucket}.${host}${base}`,
    prefix: folder && `${folder}/`,
    region,
    customEndpoint,
    profile,
    caFile: settingOf(context, settings, "ca_bundle") ?? null,
    attempts: Number(settingOf(context, settings, "max_attempts")) || null,
  };
}

/** @throws {ObjectStoreError} `misconfigured`. */
export function parseEndpoint(text: string, what: string): URL {
  const url = URL.canParse(text) ? new URL(text) : null;
  if (/^https?:$/.test(url?.protocol ?? "") && url?.username === "") return url;
  throw invalid(`${what} must be https://HOST[:PORT] or http://HOST[:PORT]`);
}

export function awsDomain(region: string): string {
  return region.startsWith("cn-") ? "amazonaws.com.cn" : "amazonaws.com";
}

function invalid(message: string): ObjectStoreError {
  return new ObjectStoreError("misconfigured", message);
}
