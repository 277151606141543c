// A private disk for a broker that can be filled up or made to fail. It needs the
// script's own mount namespace (own_network.ts); failures also need a C compiler.

import {
  canRun,
  compileSyncShim,
} from "../../../core/testing/fakes/disk_shim.ts";
import { run } from "./own_network.ts";

const SIZE = "512m";
const CHUNK = new Uint8Array(4 * 1024 * 1024);

/** A small disk for one broker that can be filled up or made to fail. */
export class SmallDisk {
  readonly #directory: string;
  /** While this file exists, fsync fails for paths that contain its content. */
  readonly #failing: string;
  readonly #library: string | null;

  private constructor(directory: string, library: string | null) {
    this.#directory = directory;
    this.#failing = `${directory}/failing`;
    this.#library = library;
  }

  /** Mounts it, and places `data` in a broker's directory on it. */
  static async make(directory: string): Promise<SmallDisk> {
    const mount = `${directory}/disk`;
    await Deno.mkdir(mount, { recursive: true });
    await run("mount", "-t", "tmpfs", "-o", `size=${SIZE}`, "tmpfs", mount);
    await Deno.mkdir(`${mount}/data`);
    await Deno.symlink("disk/data", `${directory}/data`);
    const library = canRun("gcc", "--version")
      ? await compileSyncShim(directory)
      : null;
    return new SmallDisk(directory, library);
  }

  /** The command prefix under which this disk can fail. */
  get within(): string[] {
    return this.#library === null ? [] : [
      "env",
      `LD_PRELOAD=${this.#library}`,
      `KQ_TEST_FAILING_SYNCS=${this.#failing}`,
    ];
  }

  get canFail(): boolean {
    return this.#library !== null;
  }

  async fill(): Promise<void> {
    using file = await Deno.open(this.#ballast, { create: true, write: true });
    try {
      while (await file.write(CHUNK) > 0);
    } catch (error) {
      // This error is expected.
      if (!(error instanceof Error) || !error.message.includes("28")) {
        throw error;
      }
    }
  }

  async empty(): Promise<void> {
    await Deno.remove(this.#ballast);
  }

  get #ballast(): string {
    return `${this.#directory}/disk/ballast`;
  }

  /** From now on, no write below the broker's data directory reaches the disk. */
  async fail(): Promise<void> {
    await Deno.writeTextFile(this.#failing, `${this.#directory}/disk`);
  }

  async repair(): Promise<void> {
    await Deno.remove(this.#failing);
  }

  async remove(): Promise<void> {
    await run("umount", `${this.#directory}/disk`);
  }

  /** Copies its content to a location that outlives the namespace. */
  async keep(): Promise<void> {
    await run(
      "cp",
      "-a",
      `${this.#directory}/disk/data`,
      `${this.#directory}/kept`,
    );
  }
}
