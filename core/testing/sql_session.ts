// SQL statements and the records that go through them, for tests: no broker, topics
// are lists.

import { decodeUtf8, encodeUtf8 } from "../base/bytes.ts";
import { apply, newSurroundings, scopeOf } from "../sql/engine/apply.ts";
import { Catalog } from "../sql/engine/catalog.ts";
import { recordQuery } from "../sql/engine/record_query.ts";
import type { TopicRecord } from "../sql/engine/record_reader.ts";
import { recordWriter } from "../sql/engine/record_writer.ts";
import { compile } from "../sql/plan/compile.ts";
import type { Compiled } from "../sql/plan/scope.ts";
import { parseExpression } from "../sql/text/expressions.ts";
import { parseStatements } from "../sql/text/statements.ts";
import { TokenReader } from "../sql/text/token_reader.ts";
import { textOf } from "../sql/types/java_text.ts";

export const NOW_MS = Date.UTC(2024, 4, 1, 9, 30);

export class SqlSession {
  readonly catalog = new Catalog();
  readonly surroundings = newSurroundings({
    nowMs: () => NOW_MS,
    random: () => 0.5,
  });

  /** Carries out statements. */
  run(text: string): this {
    for (const { statement } of parseStatements(text)) {
      apply(statement, this.catalog, this.surroundings);
    }
    return this;
  }

  /** An expression without columns, compiled. */
  compile(text: string): Compiled {
    const reader = new TokenReader(text);
    const expression = parseExpression(reader);
    if (!reader.isAtEnd) throw reader.unexpected("the end");
    return compile(expression, scopeOf(this.catalog, this.surroundings));
  }

  /** What an expression comes to, as text. */
  evaluate(text: string): string {
    const { type, f } = this.compile(text);
    return type === null ? "null" : textOf(type)(f([]));
  }

  /** What the last query writes for records of its source, as `key=value`. */
  results(...records: (readonly [key: string | null, value: string | null])[]) {
    const { plan, sink } = [...this.catalog.queries.values()].at(-1)!;
    const query = recordQuery(
      plan,
      scopeOf(this.catalog, this.surroundings),
    );
    const write = recordWriter(sink);
    const bytes = (text: string | null) =>
      text === null ? null : encodeUtf8(text);
    const shown = (text: Uint8Array | null) =>
      text === null ? "null" : decodeUtf8(text);
    return records.flatMap(([key, value], offset) => {
      const record: TopicRecord = {
        key: bytes(key),
        value: bytes(value),
        timestampMs: 1000 + offset,
        headers: [],
        partition: 0,
        offset,
      };
      return query(record).map((row) => {
        const result = write(row);
        return `${shown(result.key)}=${shown(result.value)}`;
      });
    });
  }
}
