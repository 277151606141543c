// A disk of a broker's own that can be filled, and that can fail. It takes a mount
// namespace of the script's own (own_network.ts); failures take a C compiler as well.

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
  /** While this file is there, fsync fails for paths with what is in it. */
  readonly #failing: string;
  readonly #library: string | null;

  private constructor(directory: string, library: string | null) {
    this.#directory = directory;
    this.#failing = `${directory}/failing`;
    this.#library = library;
  }

  /** Mounts it, and has `data` in a broker's directory lie there. */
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

  /** What a command has to begin with for this disk to fail under it. */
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
      // As it should.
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

  /** From now on nothing below the broker's data reaches it. */
  async fail(): Promise<void> {
    await Deno.writeTextFile(this.#failing, `${this.#directory}/disk`);
  }

  async repair(): Promise<void> {
    await Deno.remove(this.#failing);
  }

  async remove(): Promise<void> {
    await run("umount", `${this.#directory}/disk`);
  }

  /** Puts what is on it where it outlives the namespace. */
  async keep(): Promise<void> {
    await run(
      "cp",
      "-a",
      `${this.#directory}/disk/data`,
      `${this.#directory}/kept`,
    );
  }
}
