// Ensemble configuration files, in the layout that ZooKeeper uses:
//
//   zoo.cfg                     names the active file: dynamicConfigFile=…
//   zoo.cfg.dynamic.<version>   its server lines; the version is hex
//   zoo.cfg.dynamic.next        the proposed configuration, with its version
//   zoo.cfg.bak                 zoo.cfg as it was before the first change
//
// Each is written to a temporary file, synced and renamed. A server that was started
// without a configuration file keeps the same files in its data directory, where the
// newest one applies.
//
// Source: ZooKeeper documentation, "ZooKeeper Dynamic Reconfiguration"; observed on
// ZooKeeper 3.8.

import {
  decodeLatin1,
  decodeUtf8Lossy,
  encodeLatin1,
  encodeUtf8,
} from "../../platform/base/bytes.ts";
import { asUtf8 } from "../../platform/base/decode_text.ts";
import { type Disk, HostError } from "../../platform/host/host.ts";
import type { ConfigKeeper } from "./configurations.ts";
import { QuorumConfig, QuorumConfigError } from "./quorum_config.ts";
import { type Logger, WARN } from "../../platform/logging/logger.ts";
import { fileNameOf, folderOf } from "../../platform/host/paths.ts";

interface ConfigFilesOptions {
  readonly disk: Disk;
  /** The `zoo.cfg`, or where it would be, as an absolute path. */
  readonly path: string;
  /** Whether that file exists and should point to the server lines. */
  readonly isThere: boolean;
  readonly selfId: number;
  /** Logs files that could not be written; the server continues. */
  readonly logger: Logger;
}

/** Settings that move to the active dynamic file. */
const MOVED_KEYS = /^(server\.|group|weight|dynamicConfigFile|peerType)/;
const CLIENT_KEYS = /^clientPort(Address)?$/;
const FILE_BYTES_MAX = 1024 * 1024;

/** Stores the current and the proposed ensemble configuration on disk. */
export class ConfigFiles implements ConfigKeeper {
  readonly #options: ConfigFilesOptions;
  #last: Promise<void> = Promise.resolve();

  constructor(options: ConfigFilesOptions) {
    this.#options = options;
  }

  /** The configuration that was proposed when the server stopped; `null` if none was. */
  readSeen(): QuorumConfig | null {
    return readConfigFile(this.#options.disk, this.#nextPath);
  }

  /** The newest configuration that was active on a server without a configuration file, or null. */
  readActive(): QuorumConfig | null {
    const { disk, path } = this.#options;
    const folder = folderOf(path);
    const prefix = `${fileNameOf(path)}.dynamic.`;
    if (disk.stat(folder) === null) return null;
    let newest: QuorumConfig | null = null;
    for (const name of disk.list(folder)) {
      if (!name.startsWith(prefix)) continue;
      const version = versionOfName(name);
      if (version === null || version <= (newest?.version ?? -1n)) continue;
      const found = readConfigFile(disk, `${folder}/${name}`);
      newest = found?.withVersion(version) ?? newest;
    }
    return newest;
  }

  keepSeen(config: QuorumConfig): Promise<void> {
    return this.#inOrder(() =>
      this.#write(this.#nextPath, encodeUtf8(config.toText()))
    );
  }

  keepActive(config: QuorumConfig): Promise<void> {
    const { disk, path, isThere } = this.#options;
    const name = `${path}.dynamic.${config.version.toString(16)}`;
    return this.#inOrder(async () => {
      const lines = config.toText().split("\n").slice(0, -1).sort();
      await this.#write(name, encodeUtf8(lines.join("\n")));
      if (isThere) await this.#pointTo(name, config);
      const seen = this.readSeen();
      if (seen !== null && seen.version <= config.version) {
        disk.remove(this.#nextPath);
      }
    });
  }

  /** Resolves once all is written. */
  settled(): Promise<void> {
    return this.#last;
  }

  get #nextPath(): string {
    return `${this.#options.path}.dynamic.next`;
  }

  #inOrder(write: () => Promise<void>): Promise<void> {
    this.#last = this.#last.then(write).catch((error) => {
      if (!(error instanceof HostError)) throw error;
      this.#options.logger(
        `The configuration could not be saved: ${error.message}`,
        WARN,
      );
    });
    return this.#last;
  }

  async #pointTo(dynamicPath: string, config: QuorumConfig): Promise<void> {
    const { disk, path, selfId } = this.#options;
    // Read as bytes, so that all characters are preserved, also in comments.
    const bytes = readBytes(disk, path);
    const text = decodeLatin1(asUtf8(bytes));
    const hasClient = config.members.get(selfId)?.client != null;
    const kept: string[] = [];
    let isContinued = false;
    let isKept = true;
    let hadDynamic = false;
    for (const line of text.replace(/\n$/, "").split("\n")) {
      if (!isContinued) {
        const key = /^\s*([^\s=:#!]+)/.exec(line)?.[1] ?? "";
        hadDynamic ||= key === "dynamicConfigFile";
        isKept = !MOVED_KEYS.test(key) &&
          !(hasClient && CLIENT_KEYS.test(key));
      }
      if (isKept) kept.push(line);
      isContinued = /(^|[^\\])(\\\\)*\\\r?$/.test(line);
    }
    if (!hadDynamic) await this.#write(`${path}.bak`, bytes);
    const shown = decodeLatin1(encodeUtf8(dynamicPath));
    kept.push(`dynamicConfigFile=${shown}`, "");
    await this.#write(path, encodeLatin1(kept.join("\n")));
  }

  async #write(path: string, bytes: Uint8Array): Promise<void> {
    const { disk } = this.#options;
    const temporary = `${path}.tmp`;
    disk.makeDirectory(folderOf(path));
    const file = disk.open(temporary, "create");
    try {
      file.truncate(0);
      file.writeAt(bytes, 0);
      await file.sync();
    } finally {
      file.close();
    }
    disk.rename(temporary, path);
    await disk.syncDirectory(folderOf(path));
  }
}

/** The version that the name of a dynamic file ends in; `null` if it has none. */
export function versionOfName(name: string): bigint | null {
  const hex = /\.dynamic\.([0-9a-f]{1,16})$/.exec(name)?.[1];
  return hex === undefined ? null : BigInt(`0x${hex}`);
}

/** @returns `null` if the file is missing or invalid. */
function readConfigFile(disk: Disk, path: string): QuorumConfig | null {
  if (disk.stat(path) === null) return null;
  try {
    return QuorumConfig.parse(readText(disk, path));
  } catch (error) {
    if (error instanceof QuorumConfigError) return null;
    throw error;
  }
}

function readText(disk: Disk, path: string): string {
  return decodeUtf8Lossy(readBytes(disk, path));
}

function readBytes(disk: Disk, path: string): Uint8Array {
  const file = disk.open(path, "read");
  try {
    const bytes = new Uint8Array(Math.min(file.size(), FILE_BYTES_MAX));
    return bytes.subarray(0, file.readAt(bytes, 0));
  } finally {
    file.close();
  }
}
