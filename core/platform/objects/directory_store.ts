// An object store in a directory: a key is a relative path. An object is written to a
// temporary file, synced and renamed, so a crash leaves it whole or absent.

import { encodeHex } from "../base/bytes.ts";
import { crc32OfText } from "../base/crc32.ts";
import { DAY_MS, MIB } from "../base/units.ts";
import {
  type Host,
  HostError,
  isFileNotFound,
  type OpenMode,
} from "../host/host.ts";
import {
  type ByteRange,
  checkFolder,
  checkKey,
  isKey,
  type ObjectInfo,
  type ObjectStore,
  ObjectStoreError,
  type ObjectStoreErrorKind,
} from "./object_store.ts";
import { folderOf, withoutTrailingSlash, withSlashes } from "../host/paths.ts";

/** The name of a temporary file. No key contains `~`, so listings skip these files. */
const TEMPORARY = /^\.?~/;
/** A temporary file of this age was left by a process that was killed. */
const ABANDONED_MS = DAY_MS;
/** Disk calls are synchronous; other work runs between slices of this size. */
const SLICE_BYTES = MIB;

/** A directory that does not exist is an empty store; the first `put` creates it. */
export class DirectoryStore implements ObjectStore {
  readonly url: string;
  readonly #host: Host;
  readonly #mode: OpenMode;
  #isClosed = false;

  constructor(host: Host, directory: string, { isPrivate = false } = {}) {
    this.#mode = isPrivate ? "secret" : "create";
    this.#host = host;
    this.url = withoutTrailingSlash(withSlashes(directory));
  }

  put(key: string, bytes: Uint8Array): Promise<void> {
    return this.putParts(key, [bytes]);
  }

  putParts(key: string, parts: readonly Uint8Array[]): Promise<void> {
    return this.#run("write", key, async (path) => {
      const { disk } = this.#host;
      const folder = folderOf(path);
      const created: string[] = [];
      for (
        let up = folder;
        up !== folderOf(up) && disk.stat(up) === null;
        up = folderOf(up)
      ) {
        created.push(up);
      }
      disk.makeDirectory(folder);
      const name = temporaryPrefix(key) + encodeHex(this.#host.randomBytes(12));
      const temporary = `${folder}/${name}`;
      const file = disk.open(temporary, this.#mode);
      try {
        try {
          await this.#inSlices(parts, (slice, at) => file.writeAt(slice, at));
          await file.sync();
        } finally {
          file.close();
        }
        disk.rename(temporary, path);
      } catch (error) {
        if (error instanceof HostError) this.#tryRemove(temporary);
        throw error;
      }
      for (const changed of [folder, ...created.map(folderOf)]) {
        await disk.syncDirectory(changed);
      }
    });
  }

  get(
    key: string,
    range?: ByteRange,
    buffer?: Uint8Array,
  ): Promise<Uint8Array> {
    return this.#run("read", key, async (path) => {
      const { disk } = this.#host;
      if (disk.stat(path)?.isDirectory !== false) {
        throw new HostError("notFound", "no such object");
      }
      const file = disk.open(path, "read");
      try {
        const position = range?.position ?? 0;
        const restBytes = Math.max(file.size() - position, 0);
        const sizeBytes = Math.min(restBytes, range?.sizeBytes ?? Infinity);
        const bytes = buffer?.subarray(0, sizeBytes) ??
          new Uint8Array(sizeBytes);
        let count = 0;
        await this.#inSlices([bytes], (slice, at) => {
          count += file.readAt(slice, position + at);
        });
        return bytes.subarray(0, count);
      } finally {
        file.close();
      }
    });
  }

  stat(key: string): Promise<ObjectInfo | null> {
    return this.#run("read", key, (path) => {
      const info = this.#host.disk.stat(path);
      if (info === null || info.isDirectory) return null;
      return { key, sizeBytes: info.sizeBytes, modifiedMs: info.modifiedMs };
    });
  }

  async *list(folder: string): AsyncGenerator<ObjectInfo> {
    for (const entry of await this.#entries(folder)) {
      if (entry.key.endsWith("/")) yield* this.list(entry.key);
      else yield entry;
    }
  }

  async listFolders(folder: string): Promise<string[]> {
    return (await this.#entries(folder))
      .filter(({ key }) => key.endsWith("/"))
      .map(({ key }) => key.slice(folder.length, -1)).sort();
  }

  delete(key: string): Promise<void> {
    return this.#run("delete", key, async (path) => {
      const { disk } = this.#host;
      try {
        if (disk.stat(path)?.isDirectory !== false) return;
        await disk.unlink(path);
        await disk.syncDirectory(folderOf(path));
        this.#removeEmptyFolders(key);
      } catch (error) {
        // Another process deleted the object or its folder.
        if (!isFileNotFound(error)) throw error;
      }
    });
  }

  removeUnfinished(key: string): Promise<void> {
    return this.#run("delete", key, (path) => {
      const folder = folderOf(path), prefix = temporaryPrefix(key);
      for (const name of this.#namesIn(folder)) {
        if (name.startsWith(prefix)) this.#tryRemove(`${folder}/${name}`);
      }
    });
  }

  close(): void {
    this.#isClosed = true;
  }

  /** The objects and folders (with a trailing `/`) directly below a folder, by key. */
  async #entries(folder: string): Promise<ObjectInfo[]> {
    checkFolder(folder);
    const { disk } = this.#host;
    const path = `${this.url}/${folder}`.slice(0, -1);
    return await this.#translate("list", path, () => {
      if (disk.stat(path)?.isDirectory !== true) return [];
      const entries: ObjectInfo[] = [];
      for (const name of this.#namesIn(path).filter(isKey)) {
        const info = disk.stat(`${path}/${name}`);
        if (info === null) continue;
        const key = folder + name + (info.isDirectory ? "/" : "");
        const { sizeBytes, modifiedMs } = info;
        entries.push({ key, sizeBytes, modifiedMs });
      }
      return entries.sort((a, b) => a.key < b.key ? -1 : 1);
    });
  }

  #namesIn(path: string): string[] {
    try {
      return this.#host.disk.list(path);
    } catch (error) {
      if (isFileNotFound(error)) return [];
      throw error;
    }
  }

  /** As in S3, a folder exists only while it has objects. */
  #removeEmptyFolders(key: string): void {
    const { disk, clock } = this.#host;
    for (let up = folderOf(key); up !== "."; up = folderOf(up)) {
      const folder = `${this.url}/${up}`;
      const paths = this.#namesIn(folder).map((name) => `${folder}/${name}`);
      const isAbandoned = (path: string) =>
        TEMPORARY.test(path.slice(folder.length + 1)) &&
        clock.wallMs() - (disk.stat(path)?.modifiedMs ?? 0) > ABANDONED_MS;
      if (!paths.every(isAbandoned)) return;
      for (const path of [...paths, folder]) this.#tryRemove(path);
    }
  }

  #tryRemove(path: string): void {
    try {
      this.#host.disk.remove(path);
    } catch (error) {
      if (!(error instanceof HostError)) throw error;
    }
  }

  async #inSlices(
    parts: readonly Uint8Array[],
    run: (slice: Uint8Array, position: number) => void,
  ): Promise<void> {
    let position = 0, pausePosition = SLICE_BYTES;
    for (const part of parts) {
      for (let at = 0; at < part.length; at += SLICE_BYTES) {
        if (position >= pausePosition) {
          pausePosition = position + SLICE_BYTES;
          await new Promise<void>((done) =>
            this.#host.clock.afterOthers(done, "begun")
          );
        }
        const slice = part.subarray(at, at + SLICE_BYTES);
        run(slice, position);
        position += slice.length;
      }
    }
  }

  async #run<T>(
    action: string,
    key: string,
    run: (path: string) => T | Promise<T>,
  ): Promise<T> {
    checkKey(key);
    const path = `${this.url}/${key}`;
    return await this.#translate(action, path, () => run(path));
  }

  async #translate<T>(
    action: string,
    path: string,
    run: () => T | Promise<T>,
  ): Promise<T> {
    const what = `Cannot ${action} ${path}`;
    if (this.#isClosed) {
      throw new ObjectStoreError("closed", `${what}: the store is closed`);
    }
    try {
      return await run();
    } catch (cause) {
      if (!(cause instanceof HostError)) throw cause;
      const reason = cause.message.replace(/^Cannot .*?": /, "");
      throw new ObjectStoreError(kindOf(cause, action), `${what}: ${reason}`, {
        cause,
      });
    }
  }
}

/** The dot hides the file from other programs that read the folder. */
function temporaryPrefix(key: string): string {
  return `.~${crc32OfText(key).toString(16)}-`;
}

function kindOf({ kind }: HostError, action: string): ObjectStoreErrorKind {
  if (kind === "notFound" && action === "read") return "notFound";
  if (kind === "permission") return "denied";
  return kind === "noSpace" ? "full" : "unavailable";
}
