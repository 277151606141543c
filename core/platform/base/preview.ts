// What a dry run has found, as data. `--preview-file` and the console's `POST /api/run` return it.

export type PreviewCount =
  | "deletedRecords"
  /** Those of `deletedRecords` that stay until the rest of their segment has expired. */
  | "deferredRecords"
  | "unreadRecords"
  | "skippedOffsets"
  | "repeatedOffsets"
  | "sentRecords"
  | "unsentRecords";

/** `offsets`: the records could not be read, so the count includes transaction markers and gaps. */
export type Inexactness = "estimate" | "upperBound" | "offsets";

export interface Preview {
  /** The value for `--expect`. It names the state that the dry run saw. */
  readonly expect: string;
  /** The switches that the change needs to accept its harm, without dashes. */
  readonly needs: readonly string[];
  /** `null` if a count is unknown. */
  readonly counts: { readonly [name in PreviewCount]?: number | null };
  /** The counts that are not exact. */
  readonly inexact: { readonly [name in PreviewCount]?: Inexactness };
  /** Each text completes "this change would …". */
  readonly effects: readonly string[];
  /** Each text completes "this change may …". */
  readonly harms: readonly string[];
  readonly warnings: readonly string[];
}
