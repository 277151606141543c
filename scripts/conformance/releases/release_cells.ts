// The outcome of a row on a release. It must either work, or report in one line that the
// server does not support it and which release does; anything else is a failure.

import { isOlder } from "../../harness/brokers/release_order.ts";
import type { Cell } from "../report/cell.ts";
import { ROW_WIDTH_MAX, wrap } from "../report/matrix.ts";
import { CommandError } from "./release_commands.ts";
import type { ReleaseRow } from "./release_rows.ts";

/** A cell of the table of releases. */
export interface ReleaseCell extends Cell {
  readonly release: string;
  /** The minimum release that the command reported; `null` if it worked. */
  readonly limit: string | null;
}

const LIMIT =
  /: it requires (?:Kafka ([\d.]+) or later|a kq broker)(?: \(UNSUPPORTED_VERSION\))?(?:; 0 of \d+ changes were applied)?$|: it is not a kq broker \(.*\)$/;

/**
 * Evaluates a row.
 *
 * @param error Its error; `null` if it worked.
 */
export function releaseCell(
  { feature, since }: ReleaseRow,
  release: string,
  error: Error | null,
): ReleaseCell {
  const cell = {
    client: `kq on ${release === "kq" ? "kq" : `Kafka ${release}`}`,
    feature,
    release,
  };
  const isTooOld = since !== undefined && isOlder(release, since);
  if (error === null) {
    return isTooOld
      ? fault(`works, though it was to take ${since}`)
      : { ...cell, outcome: "pass", limit: null, reason: "" };
  }
  const text = error instanceof CommandError ? error.err : error.message;
  const said = LIMIT.exec(text);
  const limit = said === null ? null : said[1] ?? "kq";
  const isRight = isTooOld && limit !== null && !text.includes("\n") &&
    isOlder(release, limit) && !isOlder(since, limit);
  return isRight
    ? { ...cell, outcome: "pass", limit, reason: "" }
    : fault(error.message.replaceAll(/\s+/g, " ").slice(0, 400));

  function fault(reason: string): ReleaseCell {
    return { ...cell, outcome: "fail", limit: null, reason };
  }
}

/** Markdown with a column for each release; identical rows are merged. */
export function releaseTable(cells: readonly ReleaseCell[]): string[] {
  const names = [...new Set(cells.map(({ release }) => release))];
  const byFeature = Map.groupBy(cells, ({ feature }) => feature);
  const line = (texts: readonly string[]) => `| ${texts.join(" | ")} |`;
  const alike = Map.groupBy(
    byFeature,
    ([, row]) =>
      line(names.map((name) => {
        const cell = row.find(({ release }) => release === name);
        if (cell === undefined || cell.outcome === "skip") return "–";
        return cell.outcome === "fail" ? "✗" : cell.limit ?? "✓";
      })),
  );
  return [
    line(["kq's command", ...names]),
    line(["---", ...names.map(() => ":-:")]),
    ...[...alike].flatMap(([signs, rows]) =>
      wrap(rows.map(([feature]) => feature), ROW_WIDTH_MAX)
        .map((features) => `| ${features} ${signs}`)
    ),
  ];
}
