// Runs the example of each spelling of kcat and of Apache Kafka's scripts twice from the same state
// of one kq broker: with kq, and with the real tool. Both must succeed and leave the same state, and
// a consumer must print the same bytes. The scripts are those of Kafka 3.9, which has the old flags too.

import { spawnSync } from "node:child_process";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import {
  BROKER_SETTINGS,
  FILES,
  type Runner,
  SpellingScene,
} from "../../core/testing/scenarios/commands/spelling_scene.ts";
import { SPELLINGS } from "../../core/tools/cli/args/spellings/table.ts";
import { KraftCluster } from "../harness/brokers/kraft_cluster.ts";
import { debianTool } from "../harness/install/install.ts";
import { JavaTools } from "../harness/java/java_tools.ts";
import { UnavailableError } from "../harness/unavailable.ts";

/** The main class of Kafka's script, by the first word of an example. */
const CLASSES: Readonly<Record<string, string>> = {
  acl: "kafka.admin.AclCommand",
  config: "kafka.admin.ConfigCommand",
  consume: "org.apache.kafka.tools.consumer.ConsoleConsumer",
  group: "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
  produce: "kafka.tools.ConsoleProducer",
  topic: "org.apache.kafka.tools.TopicCommand",
};

/** Kafka 2.0 removed it. */
const REMOVED_FLAG = "--new-consumer";

const READ = "consume --topic orders --from-beginning --max-messages 4";
const PRINT_ALL = ["timestamp", "partition", "offset", "headers", "key"].map((
  name,
) => `--property print.${name}=true`).join(" ");

/** Combinations that no example has. */
const MORE_LINES = {
  kcat: [
    "-Cet orders -K: -D|",
    "consume -t orders -e -K : -f {%t{%p}%o%%|%K|%k|%s|%h\\x41\\n",
    "consume -t counts -e -f %R%s",
    "consume -t orders -p 0 -o 1 -c 2",
    "consume -t orders -o end -e",
    "consume -t orders -o e@1700000002000 -e",
    "consume -G audit -X auto.offset.reset=earliest -e orders",
    "produce -t events -Z -K:",
    "produce -t orders -H a=1 -H b= -z gzip",
  ],
  Kafka: [
    `${READ} ${PRINT_ALL}`,
    `${READ} ${PRINT_ALL} --property null.literal=- --property line.separator=%; --property key.separator={\\t`,
    `${READ} --property print.key=TRUE --property print.value=false`,
    "produce --topic events --property parse.key=true --property key.separator=:",
    "produce --topic orders --property key.separator=:",
    "topic --create -partitions 2 --topic new",
    "acl --remove --allow-principal User:alice --allow-host 192.0.2.1 --operation Read --topic orders --yes",
  ],
};

function kcatRunner(path: string, bootstrap: string): Runner {
  return ([first, ...rest], input) => {
    const mode = first === "produce"
      ? ["-P"]
      : first !== "consume"
      ? [first]
      : rest.includes("-G")
      ? []
      : ["-C"];
    const { status, stdout, stderr } = spawnSync(
      path,
      ["-b", bootstrap, ...mode, ...rest],
      { input, encoding: "utf8", timeout: 60_000 },
    );
    return Promise.resolve({ exitCode: status ?? -1, stdout, stderr });
  };
}

function kafkaRunner(tools: JavaTools, bootstrap: string): Runner {
  return async ([noun, ...rest], input) => {
    // Of these scripts, only kafka-acls.sh asks for a confirmation.
    const args = rest.flatMap((word) =>
      word !== "--yes" ? [word] : noun === "acl" ? ["--force"] : []
    );
    if (!args.includes("--broker-list")) {
      args.push("--bootstrap-server", bootstrap);
    }
    const { code, out, err } = await tools.respond(CLASSES[noun], args, input, {
      withHooks: true,
    });
    return { exitCode: code, stdout: out, stderr: err };
  };
}

/** @returns What differs; `null` if nothing does. */
async function differenceOf(
  scene: SpellingScene,
  line: string,
  realTool: Runner,
): Promise<string | null> {
  const kq = await scene.outcomeOf(line);
  const real = await scene.outcomeOf(line, realTool);
  if (kq.exitCode !== 0) return `kq failed: ${kq.stderr}`;
  if (real.exitCode !== 0) {
    return `the tool failed: ${real.stderr.slice(0, 300)}`;
  }
  const isConsumer = /^(consume|-[CG])/.test(line);
  for (
    const field of ["state", ...isConsumer ? ["stdout"] as const : []] as const
  ) {
    if (kq[field] === real[field]) continue;
    return `${field} of kq:\n${kq[field]}\nof the tool:\n${real[field]}`;
  }
  return null;
}

async function compare(tools: JavaTools, directory: string): Promise<void> {
  const kcat = await debianTool("kcat");
  await using cluster = new KraftCluster({
    directory,
    isFormattedByKq: true,
    settings: BROKER_SETTINGS,
  });
  await cluster.format();
  await cluster.startKq();
  for (const [name, text] of Object.entries(FILES)) {
    Deno.writeTextFileSync(`${directory}/${name}`, text);
  }
  const { bootstrap } = cluster;
  const env = { KQ_BOOTSTRAP_SERVER: bootstrap };
  const scene = new SpellingScene(
    (words, stdin) => runCommand(words, { env, stdin }),
    bootstrap,
    directory,
  );
  const runners = {
    kcat: kcatRunner(kcat, bootstrap),
    Kafka: kafkaRunner(tools, bootstrap),
  };
  let passedCount = 0, failedCount = 0;
  for (const tool of ["kcat", "Kafka"] as const) {
    const examples = SPELLINGS.filter((row) => row.tool === tool)
      .map(({ example: [typed] }) => typed)
      .filter((line) => !line.includes(REMOVED_FLAG));
    for (const line of new Set([...examples, ...MORE_LINES[tool]])) {
      const difference = await differenceOf(scene, line, runners[tool]);
      if (difference === null) passedCount++;
      else {
        failedCount++;
        console.log(`FAIL ${tool}: kq ${line}: ${difference}`);
      }
    }
  }
  console.log(`${passedCount} passed, ${failedCount} failed, 0 skipped`);
  Deno.exitCode = failedCount === 0 ? 0 : 1;
}

const directory = Deno.makeTempDirSync({ prefix: "kq-spellings-" });
try {
  const tools = await JavaTools.open();
  await compare(tools, directory).finally(() => tools.close());
} catch (error) {
  if (!(error instanceof UnavailableError)) throw error;
  console.log(`${error.message}\n0 passed, 0 failed, 1 skipped`);
} finally {
  Deno.removeSync(directory, { recursive: true });
}
