// Runs docs/start/questions.md on Apache Kafka 4.4, as a user with ACLs for the prefix `shop.`.
// Each command must exit with 0, and those that read records must print what the page shows.
// Then it checks the lag behind a transaction marker, which Kafka does not report.
// The commands run from source in this process, so the variable KQ has no effect.
//
//   --show   prints the output of each command
//
// usage: scripts/deno run -A scripts/conformance/questions.ts

import { stepsToRun } from "../docs/examples/run_page.ts";
import { Shell } from "../docs/examples/shell.ts";
import { matches } from "../docs/examples/steps.ts";
import { KraftCluster } from "../harness/brokers/kraft_cluster.ts";
import { UnavailableError } from "../harness/unavailable.ts";

/** What such a user cannot do on Kafka, and the reason that the command must give. */
const REJECTED: readonly (readonly [command: RegExp, reason: RegExp])[] = [
  [/^kq topic erase /, /it requires a kq broker/],
  [
    /^kq (topic alter .* --replication-factor|reassign status|broker remove)/,
    /this user is not authorized/,
  ],
];

const STEPS = [
  ...stepsToRun("docs/start/questions.md"),
  ...[
    "kq topic create shop.payments --partitions 1",
    "echo a | kq produce shop.payments --transactional-id shop.pay",
    "kq consume shop.payments --until-end --isolation-level read_committed",
    "kq offset seek shop.ledger shop.payments 0 --execute",
    "! kq wait group shop.ledger --lag 0 --for 2s",
    "kq offset seek shop.ledger shop.payments 1 --execute",
    "kq wait group shop.ledger --lag 0 --for 30s",
  ].map((command) => ({ command, shown: null })),
];

async function countFailures(directory: string): Promise<number> {
  await using cluster = await KraftCluster.start({
    directory,
    nodes: ["broker,controller", "broker"],
    settings: ({ id, port, controllerPort }) => {
      const listeners =
        `PLAINTEXT://127.0.0.1:${port},SASL_PLAINTEXT://127.0.0.1:${port + 1}`;
      return {
        "listeners": id === 1
          ? `${listeners},CONTROLLER://127.0.0.1:${controllerPort}`
          : listeners,
        "advertised.listeners": listeners,
        "listener.security.protocol.map":
          "PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
        "sasl.enabled.mechanisms": "PLAIN",
        "listener.name.sasl_plaintext.plain.sasl.jaas.config":
          'org.apache.kafka.common.security.plain.PlainLoginModule required user_shop="test-password";',
        "authorizer.class.name":
          "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": "User:ANONYMOUS",
        "offsets.topic.num.partitions": "1",
        "transaction.state.log.num.partitions": "1",
      };
    },
  });
  await using shell = new Shell();
  await shell.run(
    `kq -b ${cluster.bootstrap} --timeout 1m acl add shop all --topic shop. --group shop. --transactional-id shop. --prefix`,
  );
  await shell.run(
    `kq -b ${cluster.bootstrap} --timeout 1m topic create payroll`,
  );
  shell.write(
    "shop.properties",
    [
      `bootstrap.servers=127.0.0.1:${cluster.nodes[0].port + 1}`,
      "security.protocol=SASL_PLAINTEXT",
      "sasl.mechanism=PLAIN",
      "sasl.username=shop",
      "sasl.password=test-password",
    ].join("\n"),
  );
  shell.extraFlags.set("kq ", [
    "--command-config=shop.properties",
    "--timeout=1m",
  ]);
  let failedCount = 0;
  for (const { command, shown } of STEPS) {
    const { exitCode, output } = await shell.execute(command);
    const reason = REJECTED.find(([pattern]) => pattern.test(command))?.[1];
    const isRight = reason !== undefined
      ? exitCode !== 0 && reason.test(output)
      : exitCode === 0 &&
        (shown === null || !command.startsWith("kq consume") ||
          matches(shown, output.trimEnd().split("\n")));
    if (!isRight) failedCount++;
    if (!isRight || Deno.args.includes("--show")) {
      console.log(
        `${
          isRight ? "$" : `FAIL (exit code ${exitCode})`
        } ${command}\n${output}`,
      );
    }
  }
  return failedCount;
}

const directory = Deno.makeTempDirSync({ prefix: "kq-questions-" });
try {
  const failedCount = await countFailures(directory);
  console.log(
    `${STEPS.length - failedCount} passed, ${failedCount} failed, 0 skipped`,
  );
  Deno.exitCode = failedCount === 0 ? 0 : 1;
} catch (error) {
  if (!(error instanceof UnavailableError)) throw error;
  console.log(`${error.message}\n0 passed, 0 failed, ${STEPS.length} skipped`);
} finally {
  Deno.removeSync(directory, { recursive: true });
}
