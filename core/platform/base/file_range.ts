/** A part of a file, whose bytes need not pass through this process. */
export interface FileRange {
  readonly path: string;
  readonly position: number;
  readonly sizeBytes: number;
  /** True if what this reader loads from the device is of no use to other readers. */
  readonly isReadOnce?: boolean;
  /** Left out for a file that does not change. */
  readonly origin?: RangeOrigin;
}

/** The owner of a file that may be renamed, truncated or deleted while a range waits to be sent. */
export interface RangeOrigin {
  /** `null` if the file is deleted, or its rename is in progress. A reader that has it open may continue. */
  readonly currentPath: string | null;
  /** True once the range has lost bytes. Others may have been written in their place. */
  readonly isTruncated: boolean;
  /** Reports an I/O error in a read of the range. */
  readFailed(error: Error): void;
}
