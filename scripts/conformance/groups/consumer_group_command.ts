// Runs ConsumerGroupCommand (kafka-consumer-groups.sh), and compares its output on a
// broker, apart from ids and addresses, with its output on Apache Kafka.

import { waitForValue } from "../../../core/testing/wait_until.ts";
import type { ToolResult } from "../../harness/java/java_tools.ts";
import { javaTools } from "../suite/java_client.ts";
import { type GroupRun, sameTranscripts } from "./group_run.ts";

const COMMAND = "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand";

/** One run of the tool: the call, then its exit code and its sorted output lines. */
type Transcript = readonly string[];
/** By feature: the transcripts of the tool's runs, in order. */
export type Transcripts = Record<string, Transcript[]>;

/**
 * The 3.9 tool prints the tables of resets and deletions as one line. Splits them into
 * rows, and sorts the names of several groups.
 */
function unfolded(line: string): string[] {
  if (/^GROUP TOPIC PARTITION NEW-OFFSET/.test(line)) {
    return line.match(/\S+ \S+ \S+ \S+/g)!;
  }
  if (/^TOPIC PARTITION STATUS/.test(line)) {
    return line.split(/ ?(?=cmd-\S+ \d+ )/);
  }
  if (/groups were deleted successfully:|^Deletion of requested/.test(line)) {
    const names = new Set(line.match(/cmd-[a-z]+/g) ?? []);
    return [`Deleted: ${[...names].toSorted().join(", ")}`];
  }
  return [line];
}

/** The lines of an output without what differs from run to run. */
export function normalised(text: string): string[] {
  return text.split("\n")
    .filter((line) => !/^\s+at |^\s+\.\.\. \d+ more|^\s*$/.test(line))
    .map((line) =>
      line
        .replaceAll(/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, "UUID")
        .replaceAll(/127\.0\.0\.1:\d+ +\(\d+\)/g, "BROKER")
        .replaceAll(/127\.0\.0\.1:\d+/g, "BROKER")
        .replaceAll(/(?<=\s)[A-Za-z0-9_-]{22}(?=\s)/g, "UUID")
        .replaceAll(/\S*\/[^\s,]*\.csv/g, "FILE")
        .replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+/g, "TIME")
        .replaceAll(/\s+/g, " ").trim()
    )
    .flatMap(unfolded);
}

/** The scenarios of one run, in order; some depend on the state that others leave. */
export class CommandRun {
  readonly #run: GroupRun;
  readonly #expected: Transcripts | null;
  readonly #transcripts: Transcripts;
  #feature = "";
  /** Groups left over from other features. */
  #foreign: ReadonlySet<string> = new Set();

  constructor(
    run: GroupRun,
    expected: Transcripts | null,
    transcripts: Transcripts,
  ) {
    this.#run = run;
    this.#expected = expected;
    this.#transcripts = transcripts;
  }

  /** Runs one feature; it fails if its check does, or if a run's output differs from that on Apache Kafka. */
  async feature(name: string, check: () => Promise<void>): Promise<void> {
    const feature = `group command: ${name} (ConsumerGroupCommand)`;
    await this.#run.feature(javaTools.name, feature, async () => {
      this.#feature = feature;
      this.#transcripts[feature] = [];
      await check();
      const wanted = this.#expected?.[feature];
      if (wanted === undefined) return;
      sameTranscripts(this.#transcripts[feature], wanted);
    });
  }

  /**
   * Runs the tool and records its output.
   *
   * @param wanted Patterns that the output must match on any broker.
   */
  async says(
    args: readonly string[],
    ...wanted: readonly RegExp[]
  ): Promise<string[]> {
    const { code, lines } = await this.#call(args);
    const ours = lines.filter((line) => !this.#isForeign(line));
    const isFailure = ours.some((line) => line.startsWith("* Group"));
    const rows = [...new Set(ours)].toSorted().filter((line) =>
      // That error concerns only other features' groups.
      isFailure || !line.startsWith("Error: Deletion of some")
    );
    const call = args.map((arg) => normalised(arg).join(" ")).join(" ");
    this.#transcripts[this.#feature].push([`${call}: ${code}`, ...rows]);
    const missing = wanted.find((each) => !rows.some((row) => each.test(row)));
    if (missing !== undefined) {
      throw new Error(`${call}: no ${missing} in ${rows.join(" | ")}`);
    }
    return rows;
  }

  /** Waits until the tool's output matches; records nothing. */
  async until(args: readonly string[], wanted: readonly RegExp[]) {
    await waitForValue(
      async () => (await this.#call(args)).lines,
      (lines) => wanted.every((each) => lines.some((row) => each.test(row))),
      args.join(" "),
    );
  }

  /** From now on, ignores the rows of the groups that exist now. */
  async ignoreOthers(): Promise<void> {
    const { lines } = await this.#call(["--list"]);
    this.#foreign = new Set(lines);
  }

  #isForeign(line: string): boolean {
    const name = /group '([^']*)'/i.exec(line)?.[1] ?? line.split(" ")[0];
    return this.#foreign.has(name);
  }

  /** Runs the tool; records nothing. */
  raw(args: readonly string[]): Promise<ToolResult> {
    const command = ["--bootstrap-server", this.#run.bootstrap, ...args];
    return this.#run.tools.respond(COMMAND, command);
  }

  async #call(args: readonly string[]) {
    const { code, out, err } = await this.raw(args);
    return { code, lines: normalised(`${out}\n${err}`) };
  }
}
