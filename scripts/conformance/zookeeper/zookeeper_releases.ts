// Runs the commands that talk to a ZooKeeper server against each release and against kq.
// Each must work, or report in one line what that server does not support.

import { ServerProcess } from "../../harness/ensemble/ensemble_process.ts";
import { zookeeperReleaseClassPath } from "../../harness/java/apache_kafka.ts";
import type { Cell } from "../report/cell.ts";
import { type Release, releasesToCheck } from "./release_directories.ts";
import {
  type Asked,
  COMMAND_ROWS,
  type CommandRow,
} from "./zookeeper_commands.ts";

/** This part's name for `--client`. */
export const ZOOKEEPER_RELEASES = "zookeeper releases";

const LIMIT_MS = 90_000;
const SETTINGS = {
  tickTime: 1000,
  initLimit: 20,
  syncLimit: 10,
  // A single server is an ensemble of one, which others may join.
  standaloneEnabled: "false",
  reconfigEnabled: "true",
  extendedTypesEnabled: "true",
  maxClientCnxns: 0,
  // The digest of super:secret.
  "DigestAuthenticationProvider.superDigest":
    "super:lK75jTNcA+U9vtVEw5vB51mj/w4=",
};

type Column = Release | "kq";

interface ReleasesOptions {
  /** A directory that does not exist yet. */
  readonly work: string;
  readonly progress: (text: string) => void;
  readonly isKqOnly: boolean;
  /** Two releases, with one server each, so that none joins or leaves. */
  readonly isQuick: boolean;
}

/** Runs all rows on all servers, and prints their table; each is a cell. */
export async function runZooKeeperReleases(
  options: ReleasesOptions,
): Promise<Cell[]> {
  const { progress, isKqOnly, isQuick } = options;
  const servers: Column[] = isKqOnly
    ? ["kq"]
    : [...releasesToCheck(isQuick), "kq"];
  progress(`== ${ZOOKEEPER_RELEASES}`);
  const cells: Cell[] = [];
  const columns = new Map<Column, readonly string[]>();
  for (const column of servers) {
    const results = await runColumn(column, options);
    columns.set(column, results.map(({ sign }) => sign));
    for (const { cell } of results) {
      cells.push(cell);
      if (cell.outcome === "pass") continue;
      progress(`  ${cell.outcome} ${cell.feature}: ${cell.reason}`);
    }
  }
  for (const line of tableLines(columns)) progress(line);
  return cells;
}

interface Result {
  readonly cell: Cell;
  /** As shown in the table. */
  readonly sign: string;
}

async function runColumn(
  column: Column,
  { work, progress, isQuick }: ReleasesOptions,
): Promise<Result[]> {
  const name = column === "kq" ? "kq" : `ZooKeeper ${column}`;
  const result = (
    { name: row }: CommandRow,
    sign: string,
    reason = "",
  ): Result => ({
    sign,
    cell: {
      client: ZOOKEEPER_RELEASES,
      feature: `kq ${row} on ${name}`,
      outcome: sign === "✗" ? "fail" : sign === "" ? "skip" : "pass",
      reason,
    },
  });
  const classPath = column === "kq"
    ? ""
    : await zookeeperReleaseClassPath(column);
  if (classPath === null) {
    return COMMAND_ROWS.map((row) => result(row, "", `needs ${name}`));
  }
  const kind = column === "kq" ? "kq" : "zookeeper";
  const directory = `${work}/${column}`;
  const servers = [1, 2].map((id) =>
    new ServerProcess(id, kind, `${directory}/${id}`, classPath)
  );
  const lines = servers.map(({ id, quorumPort, electionPort, clientPort }) =>
    `server.${id}=127.0.0.1:${quorumPort}:${electionPort}` +
    // Only releases with dynamic reconfiguration know this syntax.
    (column === "3.4.14" ? "" : `;127.0.0.1:${clientPort}`)
  );
  const [first, second] = servers;
  const isFixed = column === "3.4.14";
  const hasSecond = !isQuick && !isFixed;
  try {
    first.configure(SETTINGS, lines.slice(0, 1));
    first.spawn();
    await first.untilServes(LIMIT_MS);
    if (hasSecond) {
      // It serves no clients before it is a member.
      second.configure(SETTINGS, lines);
      second.spawn();
      await second.untilListens(LIMIT_MS);
    }
    const asked: Asked = {
      server: `127.0.0.1:${first.clientPort}`,
      joining: lines[1].slice("server.".length),
      directory,
    };
    const results: Result[] = [];
    for (const row of COMMAND_ROWS) {
      if (row.needsJoining && !hasSecond && !isFixed) {
        results.push(result(row, "", "a second server is for whole runs"));
        continue;
      }
      const reason = await problemOf(row, column, asked);
      const sign = reason === null ? "✓" : reason === "" ? "says so" : "✗";
      results.push(result(row, sign, reason ?? ""));
    }
    return results;
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    progress(`  ${name}: ${reason}`);
    return COMMAND_ROWS.map((row) => result(row, "✗", "the server failed"));
  } finally {
    for (const server of servers) await server.end();
  }
}

/** `null` if a command worked; `""` if it correctly reported that it is unsupported. */
async function problemOf(
  row: CommandRow,
  column: Column,
  asked: Asked,
): Promise<string | null> {
  const isLacking = row.since !== undefined && column !== "kq" &&
    Number(column.slice(2).split(".")[0]) < Number(row.since[0].slice(2));
  try {
    const rejected = await row.check(asked);
    if (!rejected) return isLacking ? "did what the server cannot do" : null;
    const text = rejected.stderr.trim();
    const isSaid = isLacking && !text.includes("\n") &&
      row.since![1].test(text);
    return isSaid ? "" : `exit code ${rejected.exitCode}: ${text}`;
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

/** Markdown, as scripts/conformance/README.md has it. */
function tableLines(columns: ReadonlyMap<Column, readonly string[]>): string[] {
  const table = [
    ["command", ...columns.keys()],
    ...COMMAND_ROWS.map(({ name }, index) => [
      `\`kq ${name}\``,
      ...[...columns.values()].map((signs) => signs[index]),
    ]),
  ];
  const widths = table[0].map((_, index) =>
    Math.max(...table.map((cells) => cells[index].length))
  );
  const line = (cells: readonly string[]) =>
    `| ${cells.map((text, i) => text.padEnd(widths[i])).join(" | ")} |`;
  const [head, ...rows] = table;
  const rule = line(widths.map((width) => "-".repeat(width)));
  return [line(head), rule, ...rows.map(line)];
}
