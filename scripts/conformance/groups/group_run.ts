// Shared by the group features of kcat and Java's tools: topics with numbered records.

import type { JavaTools } from "../../harness/java/java_tools.ts";
import type { Cell } from "../report/cell.ts";

/** Characters on each side of a difference; two such excerpts fit into a cell's reason. */
const CONTEXT_LENGTH = 60;

/** The context for the features of one run. */
export interface GroupRun {
  readonly bootstrap: string;
  /** Creates and fills topics, whichever client reads them. */
  readonly tools: JavaTools;
  /** Runs one feature; any error becomes its cell. */
  feature(
    client: string,
    name: string,
    check: () => Promise<void>,
  ): Promise<void>;
}

/** Runs features, each of which becomes a cell. */
export function featuresInto(
  cells: Cell[],
  progress: (text: string) => void,
): GroupRun["feature"] {
  return async (client, feature, check) => {
    try {
      await check();
      cells.push({ client, feature, outcome: "pass", reason: "" });
    } catch (error) {
      const text = (error as Error).message.replaceAll(/\s+/g, " ");
      const reason = text.slice(0, 300);
      cells.push({ client, feature, outcome: "fail", reason });
      progress(`  fail ${feature}: ${reason}`);
    }
  };
}

/** Fails with both values if they differ; long ones are shown around the first difference. */
export function same(got: unknown, wanted: unknown, what: string): void {
  const [left, right] = [got, wanted].map((value) =>
    `${JSON.stringify(value)}`
  );
  if (left === right) return;
  let at = 0;
  while (left[at] === right[at]) at++;
  const from = Math.max(0, at - CONTEXT_LENGTH);
  const excerpt = (text: string): string =>
    (from > 0 ? "…" : "") + text.slice(from, at + CONTEXT_LENGTH);
  throw new Error(`${what}: ${excerpt(left)}, expected ${excerpt(right)}`);
}

/** Compares the output of tool runs; the first line of each is its command. */
export function sameTranscripts(
  got: readonly (readonly string[])[],
  wanted: readonly (readonly string[])[],
): void {
  for (const [i, lines] of wanted.entries()) same(got[i], lines, lines[0]);
  same(got.length, wanted.length, "the number of runs");
}

/** Creates a topic with one partition per count, filled with numbers from 0 on. */
export async function makeTopic(
  { tools, bootstrap }: GroupRun,
  topic: string,
  partitions: number,
): Promise<void> {
  await tools.run("org.apache.kafka.tools.TopicCommand", [
    ...["--bootstrap-server", bootstrap, "--create", "--topic", topic],
    ...["--partitions", String(partitions), "--config", "retention.ms=-1"],
  ]);
}

/** Writes the numbers `first` … `first + count - 1` into one partition. */
export async function fill(
  { tools, bootstrap }: GroupRun,
  topic: string,
  partition: number,
  { first = 0, count, timestampMs = Date.now() }: {
    readonly first?: number;
    readonly count: number;
    readonly timestampMs?: number;
  },
): Promise<void> {
  const numbers = [partition, first, count, timestampMs].map(String);
  await tools.run("JavaTools$Fill", [bootstrap, topic, ...numbers]);
}
