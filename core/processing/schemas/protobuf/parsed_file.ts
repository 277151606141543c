// A .proto file after parsing.

import type { Namespace, Root } from "protobufjs";

export interface ProtoFile {
  readonly root: Root;
  readonly packageName: string;
  readonly imports: readonly string[];
  readonly syntax: string;
  /** The file-level options, as JSON. */
  readonly options: string;
  /** The file's own top-level declarations, in order. */
  readonly declarations: Namespace["nestedArray"];
}
