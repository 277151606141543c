// Ties a change to its preview. A dry run names the state that it saw, and with `--expect` the
// change runs only in that state.
//
// The name is a digest of the state, and then any offsets that the dry run has resolved, such as
// the end of a partition: `DIGEST.OFFSET.OFFSET`. The change uses those offsets, so it covers the
// same records although more have arrived.

import { encodeHex, encodeUtf8 } from "../../platform/base/bytes.ts";
import { hash } from "../../platform/base/hash.ts";
import type {
  Inexactness,
  Preview,
  PreviewCount,
} from "../../platform/base/preview.ts";
import type { FlagRows } from "./args/flags.ts";
import { DRY_RUN } from "./dry_run.ts";
import { ExitCode } from "./exit_code.ts";
import { ExitError, UsageError } from "./usage_error.ts";

/** The flags of every command whose change can be tied to its preview. */
export const previewFlags = {
  "preview-file": {
    kind: "text",
    value: "FILE",
    doc: "In a dry run, write its counts, warnings and state as JSON",
  },
  expect: {
    kind: "text",
    value: "STATE",
    doc: "Change nothing unless the state is still the one in --preview-file",
  },
} as const satisfies FlagRows;

/** What a change replaces. */
export interface State {
  /** Such as `the offsets of group billing`. */
  readonly subject: string;
  /** Anything that JSON can hold, in a stable order. */
  readonly facts: unknown;
}

const DIGEST_BYTES = 8;

/** The value of `--expect` for a change that has no harm, and resolves no offsets. */
export function nameOfState(
  facts: unknown,
  harms: readonly string[] = [],
  offsets: readonly number[] = [],
): string {
  const text = JSON.stringify(
    [facts, [...new Set(harms)].sort(), offsets],
    (_, value) => typeof value === "bigint" ? `${value}` : value,
  );
  const digest = hash("SHA-256", encodeUtf8(text)).subarray(0, DIGEST_BYTES);
  return [encodeHex(digest), ...offsets].join(".");
}

/** Collects the preview of one command, and compares it with `--expect`. */
export class PreviewRecorder {
  /** True if `--expect` has stopped the command. */
  isOutdated: boolean = false;
  readonly #expected: string | undefined;
  readonly #counts: { [name in PreviewCount]?: number | null } = {};
  readonly #inexact: { [name in PreviewCount]?: Inexactness } = {};
  readonly #needs = new Set<string>();
  readonly #harms = new Set<string>();
  readonly #effects: string[] = [];
  readonly #warnings: string[] = [];
  #offsets: readonly number[] = [];
  /** Set in a dry run. */
  #name: string | undefined;

  /** @throws {UsageError} If the value of `--expect` is malformed. */
  constructor(expected: string | undefined) {
    this.#expected = expected;
    if (/^[0-9a-f]{16}(\.-?\d{1,16})*$/.test(expected ?? "0".repeat(16))) {
      return;
    }
    throw new UsageError(
      '--expect: expected the field "expect" of a dry run\'s --preview-file',
    );
  }

  /** Whether `pin` returns the offsets of an earlier dry run, whatever a time means now. */
  get isPinned(): boolean {
    return this.#expected !== undefined;
  }

  /** `undefined` unless a dry run has read its state. */
  get preview(): Preview | undefined {
    return this.#name === undefined ? undefined : {
      expect: this.#name,
      needs: [...this.#needs],
      counts: this.#counts,
      inexact: this.#inexact,
      effects: this.#effects,
      harms: [...this.#harms],
      warnings: this.#warnings,
    };
  }

  /** Takes a line of standard error. */
  noteLine(line: string): void {
    for (
      const [start, list] of [
        [`${DRY_RUN} would `, this.#effects],
        ["warning: ", this.#warnings],
      ] as const
    ) {
      if (line.startsWith(start)) list.push(line.slice(start.length));
    }
  }

  /** Adds to a count. `NaN` makes it unknown. */
  count(name: PreviewCount, amount: number, inexactness?: Inexactness): void {
    if (inexactness && this.#inexact[name] !== "offsets") {
      this.#inexact[name] = inexactness;
    }
    const before = this.#counts[name];
    this.#counts[name] = before === null || Number.isNaN(amount)
      ? null
      : (before ?? 0) + amount;
  }

  noteHarms(harms: readonly string[], flag: string): void {
    for (const harm of harms) this.#harms.add(harm);
    this.#needs.add(flag);
  }

  /**
   * Call it once, before `check`.
   *
   * @param resolved Offsets that depend on when the command runs.
   * @param isValid Whether the change can still use the dry run's offset at this index.
   * @returns With `--expect`, the offsets that the dry run has resolved in their place.
   */
  pin(
    resolved: readonly number[],
    isValid: (offset: number, index: number) => boolean = () => true,
  ): readonly number[] {
    const earlier = this.#expected?.split(".").slice(1).map(Number);
    // With other offsets, `check` fails.
    this.#offsets =
      earlier?.length === resolved.length && earlier.every(isValid)
        ? earlier
        : resolved;
    return this.#offsets;
  }

  /** @throws {ExitError} If the state, or the harm of the change, is not the expected one. */
  check(
    { subject, facts }: State,
    isDryRun: boolean,
    harms: readonly string[] = [],
  ): void {
    const name = nameOfState(facts, harms, this.#offsets);
    if (this.#expected !== undefined && this.#expected !== name) {
      this.isOutdated = true;
      throw new ExitError(
        ExitCode.REFUSED,
        `nothing was changed, because the preview no longer matches ${subject}; preview the change again`,
      );
    }
    if (isDryRun) this.#name = name;
  }
}
