// Opens the object store that a URL names.

import type { Host } from "../host/host.ts";
import { DirectoryStore } from "./directory_store.ts";
import { type ObjectStore, ObjectStoreError } from "./object_store.ts";
import { fromUrlPath } from "../host/paths.ts";

interface StoreContext {
  readonly host: Host;
  /** Reads an environment variable, for credentials, region and endpoint. */
  env(name: string): string | undefined;
  /** For a bucket: an AWS credentials file that replaces the credentials of the environment. */
  readonly credentialsFile?: string | null;
  /** In a directory, only the owner can read new objects. */
  readonly isPrivate?: boolean;
  /** In a bucket, keys may have any characters, as those that other programs write do. */
  readonly allowsAnyKey?: boolean;
}

/**
 * Opens a directory (a path, or `file:///PATH`) or a bucket (`s3://BUCKET/PREFIX`). No
 * request is sent yet. The caller must close the store.
 *
 * @throws {ObjectStoreError} `misconfigured` if the URL is invalid.
 */
export async function openObjectStore(
  url: string,
  context: StoreContext,
): Promise<ObjectStore> {
  if (url.startsWith("s3://")) {
    const { S3Store } = await import("./s3_store.ts");
    if (!context.credentialsFile) return new S3Store(url, context);
    const { envWithCredentialsFile } = await import("./aws_profile.ts");
    const profile = new URLSearchParams(url.split("?")[1]).get("profile");
    return new S3Store(url, {
      ...context,
      env: envWithCredentialsFile(context, context.credentialsFile, profile),
    });
  }
  if (
    /^(s3a?|gs|file|https?):(?!\/\/)|^S3:|^s3\/\//.test(url) ||
    /^~|^\s|\s$/.test(url)
  ) {
    throw new ObjectStoreError(
      "misconfigured",
      `The location that starts with ${
        JSON.stringify(url.slice(0, 5))
      } is neither s3://BUCKET/PREFIX ` +
        "nor a plain path: correct it, write out the home directory, or put ./ before a directory of that name",
    );
  }
  if (url !== "" && !/^\w+:\/\//.test(url)) {
    return new DirectoryStore(context.host, url, context);
  }
  if (url.startsWith("file:///")) {
    return new DirectoryStore(
      context.host,
      fromUrlPath(url.slice("file://".length)),
      context,
    );
  }
  throw new ObjectStoreError(
    "misconfigured",
    "An object store must be a directory, file:///PATH or s3://BUCKET/PREFIX",
  );
}
