// The tables that the benchmarks print: kq compared with Apache Kafka or Apache
// ZooKeeper, and the targets.

/** How often each figure is measured; an odd number. */
export const ROUNDS = Number(Deno.env.get("KQ_BENCH_ROUNDS") ?? 3);

export interface Row {
  readonly figure: string;
  readonly kq: number;
  /** The other system's figure; `null` if there is nothing to compare with. */
  readonly kafka: number | null;
  /** The target for the ratio kq/kafka: an upper or a lower bound. */
  readonly bound?: readonly ["<=" | ">=", number];
  /** An upper bound for kq's own figure, regardless of Apache Kafka's. */
  readonly most?: number;
}

/** A row with nothing to compare with. */
export function kqRow(figure: string, kq: number, most?: number): Row {
  return { figure, kq, kafka: null, most };
}

/** The median of an odd number of figures. */
export function middle(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1];
}

/** Three significant digits, or the whole integer part. */
function digits(value: number): string {
  return value >= 100 ? value.toFixed(0) : value.toFixed(2);
}

function wanted({ kq, kafka, bound, most }: Row): string {
  const verdict = (isMet: boolean) => isMet ? "met" : "**not met**";
  if (most !== undefined) return `kq at most ${most}: ${verdict(kq <= most)}`;
  if (bound === undefined || kafka === null) return "";
  // Rounded as printed; smaller differences count as equal.
  const ratio = Number((kq / kafka).toFixed(2));
  const [way, limit] = bound;
  const isMet = way === "<=" ? ratio <= limit : ratio >= limit;
  const words = way === "<=" ? "at most" : "at least";
  return `${words} ${limit} x: ${verdict(isMet)}`;
}

/** Prints rows as a table in Markdown. */
export function printTable(
  rows: readonly Row[],
  other = "Apache Kafka",
): void {
  const short = other.split(" ").at(-1);
  console.log(`| figure | kq | ${other} | kq / ${short} | wanted |`);
  console.log("| --- | ---: | ---: | ---: | --- |");
  for (const row of rows) {
    const { figure, kq, kafka } = row;
    const cells = kafka === null
      ? [digits(kq), "", ""]
      : [digits(kq), digits(kafka), (kq / kafka).toFixed(2)];
    console.log(`| ${[figure, ...cells, wanted(row)].join(" | ")} |`);
  }
}

/** Each figure's median over the turns. */
export function mediansOf<Key extends string>(
  turns: readonly Record<Key, number>[],
): Record<Key, number> {
  const figures = { ...turns[0] };
  for (const key in figures) {
    figures[key] = middle(turns.map((each) => each[key]));
  }
  return figures;
}

export function printHead(...cells: string[]): void {
  printRow(...cells);
  printRow(...cells.map((_, index) => index === 0 ? "---" : "---:"));
}

export function printRow(...cells: string[]): void {
  console.log(`| ${cells.join(" | ")} |`);
}

export function ratio(value: number, base: number): string {
  return Number.isNaN(value / base) ? "" : (value / base).toFixed(2);
}

export function format(value: number): string {
  if (Number.isNaN(value)) return "";
  return value >= 100
    ? Math.round(value).toLocaleString("en-US")
    : value.toPrecision(2 + Number(value >= 10));
}
