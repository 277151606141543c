// Checks the rule that kq never destroys the last copy of an acknowledged record. It reads
// the simulated disks directly, so it covers brokers that are down and kept truncations.

import { segmentValues } from "../../segment_values.ts";
import type { SimDisk } from "../../sim/disk.ts";
import { check } from "../scenario.ts";

/** Watches the segments on some disks. */
export class LastCopyChecker {
  /** Values of which a fault, not kq, destroyed the last copy. */
  readonly destroyed = new Set<string>();
  readonly #disks: readonly SimDisk[];
  readonly #acknowledged: () => Iterable<string>;
  #sizes = new Map<string, number>();
  #callCount = -1;

  constructor(disks: readonly SimDisk[], acknowledged: () => Iterable<string>) {
    this.#disks = disks;
    this.#acknowledged = acknowledged;
  }

  /** Runs a fault that may destroy data. */
  excuse(fault: () => void): void {
    const before = this.#held();
    fault();
    for (const value of before.difference(this.#held())) {
      this.destroyed.add(value);
    }
  }

  /** Call it after every event. Segments are read only if one shrank or vanished. */
  look(): void {
    const callCount = this.#disks.reduce(
      (sum, disk) => sum + disk.callCount,
      0,
    );
    if (callCount === this.#callCount) return;
    this.#callCount = callCount;
    const before = this.#sizes;
    this.#sizes = new Map(
      this.#disks.flatMap((disk, index) =>
        segmentsOn(disk).map((path) => {
          const node = disk.tree.find(path);
          return [
            `${index}${path}`,
            node?.kind === "file" ? node.content.sizeBytes : 0,
          ] as const;
        })
      ),
    );
    const hasShrunk = before.entries().some(([path, sizeBytes]) =>
      (this.#sizes.get(path) ?? 0) < sizeBytes
    );
    if (hasShrunk) this.expectAllHeld();
  }

  /** @throws {SimFailure} If no disk has an acknowledged value that no fault destroyed. */
  expectAllHeld(): void {
    this.expectIn(this.#held(), "its last copy was destroyed");
  }

  /** @throws {SimFailure} If an acknowledged value that no fault destroyed is missing. */
  expectIn(values: ReadonlySet<string>, problem: string): void {
    for (const value of this.#acknowledged()) {
      check(
        values.has(value) || this.destroyed.has(value),
        `${value} was acknowledged, and ${problem}`,
      );
    }
  }

  #held(): Set<string> {
    return new Set(
      this.#disks.flatMap((disk) =>
        segmentsOn(disk).flatMap((path) => segmentValues(disk.readFile(path)))
      ),
    );
  }
}

/** Without the internal topics. */
function segmentsOn(disk: SimDisk): string[] {
  return disk.paths().filter((path) =>
    path.endsWith(".log") && !path.includes("/__")
  );
}
