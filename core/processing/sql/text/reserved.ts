// Reserved words, which must be quoted to be used as names. Other keywords need no
// quotes.

/** Words that end an item and so cannot be a name without quotes. */
export const RESERVED: ReadonlySet<string> = new Set(
  ("AND AS BETWEEN BY CASE CAST CREATE DELETE DESCRIBE DISTINCT DROP ELSE END " +
    "EXISTS EXPLAIN FALSE FROM FULL GROUP HAVING IN INNER INSERT INTO IS JOIN " +
    "LEFT LIKE LIMIT NOT NULL ON OR ORDER OUTER RIGHT SELECT THEN TRUE USING " +
    "VALUES WHEN WHERE WITH WITHIN").split(" "),
);
