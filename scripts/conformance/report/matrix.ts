// The results as scripts/conformance/README.md shows them: a table for each topic, a column for
// each client, and in each cell kq's outcome beside Apache Kafka's. Features whose
// outcomes are alike share a row; those that only one client has are listed.

import type { Cell } from "./cell.ts";
import type { Par } from "./report.ts";

const SIGNS: Readonly<Record<string, string>> = {
  pass: "✓",
  fail: "✗",
  skip: "–",
};

/** Columns are narrow; the client's full name appears above the tables. */
const SHORT_NAMES: readonly [client: RegExp, short: string][] = [
  [/^Java tools/, "tools"],
  [/^kafka-python 2/, "py 2"],
  [/^kafka-python/, "py 3"],
  [/^confluent-kafka/, "conf"],
  [/^kafkajs/, "kjs"],
  [/^platformatic/, "plat"],
  [/^Java client 3/, "J 3.9"],
  [/^Java client/, "J 4.1"],
];

/** Each table's title and features. */
const TOPICS: readonly [title: string, features: RegExp][] = [
  ["Records and topics", /^(?!group|transactions)/],
  ["Groups", /^group/],
  ["Transactions", /^transactions/],
];

/** Longest lists of features in one row, and in one line of a list. */
export const ROW_WIDTH_MAX = 64;
const LINE_WIDTH_MAX = 110;

type Row = readonly [feature: string, outcomes: ReadonlyMap<string, string>];

/** Markdown; an outcome is `kq/Kafka`, or empty if it ran on neither. */
export function matrixLines(kq: readonly Cell[], par: Par): string[] {
  const rows = [...outcomesOf(kq, par)];
  const clients = [...new Set(kq.map(({ client }) => client))];
  const shared = rows.filter(([, outcomes]) => outcomes.size > 1);
  const used = clients.filter((client) =>
    shared.some(([, outcomes]) => outcomes.has(client))
  );
  const legend = used.filter((client) => shortName(client) !== client)
    .map((client) => `- ${shortName(client)}: ${client}`);
  const tables = TOPICS.flatMap(([title, features]) =>
    tableLines(title, used, shared.filter(([name]) => features.test(name)))
  );
  const lists = clients.flatMap((client) =>
    listLines(
      client,
      rows.filter(([, outcomes]) =>
        outcomes.size === 1 && outcomes.has(client)
      ),
    )
  );
  return [...legend, "", ...tables, ...lists];
}

/** Features of Java's tools name the tool; there is one row for all clients. */
function plainFeature(feature: string): string {
  return feature.replace(/ \([A-Za-z]+\)$/, "");
}

function outcomesOf(kq: readonly Cell[], par: Par): Map<string, Row[1]> {
  const rows = new Map<string, Map<string, string>>();
  for (const { client, feature, outcome } of kq) {
    const row = plainFeature(feature);
    const kafka = par.cells[client]?.[feature];
    const sign = kafka === undefined ? " " : SIGNS[kafka];
    if (!rows.has(row)) rows.set(row, new Map());
    rows.get(row)!.set(client, `${SIGNS[outcome]}/${sign}`);
  }
  return rows;
}

function shortName(client: string): string {
  return SHORT_NAMES.find(([name]) => name.test(client))?.[1] ?? client;
}

function tableLines(
  title: string,
  clients: readonly string[],
  rows: readonly Row[],
): string[] {
  if (rows.length === 0) return [];
  const asked = clients.filter((client) =>
    rows.some(([, outcomes]) => outcomes.has(client))
  );
  const line = (cells: readonly string[]) => `| ${cells.join(" | ")} |`;
  const alike = Map.groupBy(
    rows,
    ([, outcomes]) => line(asked.map((client) => outcomes.get(client) ?? "")),
  );
  return [
    line([title, ...asked.map(shortName)]),
    line(["---", ...asked.map(() => ":-:")]),
    ...[...alike].flatMap(([outcomes, same]) =>
      wrap(same.map(([feature]) => feature), ROW_WIDTH_MAX).map((features) =>
        `| ${features} ${outcomes}`
      )
    ),
    "",
  ];
}

function listLines(client: string, rows: readonly Row[]): string[] {
  const alike = Map.groupBy(rows, ([, outcomes]) => outcomes.get(client)!);
  return [...alike].flatMap(([outcome, same]) => [
    `${client} alone, ${outcome}:`,
    "",
    ...wrap(same.map(([feature]) => feature), LINE_WIDTH_MAX).map((line) =>
      `- ${line}`
    ),
    "",
  ]);
}

/** Joins features, several per line; a prefix shared with the previous one is written once. */
export function wrap(features: readonly string[], widthMax: number): string[] {
  const lines: string[] = [];
  let beginning = "";
  for (const feature of features) {
    const [first] = /^(.*?:|\S+) /.exec(feature) ?? [""];
    const last = lines.at(-1);
    const rest = first !== "" && first === beginning
      ? feature.slice(first.length)
      : feature;
    const joined = `${last}; ${rest}`;
    if (last !== undefined && joined.length <= widthMax) {
      lines[lines.length - 1] = joined;
    } else lines.push(feature);
    beginning = first;
  }
  return lines;
}
