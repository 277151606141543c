// Runs Apache Kafka's reassignment and leader election tools on three kq brokers and
// three Apache Kafka brokers. Their output must be the same on both, line by line.
//
// Their output on Apache Kafka is saved, so that a quick run does not need it.

import { startThreeBrokers } from "../../harness/brokers/cluster_presets.ts";
import { kafkaClassPath } from "../../harness/java/apache_kafka.ts";
import { JavaTools } from "../../harness/java/java_tools.ts";
import { UnavailableError } from "../../harness/unavailable.ts";
import type { Transcripts } from "../groups/consumer_group_command.ts";
import { featuresInto, sameTranscripts } from "../groups/group_run.ts";
import type { Cell } from "../report/cell.ts";
import { moveScenarios } from "./move_scenarios.ts";
import { MoveTools } from "./move_tools.ts";

export const MOVES = "moves between brokers";

const TRANSCRIPTS_FILE = new URL(
  "../../../testdata/conformance/move_tools.json",
  import.meta.url,
);

/** Runs all scenarios on one kind of broker; returns the tools' output, by feature. */
async function runOn(
  name: "kq" | "kafka",
  { work, tools, classPath, feature }: {
    readonly work: string;
    readonly tools: JavaTools;
    readonly classPath: string;
    readonly feature: (
      name: string,
      said: () => Promise<readonly string[][]>,
    ) => Promise<void>;
  },
): Promise<void> {
  const directory = `${work}/${name}`;
  await Deno.mkdir(directory, { recursive: true });
  const cluster = await startThreeBrokers({
    name,
    directory,
    kq: Deno.env.get("KQ") ?? "scripts/kq",
    classPath,
    directoryCount: 2,
    settings: { "min.insync.replicas": "1" },
  });
  try {
    const command = new MoveTools(cluster, tools, directory);
    for (const [title, scenario] of moveScenarios) {
      await feature(title, async () => {
        await scenario(command);
        return command.takeSaid();
      });
    }
  } finally {
    await cluster.end();
  }
}

/** Each feature is a cell: whether the tools' output on kq matches that on Apache Kafka. */
export async function runMoveTools(
  { work, isQuick, progress }: {
    readonly work: string;
    /** Compares with the saved output, and does not run Apache Kafka. */
    readonly isQuick: boolean;
    readonly progress: (text: string) => void;
  },
): Promise<Cell[]> {
  progress(`== ${MOVES}`);
  const cells: Cell[] = [];
  const classPath = await kafkaClassPath();
  let tools: JavaTools;
  try {
    tools = await JavaTools.open();
  } catch (error) {
    if (!(error instanceof UnavailableError)) throw error;
    const reason = error.message;
    return [{ client: MOVES, feature: "everything", outcome: "skip", reason }];
  }
  const common = { work, tools, classPath: classPath! };
  try {
    if (!isQuick) {
      const said: Transcripts = {};
      await runOn("kafka", {
        ...common,
        feature: async (name, run) => void (said[name] = [...await run()]),
      });
      const text = JSON.stringify(said, null, 1) + "\n";
      await Deno.writeTextFile(TRANSCRIPTS_FILE, text);
    }
    const expected: Transcripts = JSON.parse(
      await Deno.readTextFile(TRANSCRIPTS_FILE),
    );
    const check = featuresInto(cells, progress);
    await runOn("kq", {
      ...common,
      feature: (name, run) =>
        check(MOVES, name, async () => {
          sameTranscripts(await run(), expected[name]);
        }),
    });
    return cells;
  } finally {
    await tools.close();
  }
}
