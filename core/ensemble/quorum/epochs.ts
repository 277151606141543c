// The two epochs that a server must not forget, each in a file of its own:
//
//   acceptedEpoch   the newest that it has promised a leader to follow
//   currentEpoch    the newest whose history it has, from its leader or as leader
//
// Decimal text, replaced atomically and synced before any response is sent. Invariant:
// currentEpoch ≤ acceptedEpoch.
//
// Source: observed in data directories of ZooKeeper 3.8; testdata/quorum/.

import type { Disk } from "../../platform/host/host.ts";
import { decodeUtf8Lossy, encodeUtf8 } from "../../platform/base/bytes.ts";
import { Serial } from "../../platform/base/serial.ts";
import { CorruptStoreError } from "../storage/corrupt_store_error.ts";

type EpochName = "acceptedEpoch" | "currentEpoch";

/** Runs a write, and may repeat it. */
type WriteRunner = (write: () => Promise<void>) => Promise<void>;

const FILE_BYTES_MAX = 32;

/** Persists a server's accepted epoch and current epoch. */
export class Epochs {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #run: WriteRunner;
  /** On a slow disk, the write of a role that has ended may still be in progress. */
  readonly #writes = new Serial();
  #accepted: bigint;
  #current: bigint;
  #failure: unknown = null;

  private constructor(
    disk: Disk,
    directory: string,
    accepted: bigint,
    current: bigint,
    run: WriteRunner,
  ) {
    this.#run = run;
    this.#disk = disk;
    this.#directory = directory;
    this.#accepted = accepted;
    this.#current = current;
  }

  /**
   * Reads both.
   *
   * @param directory The `version-2` of the data directory.
   * @param lastZxid The log's last zxid: a server without these files takes its epoch
   * from it.
   * @throws {HostError} `io` if a file is invalid, or contradicts the log.
   */
  static open(
    disk: Disk,
    directory: string,
    lastZxid: bigint,
    run: WriteRunner = (write) => write(),
  ): Epochs {
    const logged = lastZxid >> 32n;
    const written = read(disk, directory, "currentEpoch") ?? logged;
    // A learner logs an epoch's transactions before it may enter that epoch: it then has
    // a prefix of the epoch's history, like every other server.
    const current = written < logged ? logged : written;
    const accepted = read(disk, directory, "acceptedEpoch") ?? current;
    if (accepted < current) {
      throw new CorruptStoreError(
        `"${directory}/acceptedEpoch" says ${accepted}, less than currentEpoch ${current};`,
      );
    }
    return new Epochs(disk, directory, accepted, current, run);
  }

  get accepted(): bigint {
    return this.#accepted;
  }

  get current(): bigint {
    return this.#current;
  }

  /** The error that stopped all writes, or null. */
  get failure(): unknown {
    return this.#failure;
  }

  /** Durable when this resolves. It never lowers the accepted epoch. */
  accept(epoch: bigint): Promise<void> {
    return this.#writes.run(async () => {
      const highest = epoch > this.#accepted ? epoch : this.#accepted;
      await this.#write("acceptedEpoch", highest);
      this.#accepted = highest;
    });
  }

  /** Durable when this resolves; the epoch's whole history must be durable first. */
  enter(epoch: bigint): Promise<void> {
    return this.#writes.run(async () => {
      await this.#write("currentEpoch", epoch);
      this.#current = epoch;
    });
  }

  /** Writes both files again, after the history was replaced by one that ends at `lastZxid`. */
  async restart(lastZxid: bigint): Promise<void> {
    await this.accept(this.#accepted);
    await this.enter(lastZxid >> 32n);
  }

  async #write(name: EpochName, epoch: bigint): Promise<void> {
    if (this.#failure !== null) throw this.#failure;
    try {
      await this.#run(() => this.#replace(name, epoch));
    } catch (error) {
      this.#failure = error;
      throw error;
    }
  }

  async #replace(name: EpochName, epoch: bigint): Promise<void> {
    const path = `${this.#directory}/${name}`;
    const temporary = `${path}.tmp`;
    const file = this.#disk.open(temporary, "create");
    try {
      const bytes = encodeUtf8(String(epoch));
      file.truncate(0);
      file.writeAt(bytes, 0);
      await file.sync();
    } finally {
      file.close();
    }
    this.#disk.rename(temporary, path);
    await this.#disk.syncDirectory(this.#directory);
  }
}

/** @returns `null` if there is no such file. */
function read(disk: Disk, directory: string, name: EpochName): bigint | null {
  const path = `${directory}/${name}`;
  if (disk.stat(path) === null) return null;
  const file = disk.open(path, "read");
  try {
    const bytes = new Uint8Array(FILE_BYTES_MAX);
    const size = file.readAt(bytes, 0);
    const text = decodeUtf8Lossy(bytes.subarray(0, size)).trim();
    if (!/^\d+$/.test(text)) {
      throw new CorruptStoreError(
        `"${path}" holds "${text}", not an epoch;`,
      );
    }
    return BigInt(text);
  } finally {
    file.close();
  }
}
