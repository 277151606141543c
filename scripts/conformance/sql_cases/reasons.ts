// Why kq's result differs in some cases. They still count as failed.

const OTHER_ERROR =
  "the statement has two errors, and kq reports the other one";

/** The file, a pattern of the case's name, and why. */
const REASONS: readonly (readonly [string, RegExp, string])[] = [
  [
    "average-udaf",
    /long$/,
    "the same DOUBLE: kq writes its shortest digits, the case has one more",
  ],
  [
    "cast",
    /^(array<bigint> to array<int>|map to map with different value type)$/,
    "an integer that overflows is NULL and a processing error; ksqlDB wraps it",
  ],
  [
    "greatest",
    /decimal widening/,
    "the same number: a DECIMAL always has the scale of its column",
  ],
  [
    "protobuf",
    /filter out bytes/,
    "bytes that a message leaves out are empty, as its texts are, and not NULL",
  ],
  [
    "reduce-map",
    /double$/,
    "the result depends on the order of the entries: kq keeps that of the record",
  ],
  ["timestampformat", /column that does not exist/, OTHER_ERROR],
  ["joins", /unknown qualifier -- right/, OTHER_ERROR],
  ["elements", /group-by rejects window bounds/, OTHER_ERROR],
  [
    "insert-values",
    /mismatch between key/,
    "nothing in the statements ties the two columns, so that they may differ",
  ],
  [
    "pull-queries-with-headers",
    /CST table/,
    "the case's header has the columns in another order than its rows; kq's has that of the rows",
  ],
  [
    "scalable-push-queries",
    /with nulls/,
    "a record without a key is a row, as in all other push queries",
  ],
];

export function knownReason(file: string, name: string): string | undefined {
  return REASONS.find(([own, pattern]) => own === file && pattern.test(name))
    ?.[2];
}
