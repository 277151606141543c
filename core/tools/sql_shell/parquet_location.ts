// Where Parquet files are read and written: local paths and s3:// URLs.

import type { Disk } from "../../platform/host/host.ts";
import type { ObjectStore } from "../../platform/objects/object_store.ts";
import { openObjectStore } from "../../platform/objects/open_store.ts";
import {
  type FolderValues,
  folderValues,
} from "../../processing/sql/parquet/hive_folders.ts";
import type { ByteSource } from "../../processing/sql/parquet/leaf.ts";
import { SqlError } from "../../processing/sql/sql_error.ts";
import type { CommandContext } from "../cli/command.ts";
import { withSlashes } from "../../platform/host/paths.ts";

export const PARQUET_FILE = /\.(parquet|parq)$/i;

/** Whether a name in FROM stands for Parquet files, and not for a text file or a partition's log. */
export function isParquetPath(disk: Disk, path: string): boolean {
  if (path.startsWith("s3://")) return true;
  const info = disk.stat(path);
  if (info === null) return path.includes("*");
  if (!info.isDirectory) return PARQUET_FILE.test(path);
  return !disk.list(path).some((name) => name.endsWith(".log")) &&
    !localFiles(disk, path, Infinity).filter(({ name }) =>
      PARQUET_FILE.test(name)
    ).next().done;
}

/** Splits `s3://BUCKET/KEY?OPTIONS` into the store of its bucket and its key. The caller closes the store. */
export async function openBucket(
  context: CommandContext,
  url: string,
): Promise<{ store: ObjectStore; key: string; name: string }> {
  const [, name, key, options] = /^(s3:\/\/[^/?]*)\/?([^?]*)(.*)$/s.exec(url)!;
  const store = await openObjectStore(name + options, {
    host: context.host,
    env: (name) => context.process.env(name),
    allowsAnyKey: true,
  });
  return { store, key, name };
}

export interface ParquetFiles {
  readonly sources: readonly ByteSource[];
  /** The `NAME=VALUE` folders of a file, below the part of the path that has no wildcard. */
  foldersOf(source: ByteSource): FolderValues;
  /** Warnings that the files may not be the rows that the user expects. */
  readonly notes: readonly string[];
  close(): void;
}

/** Writers keep markers and unfinished files under names that begin with a dot, or with _ unless they are `NAME=VALUE`. */
const HIDDEN = /(^|\/)(\.|_[^/=]*(\/|$))/;
/** The metadata of Delta Lake, Hudi and Iceberg. */
const TABLE_METADATA =
  /(^|\/)(_delta_log\/|\.hoodie\/|metadata\/[^/]*\.metadata\.json$)/;

/**
 * The file, the Parquet files below the folder, or the files that match `*` and `**`.
 *
 * @throws {SqlError} If there are none.
 */
export async function findParquetFiles(
  context: CommandContext,
  path: string,
  at: number,
): Promise<ParquetFiles> {
  const bucket = path.startsWith("s3://")
    ? await openBucket(context, path)
    : null;
  const close = () => bucket?.store.close();
  try {
    const pattern = (bucket?.key ?? withSlashes(path)).replace(
      /(?<=.)\/+$/,
      "",
    );
    const star = pattern.indexOf("*");
    const root = star < 0
      ? pattern
      : pattern.slice(0, pattern.lastIndexOf("/", star) + 1).replace(
        /(?<=.)\/$/,
        "",
      );
    const wanted = star < 0 ? PARQUET_FILE : wildcardPattern(pattern);
    const depth = star < 0 || pattern.includes("**")
      ? Infinity
      : pattern.slice(star).split("/").length;
    const all = bucket === null
      ? [...localFiles(context.host.disk, root, depth)]
      : await objects(bucket.store, root);
    const visible = all.filter(({ name }) =>
      !HIDDEN.test(name.slice(root.length))
    );
    const sources = visible.filter(({ name }) =>
      name === root || wanted.test(name)
    )
      .sort((a, b) => a.name < b.name ? -1 : 1)
      .map((source) =>
        bucket ? { ...source, name: `${bucket.name}/${source.name}` } : source
      );
    const shown = path.replace(/\?.*/, "");
    if (sources.length === 0) {
      throw new SqlError(
        `there is no Parquet file at ${shown}; folders, * and s3:// are only for Parquet`,
        at,
      );
    }
    const notes: string[] = [];
    const other = visible.find(({ name, sizeBytes }) =>
      star < 0 && name !== root && sizeBytes > 0 && !wanted.test(name)
    );
    if (all.some(({ name }) => TABLE_METADATA.test(name.slice(root.length)))) {
      notes.push(
        `${shown} holds a Delta Lake, Hudi or Iceberg table; kq ignores its metadata and reads all its Parquet files, including deleted and replaced rows`,
      );
    } else if (other !== undefined) {
      notes.push(
        `files whose names do not end in .parquet are not read (first: ${other.name}); to read them as Parquet, end the path with /**`,
      );
    }
    const skipped = root.length + (bucket ? bucket.name.length + 1 : 0);
    return {
      sources,
      foldersOf: ({ name }) => folderValues(name.slice(skipped)),
      notes,
      close,
    };
  } catch (error) {
    close();
    throw error;
  }
}

function wildcardPattern(pattern: string): RegExp {
  const wildcards: Record<string, string> = {
    "**/": "(?:.*/)?",
    "**": ".*",
    "*": "[^/]*",
  };
  return new RegExp(
    `^${
      pattern.replaceAll(
        /\*\*\/?|[^\w/]/g,
        (part) => wildcards[part] ?? `\\${part}`,
      )
    }$`,
  );
}

function* localFiles(
  disk: Disk,
  path: string,
  depth: number,
): Generator<ByteSource> {
  const info = disk.stat(path || ".");
  if (info?.isDirectory) {
    for (const name of depth > 0 ? disk.list(path || ".") : []) {
      yield* localFiles(
        disk,
        path === "" ? name : `${path.replace(/\/+$/, "")}/${name}`,
        depth - 1,
      );
    }
  } else if (info !== null) {
    const read = (position: number, sizeBytes: number) => {
      const bytes = new Uint8Array(sizeBytes);
      const file = disk.open(path, "read");
      try {
        return Promise.resolve(bytes.subarray(0, file.readAt(bytes, position)));
      } finally {
        file.close();
      }
    };
    yield { name: path, sizeBytes: info.sizeBytes, read };
  }
}

async function objects(store: ObjectStore, key: string): Promise<ByteSource[]> {
  const single = key === "" ? null : await store.stat(key);
  const infos = single
    ? [single]
    : await Array.fromAsync(store.list(key && `${key}/`));
  return infos.map(({ key, sizeBytes }) => ({
    name: key,
    sizeBytes,
    read: (position, sizeBytes) => store.get(key, { position, sizeBytes }),
  }));
}
