// SQL test files in the format of ksqlDB's test runner: a sequence of tests, each
// starting with a comment that names it.
//
//   --@test: counts orders
//   --@expected.error: any
//   CREATE …; INSERT INTO …; ASSERT VALUES …;

import { SqlError } from "../sql_error.ts";

export interface SqlTest {
  readonly name: string;
  readonly text: string;
  /** Its position in the file. */
  readonly at: number;
  /** Whether one of its statements must fail. */
  readonly isRejected: boolean;
}

const TEST = /^--@test:[ \t]*(.*)$/gm;
const ERROR = /^--@expected\.(error|message):/m;

/** @throws {SqlError} If there are statements before the first test, or there is no test. */
export function readTests(file: string): SqlTest[] {
  const heads = [...file.matchAll(TEST)];
  if (heads.length === 0) {
    throw new SqlError("there is no test: each begins with --@test: NAME", 0);
  }
  const before = file.slice(0, heads[0].index);
  const stray = before.split("\n").findIndex((line) =>
    line.trim() !== "" && !line.startsWith("--")
  );
  if (stray >= 0) {
    const at = before.split("\n").slice(0, stray).join("\n").length;
    throw new SqlError("this belongs to no test: --@test: NAME begins one", at);
  }
  return heads.map((head, index) => {
    const end = heads[index + 1]?.index ?? file.length;
    const text = file.slice(head.index, end);
    return {
      name: head[1].trim(),
      text,
      at: head.index,
      isRejected: ERROR.test(text),
    };
  });
}
