// Decides which records of each source a statement reads. The command line gives one span
// for all sources, and AS OF narrows it for one reference to a source.

import { parseOffset } from "../cli/expressions/offset_expression.ts";
import { sourcesIn } from "../../processing/sql/batch/sources.ts";
import { SqlError } from "../../processing/sql/sql_error.ts";
import type { Query, SourceName } from "../../processing/sql/text/syntax.ts";
import type { Span } from "./topics.ts";

const WHOLE: Span = { from: { kind: "earliest" }, to: null, untilEnd: true };

interface SpanOptions {
  /** From the command line. */
  readonly common: Span;
  /** Whether topics that are read without an end start at their log end offset. */
  readonly startsAtLatest: boolean;
  readonly nowMs: number;
  /** The files whose rows have no timestamp; it grows as files are inspected. */
  readonly plainFiles: ReadonlySet<string>;
}

export class SourceSpans {
  readonly #references: readonly SourceName[];

  constructor(
    private readonly query: Query | null,
    private readonly options: SpanOptions,
  ) {
    this.#references = sourcesIn(query);
  }

  get hasAsOf(): boolean {
    return this.#references.some(({ asOf }) => asOf !== null);
  }

  /** The span of one reference. */
  of({ name, isFile, asOf, at }: SourceName): Span {
    const { common, startsAtLatest, nowMs, plainFiles } = this.options;
    if (plainFiles.has(name)) {
      if (asOf !== null) {
        throw new SqlError(
          `AS OF needs record timestamps, and ${name} has none; filter a column with WHERE`,
          at,
        );
      }
      // Offsets that are meant for a topic must not skip rows of a file that it joins.
      return this.#references.every((each) => plainFiles.has(each.name))
        ? common
        : WHOLE;
    }
    if (asOf === null) {
      return startsAtLatest && !isFile
        ? { ...common, from: { kind: "latest" } }
        : common;
    }
    const time = parseOffset(`@${asOf}`, nowMs);
    if (time.kind !== "time") throw new SqlError("AS OF takes a time", at);
    return { ...common, untilEnd: true, beforeMs: time.timestampMs };
  }

  /** The span that covers all references to a source, from which its columns are inferred. */
  widest(name: string): Span {
    const spans = this.#references.filter((each) => each.name === name)
      .map((each) => this.of(each));
    const endMs = ({ beforeMs }: Span): number => beforeMs ?? Infinity;
    return spans.reduce(
      (a, b) => endMs(b) > endMs(a) ? b : a,
      spans[0] ?? this.options.common,
    );
  }

  /** The span of a source in the outermost FROM, where ksqlDB allows each name once. */
  outermost(name: string): Span {
    const { query } = this;
    const reference = query &&
      [query.from, ...query.joins.map(({ source }) => source)]
        .find((each) => each.name === name);
    return reference ? this.of(reference) : this.options.common;
  }
}
