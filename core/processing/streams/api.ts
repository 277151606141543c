// Streams and tables as programs use them.
//
// A stream is a sequence of records; a table is the latest value of each key, and its
// changes. Functions get the value first and the key second, and must not return
// promises. All options take a `name` for the operator's node.

export type * from "./api/builder.ts";
export type * from "./api/operators.ts";
export type * from "./api/options.ts";
export type { Message, RecordHeader } from "./message.ts";
