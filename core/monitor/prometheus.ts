// Values as Prometheus reads them, written while they are sent.
//
// Source: Prometheus documentation, "Exposition formats".

import type { HttpAnswer } from "../http/http_answer.ts";
import type { Attribute, MbeanRow, Subjects } from "./mbean.ts";
import { type Keys, keysText } from "./object_name.ts";
import type { Pace } from "./pace.ts";

/** What samples are called. */
export interface SeriesName {
  /** Of letters, digits and `_`. */
  readonly name: string;
  readonly kind: "gauge" | "counter" | "summary" | "untyped";
  /** `_count` or `_sum`, of a summary. */
  readonly suffix?: string;
  /** Those that are the same for all subjects. */
  readonly labels?: Keys;
}

/** A sample for each subject, with its tags as labels. */
export interface Series<T = unknown> extends SeriesName {
  readonly help: string;
  readonly subjects: Subjects<T>;
  /** `null` where it is not known. */
  read(subject: T): number | null;
}

/** Under which names an attribute that is a number is told; often none. */
export type Naming = (
  row: MbeanRow,
  attribute: Attribute,
) => readonly SeriesName[];

/** What a tag is called in the first series that is about its subjects. */
export type LabelOf = (tag: string, seriesName: string) => string;

const METRICS_TYPE = "text/plain; version=0.0.4; charset=utf-8";
const NUMBERS: ReadonlySet<string> = new Set(["byte", "int", "long", "double"]);
/** After so many the clock is looked at. */
const SUBJECTS_AT_ONCE = 64;

/** The series of MBeans; their help says where each is from. */
export function mbeanSeries(
  rows: readonly MbeanRow[],
  naming: Naming,
): Series[] {
  return rows.flatMap((row) =>
    row.attributes.filter(({ type }) => NUMBERS.has(type)).flatMap((
      attribute,
    ) =>
      naming(row, attribute).map((named) => ({
        ...named,
        help: `${row.domain}:${keysText(row.keys)}`,
        subjects: row.subjects,
        read: attribute.read as Series["read"],
      }))
    )
  );
}

/** Series about the same, by the rest of their names. */
export function seriesOf<T>(
  prefix: string,
  subjects: Subjects<T>,
  reads: Readonly<
    Record<string, readonly [help: string, read: Series<T>["read"]]>
  >,
): Series[] {
  return Object.entries(reads).map(([name, [help, read]]): Series<T> => ({
    name: prefix + name,
    kind: kindOf(name),
    help,
    subjects,
    read,
  }));
}

/** Prometheus keeps `_total` for counters, and `_count` and `_sum` for summaries. */
export function kindOf(name: string): SeriesName["kind"] {
  if (/_(count|sum)$/.test(name)) return "untyped";
  return name.endsWith("_total") ? "counter" : "gauge";
}

/** The answer to a scrape. */
export function metricsAnswer(texts: Iterable<string>, pace: Pace): HttpAnswer {
  return { status: 200, type: METRICS_TYPE, body: pace.pieces(texts) };
}

/** The text, in short parts; samples of one name stand together, as the format wants it. */
export function* metricsText(
  all: readonly Series[],
  labelOf: LabelOf = (tag) => tag,
): Generator<string> {
  const lists = new Map<Subjects, Labelled[]>();
  for (const [name, same] of Map.groupBy(all, ({ name }) => name)) {
    let head = `# HELP ${name} ${same[0].help}\n# TYPE ${name} ${
      same[0].kind
    }\n`;
    for (const series of same) {
      const list = lists.get(series.subjects) ??
        (yield* labelled(series, labelOf));
      lists.set(series.subjects, list);
      for (let at = 0; at < list.length; at += SUBJECTS_AT_ONCE) {
        const lines = linesOf(series, list.slice(at, at + SUBJECTS_AT_ONCE));
        if (lines === "") continue;
        yield head + lines;
        head = "";
      }
    }
  }
}

interface Labelled {
  readonly subject: unknown;
  /** Without braces. */
  readonly labels: string;
}

/** Yields empty texts meanwhile, so that others get their turn. */
function* labelled(
  { subjects, name }: Series,
  labelOf: LabelOf,
): Generator<string, Labelled[]> {
  const names = subjects.tags.map((tag) => labelOf(tag, name));
  const list: Labelled[] = [];
  for (const subject of subjects.all()) {
    list.push({
      subject,
      labels: labelText(names, subjects.valuesOf(subject)),
    });
    if (list.length % SUBJECTS_AT_ONCE === 0) yield "";
  }
  return list;
}

function linesOf(series: Series, list: readonly Labelled[]): string {
  const { name, suffix = "", labels: common = {}, subjects } = series;
  const last = labelText(Object.keys(common), Object.values(common));
  const hasTags = subjects.tags.length > 0;
  const hasBraces = hasTags || last !== "";
  // Joined, they are flat: what `+` makes would be walked again for each line.
  const start = [name, suffix, hasBraces ? "{" : ""].join("");
  const end = [hasTags && last ? "," : "", last, hasBraces ? "} " : " "].join(
    "",
  );
  let lines = "";
  for (const { subject, labels } of list) {
    const value = series.read(subject);
    if (value !== null) {
      lines += start + labels + (end + valueText(value) + "\n");
    }
  }
  return lines;
}

function labelText(
  names: readonly string[],
  values: readonly string[],
): string {
  return names.map((name, at) => `${name}="${escaped(values[at])}"`).join();
}

function escaped(value: string): string {
  if (!/[\\"\n]/.test(value)) return value;
  return value.replace(/[\\"]/g, "\\$&").replaceAll("\n", "\\n");
}

function valueText(value: number): string {
  if (Number.isFinite(value)) return `${value}`;
  return Number.isNaN(value) ? "NaN" : value > 0 ? "+Inf" : "-Inf";
}
