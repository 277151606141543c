// Verifies the log directory of a stopped broker with Apache Kafka's DumpLogSegments.

import { UnavailableError } from "../unavailable.ts";
import { JavaTools } from "./java_tools.ts";

const DUMP_LOG_SEGMENTS = "kafka.tools.DumpLogSegments";
/** The words with which the tool reports problems. */
const TROUBLE = /mismatch|isvalid: false|invalid|corrupt|error|exception/i;

/** The result of one check. */
interface SegmentCheck {
  readonly feature: string;
  readonly outcome: "pass" | "fail";
  /** Empty if the check passed. */
  readonly reason: string;
}

/** Returns how many records a segment must hold; `null` accepts any number. */
type ExpectedCount = (path: string) => number | null;

interface Files {
  readonly logs: string[];
  readonly indexes: string[];
}

function partitionFiles(directory: string): Files {
  const logs: string[] = [];
  const indexes: string[] = [];
  for (const entry of Deno.readDirSync(directory)) {
    // Only the suite's topics; the broker's internal data has other values.
    if (!entry.isDirectory || !/-\d+$/.test(entry.name)) continue;
    if (entry.name.startsWith("__")) continue;
    for (const { name } of Deno.readDirSync(`${directory}/${entry.name}`)) {
      const path = `${directory}/${entry.name}/${name}`;
      if (name.endsWith(".log")) logs.push(path);
      if (/\.(time)?index$/.test(name)) indexes.push(path);
    }
  }
  return { logs: logs.toSorted(), indexes: indexes.toSorted() };
}

function trouble(out: string): string | null {
  // Records are printed in full; only the tool's own messages count.
  const lines = out.split("\n").filter((line) => !line.startsWith("| offset:"));
  return lines.find((line) => TROUBLE.test(line))?.trim() ?? null;
}

async function readLogs(
  tools: JavaTools,
  { logs }: Files,
  expectedCount: ExpectedCount,
): Promise<void> {
  const out = await tools.run(DUMP_LOG_SEGMENTS, [
    ...["--deep-iteration", "--print-data-log", "--files", logs.join(",")],
  ]);
  const found = trouble(out);
  if (found !== null) throw new Error(found);
  const perFile = out.split(/^Dumping /m).slice(1);
  if (perFile.length !== logs.length) throw new Error("not all files are read");
  for (const part of perFile) {
    const [path] = part.split("\n", 1);
    const expected = expectedCount(path);
    if (expected === null) continue;
    const count = part.match(/^\| offset:/gm)?.length ?? 0;
    if (count !== expected) {
      throw new Error(`${count} records in ${path}`);
    }
  }
}

async function verifyIndexes(tools: JavaTools, files: Files): Promise<void> {
  const out = await tools.run(DUMP_LOG_SEGMENTS, [
    ...["--verify-index-only", "--files", files.indexes.join(",")],
  ]);
  const found = trouble(out);
  if (found !== null) throw new Error(found);
}

/** Checks segments and indexes. Returns no results on a machine without Java. */
export async function verifySegments(
  directory: string,
  expectedCount: ExpectedCount = () => null,
): Promise<SegmentCheck[]> {
  let tools: JavaTools;
  try {
    tools = await JavaTools.open();
  } catch (error) {
    if (error instanceof UnavailableError) return [];
    throw error;
  }
  const files = partitionFiles(directory);
  const results: SegmentCheck[] = [];
  const checks = [
    ["read the segments (DumpLogSegments)", readLogs],
    ["verify the indexes (DumpLogSegments)", verifyIndexes],
  ] as const;
  for (const [feature, check] of checks) {
    try {
      if (files.logs.length === 0) throw new Error("there are no segments");
      await check(tools, files, expectedCount);
      results.push({ feature, outcome: "pass", reason: "" });
    } catch (error) {
      const reason = (error as Error).message;
      results.push({ feature, outcome: "fail", reason });
    }
  }
  await tools.close();
  return results;
}
