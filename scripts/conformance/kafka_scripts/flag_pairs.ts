// Runs each action of Kafka's scripts with each of the script's flags, once with Apache Kafka 4.4's
// tool and once with kq's, from the same state of one kq broker. All tools run in one JVM.
//
// If both accept a pair, they must leave the same state. If kq rejects it, nothing may have changed.
// If only Kafka rejects it, kq must warn of the flag. flag_cases.ts lists the intended differences.
//
//   SCRIPT…   only these, such as topics or acls
//   --show    prints the verdict of each pair

import { kafkaScripts } from "../../../commands/kafka_scripts/mod.ts";
import { commands } from "../../../commands/mod.ts";
import { type Admin, createAdmin } from "../../../core/client/admin.ts";
import { denoHost } from "../../../core/platform/host/deno_host.ts";
import { FakeProcess } from "../../../core/testing/fakes/fake_process.ts";
import { waitUntil } from "../../../core/testing/wait_until.ts";
import { runScript } from "../../../core/tools/cli/run_script.ts";
import { KraftCluster } from "../../harness/brokers/kraft_cluster.ts";
import { KAFKA_4 } from "../../harness/java/apache_kafka.ts";
import { JavaTools, type ToolResult } from "../../harness/java/java_tools.ts";
import { UnavailableError } from "../../harness/unavailable.ts";
import { classOf } from "./cases.ts";
import {
  ACTIONS,
  FILES,
  ONLY_KAFKA_APPLIES,
  ONLY_KQ_APPLIES,
  ONLY_KQ_REJECTS,
  type Pairs,
  VALUES,
} from "./flag_cases.ts";
import { readState, resetState } from "./flag_state.ts";

interface Outcome extends ToolResult {
  /** The state afterwards; `null` if nothing has changed. */
  readonly change: string | null;
}

interface Outcomes {
  readonly kafka: Outcome;
  readonly kq: Outcome;
}

interface Scene {
  readonly tools: JavaTools;
  readonly cluster: KraftCluster;
  readonly admin: Admin;
  readonly directory: string;
  readonly initialState: string;
}

const CONNECTION_FLAG = /--(bootstrap-\w+|command-config) \S+/g;
const host = denoHost();

async function runKq(script: string, args: string[]): Promise<ToolResult> {
  const process = new FakeProcess();
  const code = await runScript([`kafka-${script}.sh`, ...args], {
    host,
    process,
    table: commands,
  }, kafkaScripts);
  return { code, out: process.stdout, err: process.stderr };
}

async function argsOf(
  { admin, cluster, directory }: Scene,
  script: string,
  line: string,
): Promise<string[]> {
  const [{ topicId }] = await admin.describeTopics(["u"]);
  const values: Record<string, string> = {
    DIR: directory,
    BROKER: cluster.bootstrap,
    CONTROLLER: `127.0.0.1:${cluster.nodes[0].controllerPort}`,
    OTHER_ID: topicId,
  };
  // These two tools take the connection flags before the action.
  const ordered = ["features", "metadata-quorum"].includes(script)
    ? [...line.match(CONNECTION_FLAG)!, line.replaceAll(CONNECTION_FLAG, "")]
      .join(" ")
    : line;
  return ordered.trim().split(/ +/).map((word) =>
    word.replace(/DIR|BROKER|CONTROLLER|OTHER_ID/, (name) => values[name])
  );
}

async function runBoth(
  scene: Scene,
  script: string,
  line: string,
): Promise<Outcomes> {
  const { tools, admin, directory, initialState } = scene;
  const outcomeOf = async (result: ToolResult): Promise<Outcome> => {
    const state = await readState(admin, directory);
    if (state === initialState) return { ...result, change: null };
    await resetState(admin, directory);
    await waitUntil(
      async () => await readState(admin, directory) === initialState,
      "the initial state",
    );
    return { ...result, change: state };
  };
  return {
    kafka: await outcomeOf(
      await tools.respond(classOf(script), await argsOf(scene, script, line)),
    ),
    kq: await outcomeOf(await runKq(script, await argsOf(scene, script, line))),
  };
}

/** A failure counts unless the action fails in the same way without the flag. */
function isRejected(outcome: Outcome, plain: Outcome): boolean {
  const reasonOf = ({ code, out, err }: Outcome) =>
    `${code} ${out} ${
      err.split("\n").find((line) => !/^warning:|^\[/.test(line))
    }`;
  // Kafka's group tools print some errors, and exit with 0.
  return (outcome.code !== 0 || /^Error: /m.test(outcome.out)) &&
    reasonOf(outcome) !== reasonOf(plain);
}

/** @param plain The outcomes of the action without the flag. */
function verdictOf(
  action: string,
  flag: string,
  { kafka, kq }: Outcomes,
  plain: Outcomes,
): string {
  const isIn = (pairs: Pairs) => pairs[action]?.includes(flag) === true;
  const kafkaRejects = isRejected(kafka, plain.kafka);
  if (isRejected(kq, plain.kq)) {
    if (kq.change !== null) return "FAIL: kq fails after a change";
    if (kafkaRejects) return "both reject";
    return `${isIn(ONLY_KQ_REJECTS) ? "" : "FAIL: "}only kq rejects`;
  }
  if (isIn(ONLY_KQ_REJECTS)) return "FAIL: kq accepts";
  const warns = new RegExp(`^warning: .*--${flag}( |$)`, "m").test(kq.err);
  if (kafkaRejects) {
    if (warns) return "Kafka rejects, kq warns";
    return `${isIn(ONLY_KQ_APPLIES) ? "" : "FAIL: "}only kq applies`;
  }
  if (warns && isIn(ONLY_KAFKA_APPLIES)) return "Kafka applies, kq warns";
  if (kq.change !== kafka.change || kq.code !== kafka.code) {
    return "FAIL: the results differ";
  }
  return warns ? "both accept, kq warns" : "both accept";
}

async function* verdictsOf(
  scene: Scene,
  script: string,
): AsyncGenerator<string> {
  const { default: { flags } } = await kafkaScripts.find(({ name }) =>
    name === `kafka-${script}.sh`
  )!.load();
  for (const words of ACTIONS[script]) {
    const line = script === "storage"
      ? words
      : `${words} --bootstrap-server BROKER`;
    const [first, ...given] = line.split(" ");
    const plain = await runBoth(scene, script, line);
    for (const [flag, { kind }] of Object.entries(flags)) {
      if (`--${flag}` === first) continue;
      let outcomes = plain;
      if (!given.includes(`--${flag}`)) {
        const value = kind === "switch"
          ? ""
          : VALUES[`${script} ${flag}`] ?? VALUES[flag];
        if (value === undefined) {
          throw new Error(`flag_cases.ts has no value for --${flag}`);
        }
        outcomes = await runBoth(scene, script, `${line} --${flag} ${value}`);
      }
      const verdict = verdictOf(`${script} ${first}`, flag, outcomes, plain);
      const hasFailed = verdict.startsWith("FAIL");
      if (hasFailed || Deno.args.includes("--show")) {
        console.log(`${verdict}: ${script} ${first} --${flag}`);
      }
      for (
        const [name, { code, out, err, change }] of hasFailed
          ? Object.entries(outcomes)
          : []
      ) {
        console.log(
          `  ${name}: ${
            JSON.stringify([code, (err + out).slice(0, 160), change])
          }`,
        );
      }
      yield verdict;
    }
  }
}

async function compare(tools: JavaTools, directory: string): Promise<string[]> {
  await using cluster = new KraftCluster({
    directory,
    isFormattedByKq: true,
    settings: {
      "auto.create.topics.enable": "false",
      "authorizer.class.name":
        "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "super.users": "User:ANONYMOUS",
      "offsets.topic.num.partitions": "1",
      "share.coordinator.state.topic.num.partitions": "1",
    },
  });
  await cluster.format();
  await cluster.startKq();
  for (const [name, text] of Object.entries(FILES)) {
    Deno.writeTextFileSync(
      `${directory}/${name}`,
      text.replace("DIR", directory),
    );
  }
  const admin = createAdmin(host, { "bootstrap.servers": cluster.bootstrap });
  try {
    await resetState(admin, directory);
    const scene = {
      tools,
      cluster,
      admin,
      directory,
      initialState: await readState(admin, directory),
    };
    const named = Deno.args.filter((word) => word !== "--show");
    const verdicts: string[] = [];
    for (const script of named.length > 0 ? named : Object.keys(ACTIONS)) {
      verdicts.push(...await Array.fromAsync(verdictsOf(scene, script)));
    }
    return verdicts;
  } finally {
    admin.close();
  }
}

const directory = Deno.makeTempDirSync({ prefix: "kq-flag-pairs-" });
try {
  const tools = await JavaTools.open(KAFKA_4);
  const verdicts = await compare(tools, directory).finally(() => tools.close());
  for (const [verdict, { length }] of Map.groupBy(verdicts, (each) => each)) {
    console.log(`${length} pairs: ${verdict}`);
  }
  const failedCount = verdicts.filter((each) => each.startsWith("FAIL")).length;
  console.log(
    `${verdicts.length - failedCount} passed, ${failedCount} failed, 0 skipped`,
  );
  Deno.exitCode = failedCount === 0 ? 0 : 1;
} catch (error) {
  if (!(error instanceof UnavailableError)) throw error;
  console.log(`${error.message}\n0 passed, 0 failed, 1 skipped`);
} finally {
  Deno.removeSync(directory, { recursive: true });
}
