// Classifies SQLite's errors by their result code. Deno omits the code from some errors, and
// an overflow has no code of its own, so this file matches the text in those cases.
//
// Source: SQLite documentation, "Result and Error Codes".

export type SqliteErrorKind =
  | "locked"
  | "corrupt"
  | "storage"
  | "overflow"
  | "other";

const BUSY = 5, LOCKED = 6, IOERR = 10, CORRUPT = 11, FULL = 13, CANTOPEN = 14;

const KINDS: readonly {
  readonly kind: SqliteErrorKind;
  readonly codes: readonly number[];
  readonly text: RegExp;
}[] = [
  { kind: "locked", codes: [BUSY, LOCKED], text: /is locked$/ },
  { kind: "corrupt", codes: [CORRUPT], text: /malformed/ },
  {
    kind: "storage",
    codes: [FULL, IOERR, CANTOPEN],
    text: /disk is full|disk I\/O error|unable to open/,
  },
];

export function sqliteErrorKind(error: unknown): SqliteErrorKind {
  const { errcode, message } = error as Error & { errcode?: number };
  if (message === "integer overflow") return "overflow";
  // The low byte of an extended result code is its primary code.
  return KINDS.find(({ codes, text }) =>
    errcode === undefined ? text.test(message) : codes.includes(errcode & 0xff)
  )?.kind ?? "other";
}
