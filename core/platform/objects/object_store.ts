// An object store: a directory or an S3 bucket. Backups, tiered storage and exports use nothing
// but this interface, so the simulator can fail every request.
//
// There are no conditional writes and no multipart uploads, because servers differ in
// both. Callers write objects of a few MiB under unique keys, write manifests last, and
// verify their own checksums when they read.

/** One object in a listing. */
export interface ObjectInfo {
  readonly key: string;
  readonly sizeBytes: number;
  /** When it was written, by the store's clock, in milliseconds since 1970 UTC. */
  readonly modifiedMs: number;
}

/** A part of an object. */
export interface ByteRange {
  readonly position: number;
  /** At least 1. */
  readonly sizeBytes: number;
}

/**
 * Keys are relative to the store's URL; see `checkKey`. Every method fails with an
 * `ObjectStoreError`, after the store's own retries. A `put` or `delete` that failed may
 * still take effect, also later.
 */
export interface ObjectStore {
  /** For messages. It contains no credentials. */
  readonly url: string;
  /**
   * Creates or replaces an object, atomically and durably. The caller must not change
   * `bytes` before the promise settles.
   */
  put(key: string, bytes: Uint8Array): Promise<void>;
  /** As `put` of the concatenated parts. Missing if the store needs an object in one piece. */
  putParts?(key: string, parts: readonly Uint8Array[]): Promise<void>;
  /**
   * Reads an object or a range of it. The result is shorter than the range only if the
   * object ends there.
   *
   * @param buffer The result may be a part of it, which saves an allocation. It is as
   *   large as the range, and is not written after the promise has settled.
   * @throws {ObjectStoreError} `notFound` if there is no such object.
   */
  get(key: string, range?: ByteRange, buffer?: Uint8Array): Promise<Uint8Array>;
  /** Returns `null` if there is no such object. */
  stat(key: string): Promise<ObjectInfo | null>;
  /** All objects below a folder (`""`, or a key with a trailing `/`), sorted by key. */
  list(folder: string): AsyncIterable<ObjectInfo>;
  /** The sorted names of the folders directly below a folder, without slashes. */
  listFolders(folder: string): Promise<string[]>;
  /** Deletes an object. It is not an error if there is none. */
  delete(key: string): Promise<void>;
  /** Deletes what a killed `put` of this key has left; a `put` in progress may then fail. Missing if nothing can be left. */
  removeUnfinished?(key: string): Promise<void>;
  /** Fails the requests in flight with `closed`, and releases connections. */
  close(): void;
}

export type ObjectStoreErrorKind =
  /** The object does not exist. A missing bucket is `misconfigured`. */
  | "notFound"
  /** Credentials are missing or wrong, or lack a permission. */
  | "denied"
  /** No space is left, or a quota is exceeded. */
  | "full"
  /** The store is unreachable, overloaded or too slow. A later retry may succeed. */
  | "unavailable"
  /** The URL, bucket, region or certificate is wrong. */
  | "misconfigured"
  | "closed";

/** A failed request. The message is one line that names the object and the cause. */
export class ObjectStoreError extends Error {
  override readonly name = "ObjectStoreError";
  constructor(
    readonly kind: ObjectStoreErrorKind,
    message: string,
    options?: { cause?: unknown },
  ) {
    super(message, options);
  }
}

/** Whether an error means that the object does not exist. */
export function isNotFound(error: unknown): boolean {
  return error instanceof ObjectStoreError && error.kind === "notFound";
}

const KEY_PART = /^[\w.=+@-]{1,255}$/;

/**
 * Whether a text is a key: names of letters, digits and `_.=+@-`, joined by `/`, none of
 * them `.` or `..`. Such a key means the same in a URL and in a file system.
 */
export function isKey(key: string): boolean {
  return key.split("/").every((part) =>
    KEY_PART.test(part) && part !== "." && part !== ".."
  );
}

/**
 * Rejects a key that could leave the store. Keys may come from a manifest.
 *
 * @throws {ObjectStoreError} `misconfigured`.
 */
export function checkKey(key: string): void {
  if (isKey(key)) return;
  throw new ObjectStoreError(
    "misconfigured",
    `${JSON.stringify(key)} is not a valid object key`,
  );
}

/** The same for the argument of `list` and `listFolders`. */
export function checkFolder(folder: string): void {
  if (folder === "") return;
  checkKey(folder.endsWith("/") ? folder.slice(0, -1) : `${folder}/`);
}
