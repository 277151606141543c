// Disk calls that change files, as values, so that another thread can run them in order.

/** The largest write in one call. */
export const WRITE_MAX_BYTES = 1024 * 1024;

/** Names a file that the thread keeps open. */
export interface OnFile {
  readonly fileId: number;
  /** Where to open the file if the thread has not done so yet; `""` if it has. */
  readonly path: string;
}

export type DiskCall =
  | OnFile & { readonly kind: "create" | "secret" | "close" }
  /** Adjacent appends to a file may be merged into one write. */
  | OnFile & {
    readonly kind: "write" | "append";
    readonly position: number;
    bytes: Uint8Array;
  }
  | OnFile & { readonly kind: "truncate"; readonly sizeBytes: number }
  | {
    readonly kind: "remove" | "removeTree" | "makeDirectory";
    readonly path: string;
  }
  | { readonly kind: "rename"; readonly path: string; readonly to: string }
  | {
    readonly kind: "setModified";
    readonly path: string;
    readonly modifiedMs: number;
  };
