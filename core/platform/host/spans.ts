// Trace spans, as passed to an exporter.

/** A timed operation, and its parts. Times are on the monotonic clock. */
export interface Span {
  readonly name: string;
  readonly fromMs: number;
  readonly toMs: number;
  readonly attributes: Readonly<Record<string, string | number | boolean>>;
  /** `null` on success. */
  readonly error: string | null;
  readonly parts:
    readonly (readonly [name: string, fromMs: number, toMs: number])[];
}

export type SendSpan = (span: Span) => void;
